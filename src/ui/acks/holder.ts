/** Says in words who has an alert, or who is notified next. */

import type { Alert } from "../alerts/alert.ts";
import type { Acknowledgement, Planned } from "../api/answers.ts";
import { clock, coming, span } from "../components/format.ts";

/** "since 02:55", or until when where that was said. */
export function heldWhen({ since, until }: Acknowledgement): string {
  return until === null
    ? `since ${clock(Date.parse(since))}`
    : `until ${coming(Date.parse(until))}`;
}

/** "in 6 min"; "now" when its time has come. */
export function dueIn({ at }: Planned, now: number): string {
  const left = Date.parse(at) - now;
  return left < 1000 ? "now" : `in ${span(left)}`;
}

/** Open, and nobody has said "I have it". */
export function isUntaken({ level, acknowledged }: Alert): boolean {
  return level !== "OK" && acknowledged === null;
}

/** The next notification for any of these, unless somebody takes them. */
export function nextOf(alerts: readonly Alert[]): Planned | undefined {
  const planned = alerts.filter(isUntaken).flatMap(({ next }) => next);
  return planned.reduce<Planned | undefined>(
    (first, one) =>
      first === undefined || Date.parse(one.at) < Date.parse(first.at) ? one : first,
    undefined,
  );
}

/** "Anna", "Anna and Ben", "Anna, Ben and Chris". */
export function listed(names: readonly string[]): string {
  const last = names.at(-1) ?? "";
  return names.length < 2 ? last : `${names.slice(0, -1).join(", ")} and ${last}`;
}

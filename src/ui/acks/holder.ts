/** Helpers for showing an alert's assignee and its next escalation. */

import type { Alert } from "../alerts/alert.ts";
import type { Acknowledgement, Planned } from "../api/answers.ts";
import { clock, coming, span } from "../components/format.ts";

/** Returns "since 02:55", or "until 08:00" if the acknowledgement expires. */
export function heldWhen({ since, until }: Acknowledgement): string {
  return until === null
    ? `since ${clock(Date.parse(since))}`
    : `until ${coming(Date.parse(until))}`;
}

/** Returns "in 6 min", or "now" if the notification is due. */
export function dueIn({ at }: Planned, now: number): string {
  const left = Date.parse(at) - now;
  return left < 1000 ? "now" : `in ${span(left)}`;
}

export function isUntaken({ level, acknowledged }: Alert): boolean {
  return level !== "OK" && acknowledged === null;
}

/** Returns the earliest pending escalation of the unacknowledged alerts. */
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

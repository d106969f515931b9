/** Helpers for showing an alert's assignee and its next escalation. */

import type { Ack } from "#api/acks.ts";
import type { PendingEscalation } from "#api/topics.ts";
import type { Alert } from "../alerts/alert.ts";
import { formatDuration, formatFutureTime, formatTime } from "../components/format.ts";

/** Returns "since 02:55", or "until 08:00" if the acknowledgement expires. */
export function formatAckTime({ since, until }: Ack): string {
  return until === null
    ? `since ${formatTime(Date.parse(since))}`
    : `until ${formatFutureTime(Date.parse(until))}`;
}

/** Returns "in 6 min", or "now" if the notification is due. */
export function formatDue({ at }: PendingEscalation, now: number): string {
  const left = Date.parse(at) - now;
  return left < 1000 ? "now" : `in ${formatDuration(left)}`;
}

export function isUnacknowledged({ level, acknowledged }: Alert): boolean {
  return level !== "OK" && acknowledged === null;
}

/** Returns the earliest pending escalation of the unacknowledged alerts. */
export function nextEscalation(alerts: readonly Alert[]): PendingEscalation | undefined {
  const planned = alerts.filter(isUnacknowledged).flatMap(({ next }) => next);
  return planned.reduce<PendingEscalation | undefined>(
    (first, one) =>
      first === undefined || Date.parse(one.at) < Date.parse(first.at) ? one : first,
    undefined,
  );
}

/** "Anna", "Anna and Ben", "Anna, Ben and Chris". */
export function formatList(names: readonly string[]): string {
  const last = names.at(-1) ?? "";
  return names.length < 2 ? last : `${names.slice(0, -1).join(", ")} and ${last}`;
}

/** Finds the handlers that alerts can be reassigned to: those that all their topics share. */

import { takesReassignments } from "#alert/receiver-name.ts";
import type { HandlerHealth } from "#api/handlers.ts";
import type { Alert } from "../alerts/alert.ts";
import { formatTime } from "../components/format.ts";
import { formatDue } from "./ack-format.ts";

export interface ReassignTarget {
  readonly handler: string;
  /** Shown next to the handler, such as "next, in 6 min" or "notified at 03:03". */
  readonly hint: string;
}

/** Sorts the next escalation target first and failing handlers last. */
export function reassignTargets(
  alerts: readonly Alert[],
  health: readonly HandlerHealth[],
  now: number,
): readonly ReassignTarget[] {
  const topics = new Set(alerts.map(({ topic }) => topic));
  const known = Map.groupBy(
    health.filter(({ handler, topic }) => topics.has(topic) && takesReassignments(handler)),
    ({ handler }) => handler,
  );
  const shared = [...known].filter(([, all]) => all.length === topics.size);
  return shared
    .map(([handler, all]) => ({ handler, ...hintOf(handler, all, alerts, now) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ handler, hint }) => ({ handler, hint }));
}

function hintOf(
  handler: string,
  health: readonly HandlerHealth[],
  alerts: readonly Alert[],
  now: number,
): { readonly rank: number; readonly hint: string } {
  if (health.some((one) => one.health === "failing" || one.health === "broken")) {
    return { rank: Number.POSITIVE_INFINITY, hint: "unreachable" };
  }
  const [alert] = alerts;
  if (alert === undefined || alerts.length > 1) return { rank: 0, hint: "" };
  const index = alert.next.findIndex((one) => one.handler === handler);
  const next = alert.next[index];
  if (next !== undefined) {
    const word = index === 0 ? "next, " : "";
    return { rank: index - alert.next.length, hint: `${word}${formatDue(next, now)}` };
  }
  const sent = alert.handlers.find((one) => one.handler === handler && one.outcome === "told");
  if (sent !== undefined)
    return { rank: 1, hint: `notified at ${formatTime(Date.parse(sent.at))}` };
  return { rank: 0, hint: "" };
}

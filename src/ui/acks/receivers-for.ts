/** Finds the handlers that alerts can be reassigned to: those that all their topics share. */

import type { Alert } from "../alerts/alert.ts";
import type { Health } from "../api/answers.ts";
import { clock } from "../components/format.ts";
import { dueIn } from "./holder.ts";

export interface Receiver {
  readonly handler: string;
  /** Shown next to the handler, such as "next, in 6 min" or "notified at 03:03". */
  readonly hint: string;
}

/** Sorts the next escalation target first and failing handlers last. */
export function receiversFor(
  alerts: readonly Alert[],
  health: readonly Health[],
  now: number,
): readonly Receiver[] {
  const topics = new Set(alerts.map(({ topic }) => topic));
  const known = Map.groupBy(
    health.filter(({ topic }) => topics.has(topic)),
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
  health: readonly Health[],
  alerts: readonly Alert[],
  now: number,
): { readonly rank: number; readonly hint: string } {
  if (health.some((one) => one.health === "failing" || one.health === "broken")) {
    return { rank: Number.POSITIVE_INFINITY, hint: "unreachable" };
  }
  const [alert] = alerts;
  if (alert === undefined || alerts.length > 1) return { rank: 0, hint: "" };
  const place = alert.next.findIndex((one) => one.handler === handler);
  const next = alert.next[place];
  if (next !== undefined) {
    const word = place === 0 ? "next, " : "";
    return { rank: place - alert.next.length, hint: `${word}${dueIn(next, now)}` };
  }
  const told = alert.handlers.find((one) => one.handler === handler && one.outcome === "told");
  if (told !== undefined) return { rank: 1, hint: `notified at ${clock(Date.parse(told.at))}` };
  return { rank: 0, hint: "" };
}

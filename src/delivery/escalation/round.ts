/**
 * Decides which pages count, and so the rule "Reach" of docs/on-call.md.
 *
 * An escalation runs in *rounds*. A round begins when the alert fires or relapses, at a handoff,
 * and when an acknowledgement ends. A page counts only in its own round.
 */

import type { EscalationOrder, EscalationStep } from "#alert/escalation-policy.ts";
import { isLater } from "#alert/incident.ts";
import { OK } from "#alert/level.ts";
import type { FirstPage, SentTurn } from "#ownership/contract.ts";
import type { DeliveryContext } from "../context.ts";
import { CLOCK_SKEW_MS } from "../limits.ts";
import type { LogRecord } from "../log/record.ts";
import type { EscalationFacts } from "./turns.ts";

/** What a plan reads. A forecast has its own clock, acknowledgements and records. */
export interface PlanContext
  extends Pick<DeliveryContext, "failures" | "inhibition" | "routing" | "silences" | "topics">,
    Pick<EscalationFacts, "deliveryMs"> {
  readonly acks: Pick<DeliveryContext["acks"], "of" | "ofIncident" | "last" | "lapsed">;
  readonly clock: Pick<DeliveryContext["clock"], "monoMs" | "now">;
  readonly records: {
    logOf(
      topic: string,
      handler: string,
    ): { readonly records: Pick<Map<string, LogRecord>, "get"> } | undefined;
  };
}

/** Returns the alert's records at the contact methods of these steps, and always `own`. */
export function recordsIn(
  { records }: PlanContext,
  own: LogRecord,
  steps: readonly EscalationStep[],
): readonly LogRecord[] {
  const found = [own];
  for (const { methods } of steps) {
    for (const { handler } of methods) {
      const record = records.logOf(own.topic, handler)?.records.get(own.id);
      if (record !== undefined && handler !== own.log.id) found.push(record);
    }
  }
  return found;
}

/** Returns the time of the last handoff or the last end of an acknowledgement, or 0. */
export function roundStartMs(
  context: PlanContext,
  record: LogRecord,
  { sinceMs, steps }: EscalationOrder,
  records: readonly LogRecord[] = recordsIn(context, record, steps),
): number {
  const nowMs = context.clock.now().ms;
  // Only the last acknowledgement is kept, so pages store the rounds that earlier ones have begun.
  let knownMs = sinceMs;
  for (const { sent } of records)
    knownMs = Math.max(knownMs, unlessFuture(sent?.turn?.roundMs ?? 0, nowMs));
  const lapsed = context.acks.lapsed(record.topic, record.id);
  if (lapsed === undefined) return knownMs;
  const { ack, atMs } = lapsed;
  // The person on call knows of an alert that they have just unacknowledged, so the round
  // continues if somebody is left to page.
  if (ack.ended === "given back" && ack.who === steps[0]?.person) {
    const isLast = ({ log }: LogRecord): boolean =>
      steps.length > 1 && steps.at(-1)?.methods.some(({ handler }) => handler === log.id) === true;
    const wasPaged = (one: LogRecord): boolean =>
      (pageOf(context, one, knownMs)?.firstMs ?? atMs) < atMs;
    if (!records.filter(isLast).some(wasPaged)) return knownMs;
  }
  // A member with a slower clock may record its page with a time before the end.
  const endedMs = ack.ended === undefined ? atMs : Math.max(ack.at.ms, atMs - CLOCK_SKEW_MS);
  return Math.max(knownMs, unlessFuture(endedMs, nowMs));
}

/**
 * Returns the record's page of the round that began at `roundMs`. A page still counts after its
 * recovery, so an alert that returns within five minutes continues its escalation.
 */
export function pageOf(
  { topics }: PlanContext,
  { escalation, id, sent, topic }: LogRecord,
  roundMs: number,
): FirstPage | undefined {
  if (sent === undefined || escalation?.isRestarted) return undefined;
  const state = topics.event(topic, id);
  const { relapse, since = state?.time } = state?.incident ?? {};
  const page = sent.turn !== undefined && sent.turn.firstMs >= roundMs ? sent.turn : undefined;
  if (sent.level === OK)
    return isLater(relapse ?? since ?? sent.time, sent.time) ? undefined : page;
  // Members can give the same event slightly different times.
  if (relapse !== undefined && sent.time.ms < relapse.ms - CLOCK_SKEW_MS) return undefined;
  // Releases before 1.7.0 do not store the turn of every page.
  return page ?? (sent.atMs >= roundMs ? { firstMs: sent.atMs } : undefined);
}

/** Returns the turn that a recovery keeps, for the case that the alert returns. */
export function keptTurn(context: PlanContext, record: LogRecord): SentTurn | undefined {
  const turn = record.sent?.turn;
  return turn && pageOf(context, record, 0) && turn;
}

/** True if the receiver has reported that the record's last notification did not arrive. */
export function isUndelivered({ failures }: PlanContext, record: LogRecord): boolean {
  const { event, id, log, sent, tags } = record;
  if (sent === undefined || sent.level === OK) return false;
  const topic = event?.shownIn ?? log.topic;
  const alert = { topic, id, tags, level: sent.level, task: event?.taskName ?? "" };
  return failures.about({ ...alert, handler: log.id, atMs: sent.atMs }) !== undefined;
}

/** Ignores a time from before the clock was set back, which would delay the round. */
export function unlessFuture(atMs: number, nowMs: number): number {
  return atMs > nowMs + CLOCK_SKEW_MS ? 0 : atMs;
}

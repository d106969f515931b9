/** Reads from the trace what the notification log has forgotten, such as a resolved alert's pages. */

import { outcomeOf } from "#alert/history/entry.ts";
import { OK } from "#alert/level.ts";
import type { TraceEvaluation, TraceStep } from "#alert/trace.ts";
import { reasonCode } from "#alert/trace-reasons.ts";

export interface TracedOutcome {
  readonly sentMs: number | undefined;
  readonly recoveredMs: number | undefined;
  /** The last step that sent, stopped or failed the alert while it was firing, and afterwards. */
  readonly firing: TraceStep | undefined;
  readonly recovery: TraceStep | undefined;
  /** The last failed request while the alert was firing. */
  readonly failure: TraceStep | undefined;
}

/** Returns the outcomes of the alert's last firing and its recovery, by handler. */
export function tracedOutcomes(
  evaluations: readonly TraceEvaluation[],
): ReadonlyMap<string, TracedOutcome> {
  const isResolved = evaluations.at(-1)?.level === OK;
  const own = evaluations.slice(startOfLastFiring(evaluations, isResolved));
  const stepsOf = (some: readonly TraceEvaluation[]) =>
    Map.groupBy(
      some.flatMap(({ steps }) => steps),
      ({ handler }) => handler,
    );
  const firing = stepsOf(own.filter(({ level }) => level !== OK));
  const recovery = stepsOf(own.filter(({ level }) => level === OK));
  const outcomes = new Map<string, TracedOutcome>();
  for (const handler of new Set([...firing.keys(), ...recovery.keys()]))
    outcomes.set(
      handler,
      outcomeIn(firing.get(handler) ?? [], recovery.get(handler) ?? [], isResolved),
    );
  return outcomes;
}

/**
 * Catching up publishes the missed part of a resolved incident behind its recovery. Events that are
 * not newer than a recovery therefore belong to the firing before it.
 */
function startOfLastFiring(evaluations: readonly TraceEvaluation[], isResolved: boolean): number {
  let firedMs: number | undefined;
  const recovery = evaluations.findLastIndex(({ level, time }) => {
    if (level !== OK) firedMs = Math.min(time.ms, firedMs ?? time.ms);
    return level === OK && firedMs !== undefined && (!isResolved || time.ms < firedMs);
  });
  return recovery + 1;
}

/**
 * A grouped reminder is traced as such, even if its message has become an acknowledgement or the
 * recovery while it waited. Only the first message of a resolved alert is certain to be a page.
 */
function outcomeIn(
  firing: readonly TraceStep[],
  recovery: readonly TraceStep[],
  isResolved: boolean,
): TracedOutcome {
  const [page, ...later] = firing.filter(isSent);
  const ended = recovery.findLast(isOutcome);
  const isReplaced = ended?.stage === "answer" && ended.at.ms <= (later.at(-1)?.at.ms ?? 0) + 1;
  return {
    sentMs: (isResolved ? page : (later.at(-1) ?? page))?.at.ms,
    recoveredMs: (recovery.findLast(isSent) ?? (isReplaced ? later.at(-1) : undefined))?.at.ms,
    firing: firing.findLast(isOutcome),
    recovery: ended,
    failure: firing.findLast((step) => step.verdict === "failed" && isOutcome(step)),
  };
}

export function isSent({ reason, stage, verdict }: TraceStep): boolean {
  return verdict === "sent" || (stage === "own" && reasonCode(reason) === "sent-elsewhere");
}

function isOutcome(step: TraceStep): boolean {
  return (
    isSent(step) ||
    (step.stage !== "own" && step.verdict !== "passed" && outcomeOf(step) !== "overtaken")
  );
}

/** Reads from the trace what the notification log has forgotten, such as a resolved alert's pages. */

import { outcomeOf } from "#alert/history/entry.ts";
import { OK } from "#alert/level.ts";
import type { TraceEvaluation, TraceStep } from "#alert/trace.ts";
import { reasonCode } from "#alert/trace-reasons.ts";

export interface TracedOutcome {
  sentMs?: number;
  recoveredMs?: number;
  /** The last step that sent, stopped or failed the alert while it was firing, and afterwards. */
  firing?: TraceStep;
  recovery?: TraceStep;
}

/** Returns the outcomes of the alert's last firing and its recovery, by handler. */
export function tracedOutcomes(
  evaluations: readonly TraceEvaluation[],
): ReadonlyMap<string, TracedOutcome> {
  const lastFiring = evaluations.findLastIndex(({ level }) => level !== OK);
  const first = evaluations.findLastIndex(({ level }, i) => level === OK && i < lastFiring) + 1;
  const outcomes = new Map<string, TracedOutcome>();
  for (const { level, steps } of evaluations.slice(first)) {
    for (const step of steps) {
      const outcome = outcomes.get(step.handler) ?? {};
      outcomes.set(step.handler, outcome);
      const isSent = step.verdict === "sent" || reasonCode(step.reason) === "sent-elsewhere";
      const key = level === OK ? "recoveredMs" : "sentMs";
      if (isSent) outcome[key] = Math.max(step.at.ms, outcome[key] ?? 0);
      const isOutcome = step.stage !== "own" && step.verdict !== "passed";
      if (isSent || (isOutcome && outcomeOf(step) !== "overtaken"))
        outcome[level === OK ? "recovery" : "firing"] = step;
    }
  }
  return outcomes;
}

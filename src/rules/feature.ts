/** What rules offer to their callers. */

import type { BacktestBody } from "#api/backtests.ts";
import type { RuleSettings } from "#api/prometheus.ts";
import type { StoredTask } from "#tasks/task-store.ts";
import type { SuggestionCache } from "./suggestions/suggestion-cache.ts";

export interface RuleFeature {
  readonly ruleSettings: RuleSettings;
  /** Lint warnings for a task on this member. */
  readonly advice: (task: StoredTask) => Promise<readonly string[]>;
  /** Advisories about the PromQL of these tasks, such as selectors that match no series. */
  readonly queryAdvice: (tasks: readonly StoredTask[]) => Promise<readonly string[]>;
  readonly suggestions: SuggestionCache;
}

/** Runs a script on past data. The result is a compressed `BacktestReport`. */
export interface BacktestPort {
  readonly backtests: {
    run(body: BacktestBody, kind: "report", signal: AbortSignal): Promise<Uint8Array<ArrayBuffer>>;
  };
}

/**
 * The health check for tasks that are not running, or fail on every point.
 *
 * Each check visits a few thousand tasks at most, so 100,000 tasks do not block the event loop.
 */

import { CRITICAL, WARNING } from "#alert/level.ts";
import type { TaskWork } from "#engine/ports.ts";
import type { HealthIssue } from "../health-issue.ts";

const VISITS_MAX = 2_000;
/** Minimum time between two visits of a task, in ms. Shorter samples are not meaningful. */
const VISIT_MS = 60_000;

export interface TaskCheckDeps {
  works(): Iterable<TaskWork>;
  failure(task: string): string;
  /** A sample of the enabled tasks that are not running, with their errors. */
  failing(): Iterable<{ readonly id: string; readonly error: string }>;
}

interface Visit {
  readonly atMs: number;
  readonly received: number;
  readonly errors: number;
  readonly problem: string;
  /** True if the problem is the current failure of a node. */
  readonly isFailure: boolean;
}

export class TaskCheck {
  readonly #deps: TaskCheckDeps;
  readonly #visitMs: number;
  #visits = new Map<string, Visit>();
  /** The visits of the current round. */
  #next = new Map<string, Visit>();
  #round: Iterator<TaskWork> | undefined;
  #roundMs = Number.NEGATIVE_INFINITY;

  /** A `silentMs` other than 0 shortens the time between visits. */
  constructor(deps: TaskCheckDeps, silentMs = 0) {
    this.#deps = deps;
    this.#visitMs = Math.min(VISIT_MS, silentMs || VISIT_MS);
  }

  check(nowMs: number): readonly HealthIssue[] {
    this.#visit(nowMs);
    const issues: HealthIssue[] = [];
    for (const { id, error } of this.#deps.failing())
      issues.push(issueOf(id, `is not running: ${error}`, CRITICAL));
    for (const [id, { problem }] of this.#visits)
      if (problem !== "") issues.push(issueOf(id, problem, WARNING));
    return issues;
  }

  /** What the last visit has found, or "". */
  problemOf(task: string): string {
    return this.#visits.get(task)?.problem ?? "";
  }

  /** Says that the task failed on every point between the last two visits, or returns "". */
  pointErrorsOf(task: string): string {
    return this.#visits.get(task)?.isFailure === false ? this.problemOf(task) : "";
  }

  /** Continues the current round, or starts a new one when it is due. */
  #visit(nowMs: number): void {
    if (this.#round === undefined) {
      if (nowMs - this.#roundMs < this.#visitMs) return;
      this.#roundMs = nowMs;
      this.#round = this.#deps.works()[Symbol.iterator]();
    }
    for (let i = 0; i < VISITS_MAX; i++) {
      const { done, value } = this.#round.next();
      if (done === true) {
        this.#visits = this.#next;
        this.#next = new Map();
        this.#round = undefined;
        return;
      }
      this.#next.set(value.id, this.#visited(value, nowMs));
    }
  }

  #visited(work: TaskWork, atMs: number): Visit {
    const { id, received, errors } = work;
    const before = this.#visits.get(id);
    const failure = this.#deps.failure(id);
    const problem = failure === "" ? failsOnAll(work, before) : `is failing: ${failure}`;
    return { atMs, received, errors, problem, isFailure: failure !== "" };
  }
}

function failsOnAll({ received, errors }: TaskWork, before: Visit | undefined): string {
  if (before === undefined) return "";
  const points = received - before.received;
  // The counters reset when a task restarts.
  if (points <= 0 || errors - before.errors < points) return "";
  return `fails on every point: the last ${points} points caused ${errors - before.errors} errors`;
}

function issueOf(id: string, problem: string, level: HealthIssue["level"]): HealthIssue {
  return { kind: "task", name: id, level, message: `The task ${id} ${problem}` };
}

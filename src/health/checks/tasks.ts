/**
 * The health check for tasks that are not running, fail on every point, or read the wrong database.
 *
 * Each check visits a few thousand tasks at most, so 100,000 tasks do not block the event loop.
 */

import { CRITICAL, WARNING } from "#alert/level.ts";
import type { IngressCount, TaskWork } from "#engine/ports.ts";
import { type Arrivals, arrivalsOf, diagnoseWrongDbrp } from "#engine/runtime/no-data-diagnosis.ts";
import type { Trouble } from "../health-issue.ts";

const VISITS_MAX = 2_000;
/** Minimum time between two visits of a task, in ms. Shorter samples are not meaningful. */
const VISIT_MS = 60_000;

export interface TaskSources {
  works(): Iterable<TaskWork>;
  trouble(task: string): string;
  ingress(): readonly IngressCount[];
  /** A sample of the enabled tasks that are not running, with their errors. */
  failing(): Iterable<{ readonly id: string; readonly error: string }>;
}

interface Visit {
  readonly atMs: number;
  readonly received: number;
  readonly errors: number;
  readonly problem: string;
}

export class TaskTroubles {
  readonly #sources: TaskSources;
  /** How long a task may run without any point before that is reported, in ms. */
  readonly #emptyMs: number;
  #visits = new Map<string, Visit>();
  /** The visits of the current round. */
  #next = new Map<string, Visit>();
  #round: Iterator<TaskWork> | undefined;
  #roundMs = Number.NEGATIVE_INFINITY;
  #arrivals: Arrivals = new Map();

  constructor(sources: TaskSources, emptyMs: number) {
    this.#sources = sources;
    this.#emptyMs = emptyMs;
  }

  look(nowMs: number): readonly Trouble[] {
    this.#visit(nowMs);
    const troubles: Trouble[] = [];
    for (const { id, error } of this.#sources.failing())
      troubles.push(troubleOf(id, `does not run: ${error}`, CRITICAL));
    for (const [id, { problem }] of this.#visits)
      if (problem !== "") troubles.push(troubleOf(id, problem, WARNING));
    return troubles;
  }

  /** Continues the current round, or starts a new one when it is due. */
  #visit(nowMs: number): void {
    if (this.#round === undefined) {
      if (nowMs - this.#roundMs < VISIT_MS) return;
      this.#roundMs = nowMs;
      this.#round = this.#sources.works()[Symbol.iterator]();
      this.#arrivals = arrivalsOf(this.#sources.ingress());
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
    const trouble = this.#sources.trouble(id);
    const problem =
      trouble === ""
        ? failsOnAll(work, before) || this.#waitsInVain(work)
        : `cannot do its work: ${trouble}`;
    return { atMs, received, errors, problem };
  }

  #waitsInVain(work: TaskWork): string {
    const reason = work.runsMs < this.#emptyMs ? "" : diagnoseWrongDbrp(work, this.#arrivals);
    return reason === "" ? "" : `gets nothing: ${reason}`;
  }
}

function failsOnAll({ received, errors }: TaskWork, before: Visit | undefined): string {
  if (before === undefined) return "";
  const points = received - before.received;
  // The counters reset when a task restarts.
  if (points <= 0 || errors - before.errors < points) return "";
  return `fails on every point: the last ${points} gave ${errors - before.errors} errors`;
}

function troubleOf(id: string, problem: string, level: Trouble["level"]): Trouble {
  return { kind: "task", name: id, level, message: `The task ${id} ${problem}` };
}

/** What the nodes of a task share in order to read missed and doubtful periods. */

import { silentLog } from "#lib/log.ts";
import type { NodeDefinition } from "#tick/environment.ts";
import { Inhibitors } from "../alert-node/inhibitors.ts";
import { type PastEvents, recordingPort } from "../alert-node/past-events.ts";
import { type Reading, RowEvidence } from "../alert-node/row-evidence.ts";
import { Calls } from "../calls.ts";
import type { IoPorts } from "../io-ports.ts";
import { BASELINE_AHEAD_MS, BASELINE_KEPT_MS, BASELINE_WAIT_MS } from "../limits.ts";
import type { EngineServices } from "../ports.ts";
import type { Pipeline, PipelineDeps } from "../runtime/pipeline/pipeline.ts";
import type { PeriodCursor } from "./period-cursor.ts";
import { isRetryable } from "./query-report.ts";
import { TaskCopy } from "./task-copy.ts";

/** Marks a pipeline as the copy of a task. */
export interface CopyOf {
  readonly catchUp: TaskCatchUp;
  readonly reading: Extract<Reading, "baseline" | "missed">;
}

/** These nodes act on the present or on the clock, so copies omit them and their descendants. */
const isOfPresent = ({ type: { method } }: NodeDefinition): boolean =>
  method === "stats" || method.endsWith("Autoscale");

/** The baseline is not real data, so nothing may leave its copy. */
const NO_OUTPUTS: Pick<IoPorts, "points" | "posts"> = {
  posts: {
    endpoint: () => ({ url: "http://localhost", headers: {}, rowTemplate: "" }),
    post: () => Promise.resolve({ status: 200, body: "" }),
  },
  points: {
    open: () => ({
      counters: {
        points_written: 0,
        write_errors: 0,
        points_refused: 0,
        points_overflowed: 0,
        points_abandoned: 0,
      },
      add: () => true,
      close: () => Promise.resolve(),
    }),
  },
};

export class TaskCatchUp {
  /** The cursors of the query nodes that read periods, by name. */
  readonly cursors = new Map<string, PeriodCursor>();
  /** True if a doubtful result would have changed a level. */
  hasWithheld = false;
  /** How often a missed period has met a condition that a period without rows meets too. */
  unbackedCount = 0;
  isStopped = false;
  readonly #original: Pipeline;
  readonly #script: readonly NodeDefinition[];
  readonly #evidence = new Map<string, RowEvidence>();
  /** The last reading of each query's baseline. `untilMs` is monotonic, and infinite while it runs. */
  readonly #baselines = new Map<string, { readonly done: Promise<void>; untilMs: number }>();
  /** The queries whose baseline has once kept the present waiting in vain. */
  readonly #slowBaselines = new Set<string>();
  readonly #copies = new Set<Pipeline>();
  readonly #pauses = new Set<() => void>();
  #turn: Promise<unknown> = Promise.resolve();

  /** Call it while the task starts, because the nodes' arguments are dropped later. */
  constructor(original: Pipeline) {
    this.#original = original;
    const isKept = (node: NodeDefinition): boolean =>
      !isOfPresent(node) && node.parents.every(isKept);
    this.#script = original.nodes.map(({ definition }) => definition).filter(isKept);
    original.onStop(() => {
      this.isStopped = true;
      for (const copy of this.#copies) void copy.stop();
      for (const cancel of this.#pauses) cancel();
    });
  }

  /** True if the script measures how long a condition holds, so that overlapping periods matter. */
  get needsEveryTick(): boolean {
    return this.#script.some(
      ({ calls, type }) => type.method.startsWith("state") || new Calls(calls).duration("for"),
    );
  }

  /** Returns `undefined` for an alert node that copies omit. */
  evidenceOf(name: string): RowEvidence | undefined {
    const known = this.#evidence.get(name);
    const node = known ? undefined : this.#script.find((one) => one.name === name);
    if (node === undefined) return known;
    const above = ancestorsOf(node);
    const evidence = new RowEvidence({
      node,
      above,
      counts: above.flatMap((one) => this.cursors.get(one.name)?.spec.counts ?? []),
      services: this.#original.deps.services,
      withheld: () => {
        this.hasWithheld = true;
      },
      unbacked: () => void this.unbackedCount++,
    });
    this.#evidence.set(name, evidence);
    return evidence;
  }

  /**
   * Shows the alert nodes what a query returns without rows. Rejects if the source is down. If only
   * this query fails, as by dividing by a count, the alert nodes go by the text of the query.
   */
  loadBaseline(query: string, { isUrgent }: { readonly isUrgent: boolean }): Promise<void> {
    const { clock } = this.#original.deps.services;
    const known = this.#baselines.get(query);
    if (known !== undefined && clock.monoMs() < known.untilMs) return known.done;
    const services = { ...NO_OUTPUTS, log: silentLog };
    const copy = this.#open(query, "baseline", services, { isUrgent });
    const done = copy
      .read({ ms: clock.now().ms + BASELINE_AHEAD_MS, ns: 0 })
      .finally(() => {
        this.#baselines.delete(query);
        return copy.close();
      })
      .then((outcome) => {
        if (outcome === "later" && isRetryable(copy.error)) throw copy.error;
        this.#baselines.set(query, { done, untilMs: clock.monoMs() + BASELINE_KEPT_MS });
      });
    this.#baselines.set(query, { done, untilMs: Infinity });
    return done;
  }

  /** Loads the baseline for the present, which goes on without it if it is slow or fails. */
  async offerBaseline(query: string, queryMs: number): Promise<void> {
    const loaded = this.loadBaseline(query, { isUrgent: true }).catch(() => {});
    if (this.#slowBaselines.has(query)) return;
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const { clock } = this.#original.deps.services;
    const cancel = clock.after(queryMs + BASELINE_WAIT_MS, () => resolve(true));
    void loaded.then(() => resolve(false));
    if (await promise) this.#slowBaselines.add(query);
    cancel();
  }

  openCopy(query: string, found: PastEvents): TaskCopy {
    return this.#open(query, "missed", {}, { isUrgent: false, found });
  }

  /** Runs the rounds of the task's queries one after another, because joined queries share a round. */
  inTurn<T>(round: () => Promise<T>): Promise<T> {
    const result = this.#turn.then(round, round);
    this.#turn = result;
    return result;
  }

  /** Never resolves once the task has stopped. */
  pause(ms: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    if (this.isStopped) return promise;
    const cancel = this.#original.deps.services.clock.after(ms, () => {
      this.#pauses.delete(cancel);
      resolve();
    });
    this.#pauses.add(cancel);
    return promise;
  }

  #open(
    query: string,
    reading: CopyOf["reading"],
    services: Partial<EngineServices>,
    { isUrgent, found }: { readonly isUrgent: boolean; readonly found?: PastEvents },
  ): TaskCopy {
    if (this.isStopped) throw new Error("the task was stopped");
    const { deps } = this.#original;
    const alerts = recordingPort(deps.services.alerts, found);
    const changes: Partial<PipelineDeps> = {
      copyOf: { catchUp: this, reading },
      services: { ...deps.services, ...services, alerts },
      inhibitors: new Inhibitors(),
      takesBatches: true,
      groupIdleMs: 0,
      tracksIdleGroups: false,
      saveSoon() {},
      missedInput() {},
      ...(reading === "baseline" && { writeBack: () => true }),
    };
    const pipeline = this.#original.copy(this.#script, changes);
    this.#copies.add(pipeline);
    pipeline.onStop(() => void this.#copies.delete(pipeline));
    pipeline.start();
    const names = this.#joinedWith(query);
    const cursors = names.flatMap((name) => this.cursors.get(name) ?? []);
    const kind = reading === "baseline" ? "empty" : "past";
    const pause = (ms: number): Promise<void> => this.pause(ms);
    return new TaskCopy({ pipeline, names, cursors, kind, isUrgent, pause });
  }

  /** The names of the query and of all nodes that feed the same joins. */
  #joinedWith(query: string): readonly string[] {
    const joined = this.#script
      .filter(({ type }) => type.method === "join")
      .map((join) => ancestorsOf(join).map(({ name }) => name))
      .filter((names) => names.includes(query));
    return [...new Set([query, ...joined.flat()])];
  }
}

function ancestorsOf(node: NodeDefinition): readonly NodeDefinition[] {
  const found = new Set(node.parents);
  // The loop also visits the nodes that it adds.
  for (const { parents } of found) for (const parent of parents) found.add(parent);
  return [...found];
}

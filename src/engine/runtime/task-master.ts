/**
 * The tasks that run in one engine, and the fork in front of them.
 *
 * Starting reads the script with the environment given, builds the pipeline and joins it to the
 * fork. A task that dies leaves the fork immediately; points in flight skip it. Points that
 * `kapacitorLoopback` puts back wait in a bounded queue until the point being processed has run
 * through all tasks, so no node is entered twice.
 */

import { errorMessage } from "#lib/errors.ts";
import type { Dbrp } from "#model/dbrp.ts";
import type { PointCursor } from "#model/line-protocol/point-cursor.ts";
import type { Point } from "#model/point.ts";
import type { ScriptResult, TickEnvironment } from "#tick/environment.ts";
import { evaluateScript } from "#tick/evaluate.ts";
import { Inhibitors } from "../alert-node/inhibitors.ts";
import { PointFilters } from "../filters/point-filters.ts";
import { LOOPBACK_POINTS_MAX } from "../limits.ts";
import type { AnyNodeSpec } from "../node.ts";
import type { NodeError } from "../node-error.ts";
import type { EngineServices, RunningTask, StartOutcome, TaskDefinition } from "../ports.ts";
import { SnapshotKeeper } from "../snapshots/snapshot-keeper.ts";
import { Fork } from "./fork.ts";
import { PointRun } from "./point-run.ts";
import { Task, type TaskDeps } from "./task.ts";
import { NO_LIMITS, type TaskLimits } from "./task-budget.ts";
import { TaskMemories } from "./task-memory.ts";
import { MessageTimer } from "./timer.ts";

export interface TaskMasterOptions {
  /** The nodes and properties that scripts may use; made by `makeTickEnvironment`. */
  readonly environment: TickEnvironment;
  /** Node specs by method. */
  readonly specs: ReadonlyMap<string, AnyNodeSpec>;
  /** Prefix of anonymous topics: `main`, or the ID of a replay. */
  readonly name: string;
  /**
   * True when batches are handed in with `Task.pushBatch`, as replays do; queries are not run then.
   */
  readonly takesBatches?: boolean;
  /** The limits of one task's memory; none when absent. */
  readonly limits?: TaskLimits;
  /** Groups without a message for this long are forgotten; 0 or absent = never. */
  readonly groupIdleMs?: number;
  /** Absent: only `groupIdleMs` evicts groups. Ignored when that is set. See `IdleGroups`. */
  readonly idleGroups?: {
    readonly forgetsSilent: boolean;
    isMemoryShort(): boolean;
  };
  /** The interval at which the states of tasks are saved, ms; 0 or absent = only when they stop. */
  readonly snapshotIntervalMs?: number;
  /**
   * Databases fed by a partitioned source. After a restart, their tasks reread history instead of
   * loading a snapshot.
   */
  readonly partitioned?: readonly Dbrp[];
}

/** Calls by which the task master informs the engine. */
export interface TaskMasterEvents {
  /** Called when the loopback queue becomes non-empty. */
  wake(): void;
  /** Called with the number of groups that expired. */
  expired(groups: number): void;
}

export class TaskMaster {
  readonly fork = new Fork();
  readonly memories = new TaskMemories();
  readonly #services: EngineServices;
  readonly #options: TaskMasterOptions;
  readonly inhibitors = new Inhibitors();
  readonly #filters: PointFilters;
  readonly #run = new PointRun();
  readonly #timer: MessageTimer;
  readonly #tasks = new Map<string, Task>();
  /** Tasks that ran here since the process began. */
  readonly #started = new Set<string>();
  /** Tasks that still have something to send. */
  readonly #stopping = new Map<string, Promise<unknown>>();
  readonly #events: TaskMasterEvents;
  readonly #keeper: SnapshotKeeper;
  /**
   * The services and settings of every task: one object, since there may be a hundred thousand
   * tasks.
   */
  readonly #deps: TaskDeps;
  #loopback: Point[] = [];

  constructor(services: EngineServices, options: TaskMasterOptions, events: TaskMasterEvents) {
    this.#events = events;
    this.#services = services;
    this.#options = options;
    this.#filters = new PointFilters(services);
    this.#timer = new MessageTimer(services.clock);
    const intervalMs = options.snapshotIntervalMs ?? 0;
    // A replay begins with nothing and leaves nothing behind.
    const store = options.takesBatches === true ? undefined : services.snapshots;
    this.#keeper = new SnapshotKeeper({ services, store, intervalMs }, () => this.#tasks.values());
    this.#deps = {
      services,
      specs: options.specs,
      inhibitors: this.inhibitors,
      filters: this.#filters,
      run: this.#run,
      timer: this.#timer,
      taskMaster: options.name,
      takesBatches: options.takesBatches === true,
      limits: options.limits ?? NO_LIMITS,
      groupIdleMs: options.groupIdleMs ?? 0,
      tracksIdleGroups: options.idleGroups !== undefined && (options.groupIdleMs ?? 0) === 0,
      expired: (groups) => events.expired(groups),
      saved: (task) => {
        if (!this.#isReadAgain(task)) return this.#keeper.load(task.id);
        this.#keeper.pass(task.id);
        return undefined;
      },
      ending: (task) => void this.#keeper.save(task, true),
      writeBack: (point) => this.#writeBack(point),
      failed: (task, error) => this.#died(task.id, error),
    };
  }

  start(definition: TaskDefinition): StartOutcome {
    const { id } = definition;
    if (this.#tasks.has(id)) return { kind: "refused", error: `task ${id} is already running` };
    try {
      const { environment } = this.#options;
      const { type, script, vars } = definition;
      const result = evaluateScript(script, {
        environment,
        type,
        vars,
        isToRun: true,
      });
      return this.startScript(definition, result);
    } catch (error) {
      return { kind: "refused", error: errorMessage(error) };
    }
  }

  /** Starts a task whose script has been read. */
  startScript(definition: TaskDefinition, script: ScriptResult): StartOutcome {
    if (this.#stopping.has(definition.id)) {
      return { kind: "refused", error: `task ${definition.id} is still stopping` };
    }
    try {
      const task = new Task(definition, script, this.#deps);
      if (task.death !== undefined) return { kind: "refused", error: task.death.message };
      this.#tasks.set(definition.id, task);
      this.#started.add(definition.id);
      this.fork.add(task);
      this.memories.add(task);
      return { kind: "started" };
    } catch (error) {
      return { kind: "refused", error: errorMessage(error) };
    }
  }

  /**
   * Drains and stops; unknown tasks are fine. The task is gone immediately, also while it drains.
   */
  async stop(id: string): Promise<void> {
    const task = this.#tasks.get(id);
    if (task === undefined) {
      await this.#stopping.get(id);
      return;
    }
    this.fork.remove(task);
    const ending = task.stop();
    this.#drop(task);
    this.#keeper.forget(id);
    if (ending === undefined) return;
    this.#stopping.set(id, ending);
    await ending.finally(() => this.#stopping.delete(id));
  }

  async stopAll(): Promise<void> {
    const ids = new Set([...this.#tasks.keys(), ...this.#stopping.keys()]);
    await Promise.all([...ids].map((id) => this.stop(id)));
  }

  /**
   * Saves and stops all tasks, so that they can resume later. Tasks that cannot be saved are
   * drained.
   */
  async suspendAll(): Promise<void> {
    this.#keeper.close();
    const ending: Promise<unknown>[] = [];
    for (const task of [...this.#tasks.values()]) {
      if (!task.canSuspend || !this.#keeper.save(task)) continue;
      this.fork.remove(task);
      this.#drop(task);
      const ended = task.suspend();
      if (ended !== undefined) ending.push(ended);
    }
    await Promise.all([...ending, this.stopAll()]);
    await this.#keeper.settled();
  }

  get(id: string): Task | undefined {
    return this.#tasks.get(id);
  }

  tasks(): Iterable<Task> {
    return this.#tasks.values();
  }

  /** Runs one point through all tasks that want it. Never throws. */
  push(point: Point): void {
    this.#timer.next();
    this.fork.push(point);
    this.#timer.done();
  }

  /**
   * Runs `points[from … end − 1]` through all tasks that want them, task by task. Never throws. Now
   * and then one of them goes alone, so that it can be timed. `cursor` has read them, where some of
   * their fields were left for later.
   */
  pushRun(points: readonly Point[], from: number, end: number, cursor?: PointCursor): void {
    let first = from;
    this.#run.begin(cursor, first);
    if (this.#timer.isDue(end - from)) {
      this.push(points[first++] as Point);
      this.#run.begin(cursor, first);
    }
    if (first < end) {
      this.#filters.nextRun();
      this.fork.pushRun(points, first, end);
    }
    this.#run.begin(undefined, 0);
  }

  /** Points put back by tasks since the last call; the caller pushes them. */
  takeLoopback(): readonly Point[] {
    const points = this.#loopback;
    if (points.length > 0) this.#loopback = [];
    return points;
  }

  get hasLoopback(): boolean {
    return this.#loopback.length > 0;
  }

  /** True if a partitioned source feeds the task. */
  isPartitioned({ dbrps }: Pick<TaskDefinition, "dbrps">): boolean {
    const { partitioned = [] } = this.#options;
    return (
      partitioned.length > 0 && dbrps.some((one) => partitioned.some((fed) => isSame(one, fed)))
    );
  }

  /**
   * True when the saved state is useless: the member now reads other parts of the source, or the
   * same points again.
   */
  #isReadAgain(definition: RunningTask): boolean {
    return this.isPartitioned(definition) && !this.#started.has(definition.id);
  }

  #writeBack(point: Point): boolean {
    if (this.#loopback.length >= LOOPBACK_POINTS_MAX) return false;
    if (this.#loopback.push(point) === 1) this.#events.wake();
    return true;
  }

  /** Idempotent, because a task can fail while it is being stopped. */
  #drop(task: Task): void {
    if (this.#tasks.delete(task.id)) this.memories.remove(task);
  }

  #died(id: string, error: NodeError): void {
    const task = this.#tasks.get(id);
    if (task === undefined) return;
    this.fork.remove(task);
    this.#drop(task);
    this.#services.taskFailed(id, error.message);
  }
}

function isSame(a: Dbrp, b: Dbrp): boolean {
  return a.db === b.db && a.rp === b.rp;
}

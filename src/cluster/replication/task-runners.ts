/**
 * Tracks which member runs which cluster task, and decides which tasks this member runs.
 *
 * Members report their running tasks on every change and whenever a connection comes up. A member
 * starts an assigned task immediately, but stops a task only after its successors report that they
 * run it, so a move leaves no gap. While views differ, too many members may run a task, but never
 * too few.
 */

import type { Cancel, Clock } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import type { Log } from "#lib/log.ts";
import {
  askTasks,
  encodeTaskAnswer,
  type TaskAnswer,
  type TaskQuestion,
  type TaskReport,
  type TaskRequest,
} from "../calls/ask-tasks.ts";
import type { ClusterView, MemberId, MemberView, Rpc } from "../ports.ts";
import { ask, serve } from "../rpc/typed-calls.ts";
import {
  FRESH_STATES_MS,
  REMOVAL_FORGOTTEN_MS,
  RUNNERS_TIMEOUT_MS,
  SYNC_RETRY_MS,
  TASK_HANDOVER_MS,
  TASK_READ_TIMEOUT_MS,
} from "./limits.ts";
import { isAway, type PlacementOptions, TaskPlacement } from "./task-placement.ts";

/** The tasks of this member. */
export interface LocalTasks {
  /** Cluster tasks that run here. */
  running(): readonly string[];
  /** Cluster tasks that cannot run here because a local task has the same ID. */
  blocked(): readonly string[];
  runs(task: string): boolean;
  /** True if this is a local task rather than a cluster task. */
  owns(task: string): boolean;
  /**
   * True if the task's series are partitioned across members, so that it must run on all of them.
   */
  isDivided?(task: string): boolean;
  /**
   * `show` and `endpoint` serve queries from other members. They return `undefined` if there is no
   * result.
   */
  show(task: string, view: "attributes" | "labels"): string | undefined;
  endpoint(task: string, endpoint: string): string | undefined;
  /** Returns the run state of the given tasks, or of all local tasks if the list is empty. */
  runsOf?(tasks: readonly string[]): string;
  resolvedOf?(task: string): string | undefined;
}

export interface TaskRunnersParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly rpc: Rpc;
  readonly membership: {
    view(): ClusterView;
    onChange(listener: (view: ClusterView) => void): void;
  };
  /** Fetches topic states from a member. Never rejects. */
  readonly takeStates: (member: MemberId) => Promise<void>;
}

/**
 * `keep` leaves the task as it is, running or not, because its assigned members have not started it
 * yet.
 */
export type TaskDecision = "run" | "keep" | "stop";

/** A member as exposed to other modules. */
export interface TaskMember {
  readonly id: MemberId;
  /** `host:port` of its API. */
  readonly address: string;
}

const NOBODY: LocalTasks = {
  running: () => [],
  blocked: () => [],
  runs: () => false,
  owns: () => false,
  show: () => undefined,
  endpoint: () => undefined,
};

interface Heard {
  readonly number: number;
  readonly running: ReadonlySet<string>;
  readonly blocked: ReadonlySet<string>;
  readonly leaving: boolean;
}

export class TaskRunners {
  readonly #parts: TaskRunnersParts;
  readonly #placement: TaskPlacement;
  readonly #heard = new Map<MemberId, Heard>();
  readonly #linked = new Set<MemberId>();
  /** The number of the last report that each member has received. */
  readonly #told = new Map<MemberId, number>();
  readonly #telling = new Set<MemberId>();
  readonly #listeners = new Set<() => void>();
  readonly #counters = { task_reports: 0, task_reports_failed: 0 };
  #local: LocalTasks = NOBODY;
  #number = 0;
  #lastReport = "";
  #isLeaving = false;
  #statesAt = Number.NEGATIVE_INFINITY;
  #cancelTimer: Cancel = () => {};
  #cancelLeaving: Cancel = () => {};
  #clusterId = "";
  #closed = false;

  constructor(parts: TaskRunnersParts, options: PlacementOptions) {
    this.#parts = parts;
    this.#placement = new TaskPlacement(options);
  }

  /** Registers the RPC handler. Call it before RPC accepts connections. */
  open(): void {
    const { rpc, membership } = this.#parts;
    serve(rpc, askTasks, (from, request) => encodeTaskAnswer(this.#answer(from, request)));
    rpc.onLink((member, state) => {
      if (state === "up") {
        this.#linked.add(member);
        this.#told.delete(member);
        void this.#tell(member);
      } else {
        this.#linked.delete(member);
        if (this.#heard.delete(member)) this.#changed();
      }
    });
    membership.onChange(() => this.#look());
    this.#look();
  }

  close(): void {
    this.#closed = true;
    this.#cancelTimer();
    this.#cancelLeaving();
  }

  /**
   * Starts reporting the local tasks. Resolves, within a second, once the live members have
   * reported their running tasks and excluded members.
   */
  async join(local: LocalTasks): Promise<void> {
    this.#local = local;
    const told = this.#others().map(({ id }) => this.#exchange(id, RUNNERS_TIMEOUT_MS));
    const reports = await Promise.all(told);
    const now = this.#parts.clock.monoMs();
    for (const report of reports) {
      for (const member of report?.out ?? []) this.#placement.putOut(member, now);
    }
    this.#look();
  }

  /** Registers a listener for any change that may affect `decide`. */
  onChange(listener: () => void): void {
    this.#listeners.add(listener);
  }

  decide(task: string): TaskDecision {
    const wanted = this.#wanted(task);
    const { localId } = this.#parts.membership.view();
    if (wanted.includes(localId)) return "run";
    const isCovered = wanted.length > 0 && wanted.every((id) => this.#runs(id, task));
    return isCovered ? "stop" : "keep";
  }

  /** Returns the members that report running the task, in rank order. */
  runners(task: string): readonly TaskMember[] {
    return this.#named(this.#placement.ranking(task).filter((id) => this.#runs(id, task)));
  }

  /**
   * Returns the other members to query about a task: those that run it, or else those assigned to
   * it.
   */
  witnesses(task: string): readonly TaskMember[] {
    const { localId } = this.#parts.membership.view();
    const running = this.runners(task);
    const able = running.length > 0 ? running : this.#named(this.#wanted(task));
    return able.filter(({ id }) => id !== localId);
  }

  /** Returns this member and the other members that are not down. */
  present(): { readonly self: TaskMember; readonly others: readonly TaskMember[] } {
    const { members, localId } = this.#parts.membership.view();
    const address = members.find(({ id }) => id === localId)?.apiAddress ?? "";
    return { self: { id: localId, address }, others: this.#others().map(named) };
  }

  /** Sends the local report to all connected members if it has changed. */
  report(): void {
    if (this.#refresh()) for (const member of this.#linked) void this.#tell(member);
  }

  /**
   * Returns the live members that have a local task with this ID. Unresponsive members are skipped.
   */
  async owners(task: string): Promise<readonly TaskMember[]> {
    const question = { what: "own", task } as const;
    const answers = await Promise.all(
      this.#others().map(async (member) => {
        const text = await this.#question(member.id, question, RUNNERS_TIMEOUT_MS).catch(
          () => undefined,
        );
        return text === undefined ? [] : [named(member)];
      }),
    );
    return answers.flat();
  }

  /** Queries a member about a task. Rejects if the member does not respond. */
  ask(member: string, question: TaskQuestion): Promise<string | undefined> {
    const known = this.#parts.membership.view().members.find(({ id }) => id === member);
    if (known === undefined) return Promise.reject(new Error(`unknown member ${member}`));
    return this.#question(known.id, question, TASK_READ_TIMEOUT_MS);
  }

  /**
   * Refreshes topic states from the peers, for at most one second. Call it before starting a task.
   */
  async freshStates(): Promise<void> {
    const { clock, takeStates } = this.#parts;
    const now = clock.monoMs();
    if (this.#linked.size === 0 || now - this.#statesAt < FRESH_STATES_MS) return;
    this.#statesAt = now;
    const late = Promise.withResolvers<void>();
    const cancel = clock.after(RUNNERS_TIMEOUT_MS, late.resolve);
    await Promise.race([Promise.all([...this.#linked].map(takeStates)), late.promise]);
    cancel();
  }

  /**
   * Hands off this member's tasks before its removal. Resolves when others run them, or after three
   * seconds.
   */
  async leave(): Promise<void> {
    if (this.#others().length === 0) return;
    const { clock } = this.#parts;
    this.#isLeaving = true;
    // Take the tasks back if the removal does not happen.
    this.#cancelLeaving = clock.after(REMOVAL_FORGOTTEN_MS, () => {
      this.#isLeaving = false;
      this.report();
      this.#changed();
    });
    this.report();
    const taken = Promise.withResolvers<void>();
    const look = (): void => {
      if (this.#local.running().every((task) => this.decide(task) === "stop")) taken.resolve();
    };
    this.onChange(look);
    look();
    const cancel = clock.after(TASK_HANDOVER_MS, taken.resolve);
    await taken.promise;
    cancel();
    this.#listeners.delete(look);
  }

  counters(): Readonly<Record<string, number>> {
    return { ...this.#counters, task_members_out: this.#placement.out().length };
  }

  #wanted(task: string): readonly MemberId[] {
    const { localId } = this.#parts.membership.view();
    const cannot = (member: MemberId): boolean => {
      if (member === localId) return this.#isLeaving || this.#local.owns(task);
      const heard = this.#heard.get(member);
      return heard !== undefined && (heard.leaving || heard.blocked.has(task));
    };
    const isEverywhere = this.#local.isDivided?.(task) === true;
    return this.#placement.wanted(task, cannot, isEverywhere ? "all" : "redundant");
  }

  #runs(member: MemberId, task: string): boolean {
    const { members, localId } = this.#parts.membership.view();
    if (member === localId) return this.#local.runs(task);
    if (this.#heard.get(member)?.running.has(task) !== true) return false;
    return members.some(({ id, status }) => id === member && !isAway(status));
  }

  #named(ids: readonly MemberId[]): readonly TaskMember[] {
    const { members } = this.#parts.membership.view();
    return ids.flatMap((id) => {
      const member = members.find((each) => each.id === id);
      return member === undefined ? [] : [named(member)];
    });
  }

  /** Returns the other members that are not down. */
  #others(): readonly MemberView[] {
    const { members, localId } = this.#parts.membership.view();
    return members.filter(({ id, status }) => id !== localId && !isAway(status));
  }

  #look(): void {
    if (this.#closed) return;
    const { clock, membership } = this.#parts;
    const view = membership.view();
    if (view.clusterId !== this.#clusterId) {
      // This member has joined or left a cluster, so the placement state is obsolete.
      this.#clusterId = view.clusterId;
      this.#cancelLeaving();
      this.#isLeaving = false;
      this.#placement.forget();
    }
    const changed = this.#placement.update(view, clock.monoMs());
    const present = new Set(view.members.map(({ id }) => id));
    for (const id of this.#heard.keys()) if (!present.has(id)) this.#heard.delete(id);
    this.#cancelTimer();
    const next = this.#placement.nextAt();
    if (next !== undefined) {
      const wait = Math.max(1, next - clock.monoMs());
      this.#cancelTimer = clock.after(wait, () => this.#look());
    }
    if (!changed) return;
    this.report();
    this.#changed();
  }

  #changed(): void {
    for (const listener of this.#listeners) listener();
  }

  #answer(from: MemberId, request: TaskRequest): TaskAnswer {
    const local = this.#local;
    switch (request.what) {
      case "report":
        this.#hear(from, request.report);
        return { kind: "report", report: this.#own() };
      case "own":
        return { kind: "text", text: local.owns(request.task) ? "" : undefined };
      case "show":
        return { kind: "text", text: local.show(request.task, request.view) };
      case "endpoint":
        return { kind: "text", text: local.endpoint(request.task, request.endpoint) };
      case "resolved":
        return { kind: "text", text: local.resolvedOf?.(request.task) };
      case "runs":
        return { kind: "text", text: local.runsOf?.(request.tasks) };
    }
  }

  #own(): TaskReport {
    return {
      number: this.#number,
      running: this.#local.running(),
      blocked: this.#local.blocked(),
      out: this.#placement.out(),
      leaving: this.#isLeaving,
    };
  }

  /** Increments the report number and returns true if the report has changed. */
  #refresh(): boolean {
    const { number: _, ...content } = this.#own();
    const text = JSON.stringify(content);
    if (text === this.#lastReport) return false;
    this.#lastReport = text;
    this.#number++;
    return true;
  }

  /**
   * Sends the current report to a member. Repeats after a failure or if the report has changed
   * meanwhile.
   */
  async #tell(member: MemberId): Promise<void> {
    if (this.#telling.has(member)) return;
    this.#telling.add(member);
    try {
      while (this.#linked.has(member) && !this.#closed) {
        const number = this.#number;
        if (this.#told.get(member) === number) return;
        if ((await this.#exchange(member, TASK_READ_TIMEOUT_MS)) !== undefined) {
          this.#told.set(member, number);
        } else await this.#pause(SYNC_RETRY_MS);
      }
    } finally {
      this.#telling.delete(member);
    }
  }

  /** Sends the local report and returns the member's report, or `undefined` on failure. */
  async #exchange(member: MemberId, timeoutMs: number): Promise<TaskReport | undefined> {
    const { rpc, log } = this.#parts;
    this.#counters.task_reports++;
    try {
      const payload = { what: "report", report: this.#own() };
      const answer = await ask(rpc, askTasks, member, { payload, timeoutMs });
      if (answer.kind !== "report") return undefined;
      this.#hear(member, answer.report);
      return answer.report;
    } catch (error) {
      this.#counters.task_reports_failed++;
      log.debug("tasks not reported", { member, err: errorMessage(error) });
      return undefined;
    }
  }

  #hear(member: MemberId, { number, running, blocked, leaving }: TaskReport): void {
    const before = this.#heard.get(member);
    if (before !== undefined && number <= before.number) return;
    const heard = { number, running: new Set(running), blocked: new Set(blocked), leaving };
    this.#heard.set(member, heard);
    if (!Bun.deepEquals({ ...heard, number: 0 }, { ...before, number: 0 })) this.#changed();
  }

  async #question(
    member: MemberId,
    question: TaskQuestion,
    timeoutMs: number,
  ): Promise<string | undefined> {
    const how = { payload: question, timeoutMs };
    const answer = await ask(this.#parts.rpc, askTasks, member, how);
    return answer.kind === "text" ? answer.text : undefined;
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#parts.clock.after(ms, resolve));
  }
}

function named({ id, apiAddress }: MemberView): TaskMember {
  return { id, address: apiAddress };
}

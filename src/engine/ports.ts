/**
 * The engine's two borders: the services that it needs, and the calls that it offers.
 *
 * `EngineHost` is the only way in: start, stop, chunk, query endpoint, stats. Its messages are plain data; only points of
 * protocols that the engine does not know bring their reader along. `EngineServices` is the only way out.
 */

import type { AlertEvent, EventState } from "#alert/event.ts";
import type { Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import type { Random } from "#lib/random.ts";
import type { Dbrp } from "#model/dbrp.ts";
import type { PartTimes } from "#model/line-protocol/line-protocol.ts";
import type { PointCursor, PointReading } from "#model/line-protocol/point-cursor.ts";
import type { Result } from "#model/result.ts";
import type { KnownMeasurement } from "#model/series-table.ts";
import type { PropertyCall, TaskType, TickValue } from "#tick/environment.ts";
import type { OutsidePorts } from "./io-ports.ts";
import type { TaskSnapshot } from "./snapshots/snapshot.ts";

/** The part of a task's definition that is kept while the task runs. */
export interface RunningTask {
  readonly id: string;
  readonly type: TaskType;
  readonly dbrps: readonly Dbrp[];
}

/** A task as it is to run. Plain data. */
export interface TaskDefinition extends RunningTask {
  readonly script: string;
  readonly vars: Readonly<Record<string, TickValue>>;
}

/** Unit of time stamps in a write. */
export type Precision = "ns" | "u" | "ms" | "s" | "m" | "h";

/** Where points go. */
export interface ChunkPlace {
  readonly db: string;
  readonly rp: string;
  /** The part of a divided source that they come from, for `DividedEngine.forget`; not 0. */
  readonly part?: number;
  /** True when these points were processed before, here or by another member: the alerts that they raise have been sent. */
  readonly isRepeated?: boolean;
}

/** One body of line protocol. The bytes are borrowed until the answer. */
export interface WriteChunk extends ChunkPlace {
  readonly precision: Precision;
  readonly body: Uint8Array;
  /** For lines without a time; absent: the present time. */
  readonly times?: PartTimes;
  /** Takes the good lines of a body and names the others: for senders that cannot repeat what was refused. */
  readonly keepsGood?: boolean;
}

/** Points that are no line protocol. Bad ones are named, the others are taken. */
export interface SentChunk extends ChunkPlace {
  /** Bytes that it holds until the answer, about. */
  readonly size: number;
  /** Identifies a message that its sender repeats unchanged after an error. */
  readonly mark?: () => string;
  /** Begins to read it, when its turn comes. */
  readonly open: (reading: PointReading) => PointCursor;
}

export type WriteOutcome =
  /** `recoded`: lines that were no UTF-8 and were read as Windows-1252; absent for none. */
  | {
      readonly kind: "written";
      readonly points: number;
      readonly recoded?: number;
      readonly refused?: RefusedPoints;
    }
  /** Nothing was written; one message per bad line. */
  | { readonly kind: "malformed"; readonly errors: readonly string[] }
  /** The bounded backlog is full; try again later. Nothing was written. */
  | { readonly kind: "overloaded" };

/** The points of a chunk that were refused while its good ones were taken. */
export interface RefusedPoints {
  readonly count: number;
  /** Where the first one is: its place in the body, or a number of a point. */
  readonly first: number;
  /** One message for each; when there are very many, the last one says how many more there are. */
  readonly errors: readonly string[];
}

export interface TaskStats {
  readonly taskStats: Readonly<Record<string, number>>;
  /** Node name → counters, each with the original's names. */
  readonly nodeStats: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

/** The errors of one node of a running task. */
export interface NodeErrors {
  readonly node: string;
  readonly errors: number;
  /** The last one, in the words of the log. */
  readonly message: string;
}

/** The work of a running task so far. */
export interface TaskWork {
  readonly id: string;
  readonly dbrps: readonly Dbrp[];
  /** Named in `from` nodes; "" stands for all. */
  readonly measurements: ReadonlySet<string>;
  /** Points or batches that came in since its start. */
  readonly received: number;
  /** Points that a node could not work on. */
  readonly errors: number;
  readonly runsMs: number;
}

export type StartOutcome =
  | { readonly kind: "started" }
  | { readonly kind: "refused"; readonly error: string };

export interface EngineHost {
  /** Starts a task or says why not. A task that is running is refused. */
  start(task: TaskDefinition): StartOutcome;
  /** Drains and stops; resolves when the task's last message left it. Unknown or stopped tasks are fine. */
  stop(id: string): Promise<void>;
  isRunning(id: string): boolean;
  /**
   * Answers when every point was processed by every task and the events they raised are safe. Rejects when the disk did not
   * take an event that nobody else holds: the points were processed, and the writer should write them again. They are processed
   * once; then the answer says whether their events are safe by now.
   */
  write(chunk: WriteChunk): Promise<WriteOutcome>;
  /** The same for points that are no line protocol. */
  take(chunk: SentChunk): Promise<WriteOutcome>;
  /** The result of an httpOut endpoint of a running task; `undefined` when there is none. */
  endpoint(task: string, endpoint: string): Result | undefined;
  stats(task: string): TaskStats | undefined;
  /** Nodes of a running task that had errors, with the last of each; `undefined` when the task does not run here. */
  nodeErrors(task: string): readonly NodeErrors[] | undefined;
  /** The work of every running task so far. */
  works(): Iterable<TaskWork>;
  /** The reason why a running task cannot work at present, after the name of its node; "" when it can. */
  trouble(task: string): string;
  /** The reason why a running task has got no points so far; "" when it has got some, or no reason is known. */
  emptiness(task: string): string;
  /** The pipeline in Graphviz form: running tasks with numbers, `labels` or `attributes`. */
  dot(task: string, view: "attributes" | "labels"): string | undefined;
  /** Points received per (db, rp, measurement). */
  ingress(): readonly IngressCount[];
  /** The measurements that come in, with their fields and tags. */
  measurements(): readonly KnownMeasurement[];
  /** Endpoints of running tasks: `<task>/<endpoint>`. */
  endpoints(): readonly string[];
  close(): Promise<void>;
}

/** For sources that members divide among them. */
export interface DividedEngine extends Pick<EngineHost, "take" | "write"> {
  /** A part of the source is read elsewhere from now on: groups of its series are forgotten. */
  forget(part: number): void;
  /** The longest past, ms, that a task on the database needs: a member that takes a part over reads as much again. 0: no task. */
  memoryMs(dbrp: Dbrp): number;
}

export interface IngressCount {
  readonly db: string;
  readonly rp: string;
  readonly measurement: string;
  readonly points: number;
}

/** The settings that the configuration adds to an alert node. */
export interface GlobalHandlers {
  /** Handler kinds that every alert node has, unless it names them itself. */
  readonly kinds: readonly string[];
  /** True when the node reports changes of the level only. */
  readonly stateChangesOnly: boolean;
}

/** The topics, as the engine's alert nodes use them. */
export interface AlertPort {
  /**
   * Takes an event for its topic; returns at once. `behind`: topics in which the alert has just ended under the same ID, because
   * it goes on in this one; their receivers are notified first.
   */
  publish(event: AlertEvent, scope: "cluster" | "local", behind?: readonly string[]): void;
  /** Takes an event that was sent when its point was processed for the first time: nobody is notified again. */
  repeated?(event: AlertEvent, scope: "cluster" | "local"): void;
  /** An evaluation that inhibition stopped, so that people can ask why they were not notified. */
  inhibited?(
    event: Pick<AlertEvent, "topic" | "shownIn" | "id" | "time" | "level" | "category">,
  ): void;
  /** True when the topic remembers no ID at all: nobody has to render one to ask for its state. */
  isBlank(topic: string): boolean;
  /** The open alerts of a topic; none when absent. */
  openStates?(topic: string): readonly EventState[];
  /** Last state of an ID in a topic, for restoring an alert node. */
  lastState(topic: string, id: string): EventState | undefined;
  /**
   * Opens a task's anonymous topic with its inline handlers; `named`: the topic that the script names, or "". Throws `Error` when a
   * handler's options are wrong.
   */
  openInline(topic: string, handlers: readonly PropertyCall[], named: string): void;
  /** The settings that the configuration adds to an alert node with these handlers. */
  globals(handlers: readonly PropertyCall[]): GlobalHandlers;
  /** Makes a topic remember a state without calling any handler: the two topics of a node are kept equal. */
  remember(topic: string, state: EventState): void;
  /** Detaches the inline handlers; the state stays. */
  closeInline(topic: string): void;
  /** Resolves when everything published so far is safe; rejects when the disk did not take it. */
  settled(): Promise<void>;
}

/** Where the states of tasks live across restarts. */
export interface SnapshotStore {
  /** The last one saved. Throws when it cannot be read. */
  load(task: string): TaskSnapshot | undefined;
  /** Replaces the last one; resolves when it is durable. The snapshot is not looked at after the call. */
  save(task: string, snapshot: TaskSnapshot): Promise<void>;
}

export interface EngineServices extends OutsidePorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly alerts: AlertPort;
  readonly server: {
    readonly hostname: string;
    readonly clusterId: string;
    readonly serverId: string;
    /** The address at which people reach the web pages; empty or absent when it is not configured. */
    readonly publicUrl?: string;
  };
  /** Absent: tasks start empty every time. */
  readonly snapshots?: SnapshotStore;
  /** Milliseconds that local time is ahead of UTC at an instant (ms since 1970); UTC when absent. */
  zoneOffsetMs?(ms: number): number;
  /** A task died of a node's error; it has already been stopped. */
  taskFailed(task: string, error: string): void;
  /** A task is about to be started. */
  taskStarting?(): void;
  /** So many bytes of points were written. */
  written?(bytes: number): void;
}

/**
 * Defines a pipeline node in one place: its TICKscript method, properties, documentation, options and code.
 *
 * `defineNode` takes one object per node. From it come the method and properties that scripts may call
 * (`engine/tick-environment.ts`), the check of a definition, and the running half. `options` turns the
 * calls recorded by the language into a typed value and refuses wrong ones with the original's texts; it runs
 * when a script is read. `start` builds the receiver when a task starts, and refuses mistakes that show only then (types of
 * edges, dbrps).
 */

import type { Cancel } from "#lib/clock.ts";
import type { Dbrp } from "#model/dbrp.ts";
import type { Group } from "#model/group.ts";
import type { Point } from "#model/point.ts";
import type { Result, Row } from "#model/result.ts";
import type {
  ExpandCall,
  NodeCall,
  NodeDefinition,
  ParamType,
  PropertySpec,
  TaskType,
} from "#tick/environment.ts";
import type { Expression } from "#tick/syntax/ast.ts";
import type { Inhibitors } from "./alert-node/inhibitors.ts";
import type { OutgoingBatch } from "./batches/batch-gate.ts";
import type { PointFilter } from "./filters/point-filters.ts";
import type { GroupCounts } from "./groups/group-counts.ts";
import type { GroupState } from "./groups/group-state.ts";
import type { GroupTable } from "./groups/group-table.ts";
import type { EngineServices } from "./ports.ts";
import type { Receiver } from "./receiver.ts";
import type { FieldNeeds } from "./runtime/projection.ts";
import type { HeldPoints } from "./runtime/task-budget.ts";
import type { SavedPart, StateCodec } from "./snapshots/snapshot.ts";

export type EdgeType = "stream" | "batch";

/** A counter of a node, shown under its name in the task's statistics. */
export interface Counter {
  value: number;
}

/** Whole numbers by name. */
export type CountsByName<C> = { [Name in keyof C]: number };

/** The reaction to the end of a group: the node passes it on unchanged, or calls this function. */
export type Expiring = "passed on" | ((group: Group) => void);

/** A node to which some groups matter though they are silent. */
export interface GroupKeeper {
  needs(group: Group): boolean;
  /** Is this the event ID of the group's alert? */
  calls?(group: Group, id: string): boolean;
}

/** The data and functions that a running node may use. Made per node and task. */
export interface NodeContext {
  readonly definition: NodeDefinition;
  readonly task: { readonly id: string; readonly type: TaskType; readonly dbrps: readonly Dbrp[] };
  /** Prefix of anonymous topics: `main`, or the ID of a replay. */
  readonly taskMaster: string;
  readonly services: EngineServices;
  /** Shared by all tasks of the engine. */
  readonly inhibitors: Inhibitors;
  /** A filter that all tasks of the engine share, given back when the task stops. */
  filter(expression: Expression): PointFilter;
  /** Type of the incoming edges; sources see their own. */
  readonly input: EdgeType;
  /** Where the node's output goes; every child receives every message. */
  readonly out: Receiver;
  /** The first child alone (trickle). */
  readonly firstOut: Receiver;
  /** The names of the parents, in link order. */
  readonly parents: readonly string[];
  /**
   * State per group of this node; the first one taken counts for `working_cardinality`. With a codec it is
   * part of snapshots; every state that the node's output depends on has one.
   */
  groupState<S>(codec?: StateCodec<S>): GroupState<S>;
  /** The same, not counted: for nodes that remember something about a group without working per group. */
  groupMemo<S>(): GroupState<S>;
  /**
   * A table for groups that this node makes. With `expire` idle groups are removed from it when the task is set so, after the
   * nodes below were informed as `expire` says.
   */
  groupTable(expire?: Expiring): GroupTable;
  /** Keeps a group from expiring although no message of it goes out yet. */
  touch(group: Group): void;
  /** Groups that it needs are not forgotten because they are silent. */
  keeps(keeper: GroupKeeper): void;
  /** Does a node need this group, or did it have a message lately? For keepers that make groups of others. */
  isAlive(group: Group): boolean;
  /** Saves and loads what the node keeps besides the states of groups. */
  saved(part: SavedPart): void;
  /**
   * A point of a stream with all fields of its line, also those that `needs` left for later (`ALL_LATER`). Only while the
   * point is being pushed into the node.
   */
  whole(point: Point): Point;
  /** Counts points that the node holds back, against the task's limit. */
  readonly held: HeldPoints;
  /** A slot number for `Series.slots`, given back when the task stops. */
  seriesSlot(): number;
  counter(name: string): Counter;
  /** Counters by name that the node changes itself; gives them back. */
  counts<C extends CountsByName<C>>(counts: C): C;
  /** A figure shown like a counter that somebody else keeps. */
  figure(name: string, read: () => number): void;
  /** A point could not be handled: counts it, and logs it unless the node is quiet. The caller drops it. */
  error(message: string, error: unknown, fields?: Readonly<Record<string, unknown>>): void;
  /** The node cannot work for a while: its task counts as failing until this is called without an error. */
  trouble(error: Error | undefined): void;
  log(
    level: "debug" | "info" | "error",
    message: string,
    fields?: Readonly<Record<string, unknown>>,
  ): void;
  /** Runs once after `delayMs` unless the task has stopped; a throw fails the task. */
  after(delayMs: number, run: () => void): Cancel;
  /**
   * Called when the task stops, after the stream was finished and what drains has drained. The stop waits for
   * what is returned; it must be bounded in time and not reject.
   */
  onStop(run: () => void | Promise<void>): void;
  /**
   * Called in `finish` by a node that cannot pass it on yet: the task stays whole until this resolves, but
   * at most `DRAIN_MS_MAX`.
   */
  drains(until: Promise<void>): void;
  /**
   * Sends one batch into this source, in slices; resolves when it ran through and programs outside follow, or the task
   * has stopped.
   */
  sendBatch(batch: OutgoingBatch): Promise<void>;
  /**
   * Runs what some I/O led to, as a message of its own: at once, or after the batch that is under way. Does
   * nothing when the task has stopped; a throw fails the task.
   */
  resume(run: () => void): void;
  /** Called when all nodes of the task are built, before the first message. */
  onStart(run: () => void): void;
  /** Serves `GET /tasks/<task>/<name>`. Of several with one name the last one in the script is served. */
  endpoint(name: string, read: () => Result): void;
  /** Adds the node's rows to the answer of `/api/v1/rules`; see `prometheus/rule-report.ts`. */
  ruleRows(read: () => readonly Row[]): void;
  /** The counts of the edge that a `stats` node watches; asked for when it starts. Throws when it watches none. */
  watched(): GroupCounts;
  /** Puts a point back into the engine (kapacitorLoopback); false when too many wait already. */
  writeBack(point: Point): boolean;
}

/** The treatment of a quiet node's errors, as in the original: still counted, or neither logged nor counted. */
export type QuietErrors = "counted" | "uncounted";

export interface NodeSpec<Options> {
  /** Chain method, or the source's identifier. */
  readonly method: string;
  /** Prefix of node names, when it differs from the method. */
  readonly desc?: string;
  /** Go type name in error texts, `*pipeline.WindowNode`. */
  readonly goType: string;
  readonly wants: "stream" | "batch" | "either";
  readonly provides: "stream" | "batch" | "same" | "none";
  readonly params?: readonly ParamType[];
  readonly rest?: ParamType;
  readonly optional?: number;
  readonly properties?: readonly PropertySpec[];
  readonly onlyChildren?: readonly string[];
  readonly onlyParents?: readonly string[];
  readonly joinsArguments?: boolean;
  readonly expand?: (call: ExpandCall) => NodeDefinition;
  readonly doc: string;
  /** True for nodes without incoming edge that watch their parent's first edge (`stats`). */
  readonly observesParent?: boolean;
  /** True for nodes that scripts cannot call. */
  readonly hidden?: boolean;
  readonly quietErrors?: QuietErrors;
  /** True for a node with work under way that no snapshot can hold: its task is always drained. */
  readonly mustDrain?: boolean;
  /** Form of the node's part in snapshots, 1 when not given; saved parts of another version are ignored. */
  readonly stateVersion?: number;
  /**
   * Fields that the node needs in what the parent at `input` sends, given those that its children need of
   * its own output. Absent = all. Fields nobody needs are not even converted from text, so a node that hands
   * whole points to the outside needs all.
   */
  needs?(options: Options, below: FieldNeeds, input: number, services: EngineServices): FieldNeeds;
  /**
   * True when the node sends on, at once, the very points of a stream that it gets, and keeps none: nodes below may then ask
   * for the whole point. Absent = it does not.
   */
  handsOn?(options: Options): boolean;
  /** The reason why the call itself is wrong, whatever properties follow; reported with its place in the script. */
  refuses?(call: NodeCall): string | undefined;
  /** Reads and checks the definition; throws `Error` with the node's text. */
  options(definition: NodeDefinition): Options;
  /** Builds the running half: one receiver per incoming edge, or one for all. */
  start(options: Options, context: NodeContext): Receiver | readonly Receiver[];
}

/** A node spec whose options type the registry has forgotten. */
export type AnyNodeSpec = NodeSpec<unknown>;

/**
 * Declares a node. The cast is the one spot where the registry forgets the options' type. Options are read once for
 * definitions that say the same (`shareCalls`), and once though a start asks three times: to check the script, to build the
 * node, to know the fields it needs. So nobody may change them.
 */
export function defineNode<Options>(spec: NodeSpec<Options>): AnyNodeSpec {
  const read = new WeakMap<NodeDefinition["calls"], { readonly options: Options }>();
  const options = (definition: NodeDefinition): Options => {
    let known = read.get(definition.calls);
    if (known === undefined) {
      known = { options: spec.options(definition) };
      read.set(definition.calls, known);
    }
    return known.options;
  };
  return { ...spec, options } as AnyNodeSpec;
}

/** `.quiet()`, which every node has. */
export const QUIET: PropertySpec = {
  name: "quiet",
  params: [],
  doc: "Stops this node from logging errors.",
};

/** The output types of nodes that provide what they receive: a chain of them is walked once, not from each of its nodes. */
const passedOn = new WeakMap<NodeDefinition, EdgeType>();

/** Finds the type of a node's output (stream or batch), by walking up to the nearest node that decides it. */
export function outputType(definition: NodeDefinition): EdgeType {
  const passing: NodeDefinition[] = [];
  let type: EdgeType | undefined;
  for (let node: NodeDefinition | undefined = definition; type === undefined; ) {
    const provides: NodeDefinition["type"]["provides"] | undefined = node?.type.provides;
    if (node === undefined) type = "stream";
    else if (provides === "stream" || provides === "batch") type = provides;
    else {
      type = passedOn.get(node);
      passing.push(node);
      node = node.parents[0];
    }
  }
  for (const node of passing) passedOn.set(node, type);
  return type;
}

/** Finds the type of a node's input (stream or batch); a source has that of its output. */
export function inputType(definition: NodeDefinition): EdgeType {
  const parent = definition.parents[0];
  return parent === undefined ? outputType(definition) : outputType(parent);
}

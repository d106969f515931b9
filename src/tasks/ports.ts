/**
 * The interfaces that tasks and templates need from outside: the language, the engine's start and stop, and topics.
 *
 * `Language` hides syntax trees from tasks and templates: it takes text and values, and returns text, plain results and errors.
 * `daemon/wire.ts` builds it from the tick room and the engine's node registry.
 */

import type { Topics } from "#alert/ports.ts";
import type { EngineHost, StartOutcome, TaskDefinition } from "#engine/ports.ts";
import type { Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import type { Random } from "#lib/random.ts";
import type { Store, Write } from "#storage/store.ts";
import type { ScriptResult, TaskType, Var } from "#tick/environment.ts";
import type { SharedTasks } from "./cluster/shared-tasks.ts";
import type { GoneRules } from "./orphans/deleted-rules.ts";
import type { DeletedTasks } from "./orphans/deleted-tasks.ts";
import type { ScriptWords, VettedScript } from "./vetted-script.ts";

/** Vars as the API shows them: `{"type","value","description"}` by name. */
export type VarsJson = Readonly<Record<string, unknown>>;

export interface Language {
  /**
   * The type a script has by its use of `stream` and `batch`; `undefined` when it uses neither or both.
   * Throws `Error` with the parser's text (`parser: unexpected …`).
   */
  taskType(script: string): TaskType | undefined;
  /**
   * Evaluates a task's script. Throws `Error` with the text that clients expect behind
   * `invalid TICKscript: ` (`line 1 char 8: no method …`, `missing value for var "m".`).
   */
  evaluate(script: string, vars: Readonly<Record<string, Var>>): ScriptResult;
  /** The same for a template: vars declared without a value get the zero value of their type. */
  evaluateTemplate(script: string): ScriptResult;
  /** The script in its standard layout. Throws when it does not parse. */
  format(script: string): string;
  /** Reads vars from a request or the store; throws `Error` for a bad type or value. */
  parseVars(input: unknown): Readonly<Record<string, Var>>;
  varsToJson(vars: Readonly<Record<string, Var>>): VarsJson;
  /** For editors: what is wrong, and what the script makes. Never throws for a bad script. */
  vet(script: string): VettedScript;
  words(): ScriptWords;
}

/** `checked`: a start fails when the configuration lacks what a handler needs. `as stored`: the task starts nevertheless. */
export type StartCheck = "checked" | "as stored";

export interface TaskServices {
  readonly store: Store;
  readonly engine: Pick<
    EngineHost,
    "start" | "stop" | "isRunning" | "stats" | "failure" | "dot"
  > & {
    /** Starts a task by what its script was evaluated to just now; absent where the engine is not in this process. */
    startScript?(task: TaskDefinition, script: ScriptResult): StartOutcome;
  };
  /** For dropping a deleted task's anonymous topics. */
  readonly topics: Pick<Topics, "list" | "delete">;
  /** Saved states of tasks, to drop those of deleted ones; absent: there are none. */
  readonly snapshots?: { delete(task: string): Promise<void> };
  /** Called before a task is deleted; absent: the alerts of deleted rules stay open. */
  readonly gone?: Pick<GoneRules, "expect">;
  /** Absent: the inline topics of a task are deleted with it, and its handlers get no recovery. */
  readonly deleted?: Pick<DeletedTasks, "record" | "retire">;
  /** Brings copies of topic states up to date before a task reads its levels; bounded; absent: they always are. */
  readonly refreshStates?: () => Promise<void>;
  /**
   * Reads what the nodes of a script look up, and keeps it until the answer is called; then the task has it. Rejects when
   * it cannot be read. Absent: nodes read for themselves.
   */
  readonly holdSources?: (script: ScriptResult) => Promise<() => void>;
  /** Runs a start that succeeds although the configuration lacks what a handler needs. Absent: it may fail for that. */
  leniently?<T>(start: () => T): T;
  /** Tasks of the whole cluster; absent: there are none, and making one is refused. */
  readonly shared?: SharedTasks;
  readonly language: Language;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** Aborted when the process is about to end; absent: nothing is tried again. */
  readonly ending?: AbortSignal;
}

/** Fields of a definition; `null` = deleted. */
export type SharedFields = Readonly<Record<string, unknown>> | null;

/** Sends an edit to the other members; resolves within a bounded time and never rejects. */
export type Spread = () => Promise<void>;

/** The definitions of cluster tasks and templates that all members share, by `task/ID` and `template/ID`. */
export interface SharedTable {
  get(key: string): SharedFields | undefined;
  /** Of what is not deleted. */
  keys(): readonly string[];
  /** The reason why a definition with these words would be refused: a member does not know one. Calls `used` only if needed. */
  capabilityError(used: () => readonly string[]): string | undefined;
  /** Durable here when it resolves, together with `more`. */
  save(
    edits: readonly { readonly key: string; readonly value: SharedFields }[],
    more: readonly Write[],
  ): Promise<Spread>;
  /** Calls the follower with the keys that others have changed, and waits for its promise, within bounds. */
  follow(follower: (keys: readonly string[]) => Promise<void>): void;
}

export interface TaskMember {
  readonly id: string;
  /** `host:port` of its API. */
  readonly address: string;
}

/** The cluster tasks of this member, for the others. */
export interface LocalTasks {
  running(): readonly string[];
  /** Those that cannot run here, because a task of this member's own has the same ID. */
  blocked(): readonly string[];
  runs(task: string): boolean;
  /** Is it a task of this member alone? */
  owns(task: string): boolean;
  /** Do members divide its points among them, so that it must run on all? Default: no. */
  isDivided?(task: string): boolean;
  show(task: string, view: "attributes" | "labels"): string | undefined;
  endpoint(task: string, endpoint: string): string | undefined;
  /** The state and counters of the named tasks on this member; with no names, of those that belong to this member alone. */
  runsOf?(tasks: readonly string[]): string;
  /** See `DeletedTasks`. */
  resolvedOf?(task: string): string | undefined;
}

export type TaskQuestion =
  | { readonly what: "resolved"; readonly task: string }
  | { readonly what: "runs"; readonly tasks: readonly string[] }
  | { readonly what: "show"; readonly task: string; readonly view: "attributes" | "labels" }
  | { readonly what: "endpoint"; readonly task: string; readonly endpoint: string };

/** The members that are to run each cluster task, and those that do; implemented by the cluster. */
export interface TaskRunners {
  join(local: LocalTasks): Promise<void>;
  onChange(listener: () => void): void;
  /** `keep`: go on if it runs, because those that are to run it do not yet. */
  decide(task: string): "run" | "keep" | "stop";
  runners(task: string): readonly TaskMember[];
  /** Other members that can answer for it: those that run it, or else those that were to. */
  membersToQuery(task: string): readonly TaskMember[];
  /** This member, and the others that may answer. */
  present(): { readonly self: TaskMember; readonly others: readonly TaskMember[] };
  /** Reports to the others what runs here, if that has changed. */
  report(): void;
  /** Live members that have a task of their own with this ID. */
  owners(task: string): Promise<readonly TaskMember[]>;
  /** Rejects when the member does not answer. */
  ask(member: string, question: TaskQuestion): Promise<string | undefined>;
  /** Resolves when this member knows the levels of topics as others do, or after a second. */
  refreshStates(): Promise<void>;
}

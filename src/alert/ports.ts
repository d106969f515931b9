/**
 * The interfaces between the alert service and the rest of the program.
 *
 * An alert node publishes an event to `Ownership`, which passes it to the topic's owners. On each
 * owner, `EventSink.accept` stores the state and names the handlers that have to send it.
 * `Ownership` then lets one owner call `EventSink.send`, and reports the outcome to all of them. A
 * stand-alone server is a cluster of one and takes the same path.
 */

import type { HandlerCondition, HandlerReport } from "#delivery/active-handler.ts";
import type { Wait } from "#delivery/reports/waits.ts";
import type { Time } from "#lib/time.ts";
import type { AlertEvent, EventState } from "./event.ts";
import type { HandlerSpec } from "./handler.ts";
import type { AlertStory } from "./history/timeline.ts";
import type { Level } from "./level.ts";

import type { Silence, SilenceDraft } from "./silences/silence.ts";
import type { TraceEvaluation } from "./trace.ts";

/** Decides who notifies. Implemented by cluster/ownership (which runs with one member too). */
export interface Ownership {
  /**
   * Takes an event raised on this member and returns at once. `local` topics (a task's anonymous topic, replays)
   * never leave this member.
   */
  publish(event: AlertEvent, scope: "cluster" | "local"): void;
  /** Raises an event again that was sent then; returns it as others know it. Events that are raised after it are later. */
  repeated(event: AlertEvent): AlertEvent;
  /**
   * A task's own topic has these handlers from now on; equal texts describe equal sets. Members whose sets are equal send each
   * notification once.
   */
  openInline(topic: string, handlers: string): void;
  closeInline(topic: string): void;
  /** The number of events of a topic for which this member may still have to send notifications. */
  pending(topic: string): number;
  /** Does this member send for the topic? */
  isOwner(topic: string): boolean;
  /**
   * Does this member own the topic by its place among the members, or because no such one is there? A mere stand-in does not
   * know of earlier notifications.
   */
  isHomeOwner(topic: string): boolean;
  /**
   * Does this member do what one of those that run a task does for all of them? `topic`: of one of its alert nodes, opened just now.
   * Resolves when the others are known. Absent: it does.
   */
  isFirst?(topic: string): Promise<boolean>;
  /** Does another live member own the topic, too, and keep what this one keeps? */
  isShared(topic: string): boolean;
  /** Is this member the first to send for the topic? */
  isFirstOwner(topic: string): boolean;
  /** False while this member is still learning what others have sent for the topic. */
  isReady(topic: string): boolean;
  /** Changes whenever the owners of a topic may have changed. */
  readonly epoch: number;
  /** The total time for which this process was paused, ms. */
  readonly stalledMs: number;
  /** Do all live members have the notification log? */
  peersKeepLog(): boolean;
  /** Ends the send that was started with this ticket. The next owner tries a failed one at once. */
  sendFinished(ticket: number, result: SendResult): void;
  /**
   * Resolves when every event published so far is safe: written to disk here, or held by another live owner. Rejects when the
   * disk refuses one that nobody else holds. `/write` waits for it, so an acknowledged point's alert survives kill -9.
   */
  settled(): Promise<void>;
  /** Forgets everything about a topic that was deleted, but for events stamped after `before`. */
  forgetTopic(topic: string, before?: number): void;
  /** Makes one handler send a queued event, unless it has sent that or a newer one. */
  sendDeferred(event: AlertEvent, handlerId: string): void;
  /**
   * Gives one handler a turn to send, with a key after `since` and after its last completion. Owners
   * that ask for the same notification choose the same key, so it is sent once.
   */
  resend(event: AlertEvent, handlerId: string, since: Time): void;
  /** The newest completion of an alert ID at a handler, on any member. */
  lastSent(event: Pick<AlertEvent, "topic" | "id">, handlerId: string): Completion | undefined;
  /** Is an event of this ID queued for the handler, or being sent? */
  isSending(event: Pick<AlertEvent, "topic" | "id">, handlerId: string): boolean;
  /** Is this very event still unsettled here? */
  holds(event: Pick<AlertEvent, "topic" | "id" | "time" | "level">): boolean;
}

/** Identifies an event among those of its ID. */
export interface EventPosition {
  readonly time: Time;
  readonly level: Level;
}

/** A notification that a receiver has accepted. */
export interface Sent {
  /** Orders the notifications of an alert ID: the time in the key under which it was sent. */
  readonly key: Time;
  /** The time and level of its event. */
  readonly time: Time;
  readonly level: Level;
  /** The worst level that was sent since the alert began. */
  readonly worst: Level;
  /** When the request began, by the wall clock. */
  readonly atMs: number;
  /** The handler's `receiverKey`; empty if unknown. */
  readonly receiver: string;
  /** The level of the group's message that contained it. */
  readonly groupLevel?: Level;
}

/** The part of a notification log record that members exchange. */
export interface LogEntry {
  /** The newest event that is finished: sent, left out, or rejected by `match`. */
  readonly decided: EventPosition;
  readonly sent: Sent | undefined;
}

/** A handler has finished all events up to this one. Without `entry`, it has sent this event. */
export interface Completion extends EventPosition {
  readonly entry?: LogEntry | undefined;
}

/** How a send ended on this member. */
export type SendResult =
  /** Sent, or not due any more. `newest` is a later event that is finished with it. */
  | { readonly kind: "done"; readonly newest?: EventPosition; readonly entry?: LogEntry }
  /** `deferred`: it must not be sent now, by any owner. */
  | { readonly kind: "failed" | "refused" | "deferred" };

/**
 * How an event ended at one handler, whichever owner acted.
 *
 * - `done`: it has a completion.
 * - `superseded`: a newer event has one.
 * - `failed`: no owner could reach the receiver, which may have the event nevertheless.
 * - `refused`: the receiver rejected it from every owner.
 * - `deferred`: it was not attempted and has to wait.
 * - `handed over`: other members are responsible for it now.
 */
export type SendEnd = "done" | "superseded" | "failed" | "refused" | "deferred" | "handed over";

/**
 * The rule by which a topic finds the latest event of an ID. `raised`: the event that arrives, because only this member raises
 * events of the topic. `data time`: the event with the latest time, because events also come from other members or from disk.
 * `own`: the topic belongs to one task, and each member that runs the task keeps the state that it raised itself (`record`).
 *
 * Data time alone would be wrong: a batch task whose period is longer than its interval raises a recovery with the end of its
 * range, and the next alert with the time of a point before that.
 */
export type EventOrder = "raised" | "data time" | "own";

/** The pace that a receiver has asked for; all 0: none. */
export interface ReceiverRate {
  /** The receiver wants nothing for so long, ms. */
  readonly pausedMs: number;
  /** Between the requests that it takes, ms; 0 = not known. */
  readonly gapMs: number;
  /** The receiver has asked for nothing: the event waits for others of its group, so long, ms. */
  readonly dueMs?: number;
}

/** Offered by the alert core to `Ownership`. Synchronous; never throws, and does not call `Ownership` within a call. */
export interface EventSink {
  /**
   * First copy of an event on this owner. Updates the topic's state, counts it, and returns the IDs of the handlers outside the
   * process that want it (after match, inhibition and silences), in a stable order; handlers inside the process get it within the
   * call. `isShared`: other live members get it, too, so its state need not be on disk at once. `only`: an earlier start had
   * accepted it and is done with all other handlers outside the process, or owes it to them.
   */
  accept(
    event: AlertEvent,
    order: EventOrder,
    isShared: boolean,
    only?: readonly string[],
  ): readonly string[];
  /** An event of a shared topic of a task's own was raised on this member: updates and counts the topic's state. */
  record(event: AlertEvent): void;
  /**
   * A member saw an event ID reach this level at another time than the one that is believed. Nobody is notified of that, but an alert
   * began with the first of these times, on all members.
   */
  overruled(topic: string, id: string, seen: EventPosition): void;
  /** The level of its ID before an event. */
  levelBefore(event: AlertEvent): Level;
  /**
   * After a start: an earlier one had accepted this event, which will be accepted again, perhaps as another member knows it.
   * `levelBefore`: what the topic knew then; by now it knows the event itself.
   */
  acceptedEarlier(event: AlertEvent, levelBefore: Level): void;
  /** Other owners had the event, which is accepted here next: they may have sent it. */
  takenOver(event: AlertEvent): void;
  /**
   * It is this member's turn to send. Ends in exactly one `Ownership.sendFinished`. `mayBeSent`:
   * another owner may have made a request without learning its outcome.
   */
  send(ticket: number, event: AlertEvent, handlerId: string, mayBeSent: boolean): void;
  /** The send is not wanted any more: another owner does it or has. `sendFinished` is then not awaited. */
  cancel(ticket: number): void;
  /** The reason why a send waits; `undefined`: the request to the receiver has begun. */
  waitOf(ticket: number): ReceiverRate | undefined;
  /**
   * Another owner reports the pace that a handler's receiver has asked it for: the member that takes over continues at this pace.
   */
  heardPace(topic: string, handlerId: string, pace: ReceiverRate): void;
  /** Called on every owner when a handler's notification has ended. `by`: the other member that sent it. */
  ended(event: AlertEvent, handlerId: string, end: SendEnd, by?: string): void;
  /** Another member has a newer completion. `isLive`: it has just happened. */
  learned(
    key: { readonly topic: string; readonly id: string; readonly handler: string },
    completion: Completion,
    isLive: boolean,
  ): void;
  /** The members that own topics may have changed, or one of them has restarted. */
  ownersChanged(): void;
  /** Events that an earlier start left are taken up, and the handlers are attached. */
  recovered(): void;
  /**
   * This member is about to go: notifications that wait for others of their group are sent now. `removed`: it leaves its cluster
   * and goes on alone, and the remaining members send the reminders of their topics.
   */
  leaving(why: "leaving" | "removed"): void;
}

/**
 * Where topic states live across restarts. Writes are durable when the promise resolves; reads are immediate. Shared states,
 * which other members know, too, may come to disk somewhat later.
 */
export interface TopicStore {
  load(): Iterable<{ readonly topic: string; readonly state: EventState }>;
  put(topic: string, state: EventState, isShared?: boolean): Promise<void>;
  /**
   * For states that the disk refused and that no other member knows: resolves when they are there, rejects while they are not.
   * `undefined`: there are none.
   */
  settled?(): Promise<void> | undefined;
  /** All its states, or all but those to be kept. */
  deleteTopic(topic: string, isKept?: (state: EventState) => boolean): Promise<void>;
  /** Some states of a topic are not needed any more. At most `RECOVERED_AT_ONCE`. */
  forget(topic: string, ids: readonly string[]): void;
  /** Passes the states that wait for their commit to the database. */
  flush?(): void;
  /** All states that still wait are written now. */
  close(): void;
}

/** The clocks of a cluster at a topic's deletion. */
export interface TopicDeletion {
  /** Stamp: what was raised up to it is older than the deletion. */
  readonly before: number;
  /**
   * The member that deleted it. Among events that are known when the deletion arrives, only those that this member raised after
   * it are later for sure: a clock that runs ahead stamps so what was there before.
   */
  readonly by: string;
}

/** A topic as the API shows it. */
export interface TopicInfo {
  readonly id: string;
  /** Highest level among the topic's events. */
  readonly level: Level;
  /** Deduplicated events since start. */
  readonly collected: number;
}

/** Reads and deletes topics; implemented by the alert core, wrapped by the cluster when states live elsewhere. */
export interface Topics {
  /** Sorted by ID. `pattern` is a glob; an invalid one throws `Error("syntax error in pattern")`. */
  list(pattern: string, minLevel: Level): readonly TopicInfo[];
  get(topic: string): TopicInfo | undefined;
  events(topic: string, minLevel: Level): readonly EventState[] | undefined;
  event(topic: string, id: string): EventState | undefined;
  /**
   * Does the topic belong to a task that does not run here? Then it is kept for the next start, and unknown until then.
   * Default: no.
   */
  isClosed?(topic: string): boolean;
  delete(topic: string): Promise<void>;
}

/** Topic states as members compare and join them; offered by the alert core to the cluster. */
export interface TopicStates extends Topics {
  /** Takes a state of another member if it is newer than the known one; no handler sends it. True when it was newer. */
  mergeState(topic: string, state: EventState): boolean;
  /** Another member has counted so many events of a topic: the larger count is kept. */
  mergeCollected?(topic: string, collected: number): void;
  /** Since when it is known here that an event is over; monotonic, ms. `undefined`: it is not, or nothing is known of it. */
  recoveredSince?(topic: string, id: string): number | undefined;
}

/** The other members' knowledge of topics. */
export interface OtherTopics {
  /** Do they know this one? */
  isShared(topic: string): boolean;
  /** All of them know of the recoveries that were known here before this time; monotonic, ms. */
  knownUntil(): number;
}

/** Reads of topics that may have to ask other members; each is bounded in time and falls back to what is known here. */
export interface TopicReads {
  list(pattern: string, minLevel: Level): Promise<readonly TopicInfo[]>;
  get(topic: string): Promise<TopicInfo | undefined>;
  events(topic: string, minLevel: Level): Promise<readonly EventState[] | undefined>;
  event(topic: string, id: string): Promise<EventState | undefined>;
  /** The owners' stories of the topic's alerts, by event ID; `undefined` where this member is one, or none answers. */
  stories(topic: string, id?: string): Promise<ReadonlyMap<string, AlertStory> | undefined>;
  /** Every member that may own the topic, the first to act first. */
  owners(topic: string): Promise<readonly OwnerReport[]>;
  /** The health of all handlers on all members; of one that several know, the worst. */
  health(): Promise<readonly HandlerHealth[]>;
}

/** The duties of a member for one topic. */
export interface OwnerDuties {
  /** Handlers attached there. */
  readonly handlers: number;
  /** Events that it keeps until handlers have sent them, as an owner or for the owners. */
  readonly pending: number;
  /** Sends under way. */
  readonly sending: number;
}

/** One member as seen by a topic. */
export interface OwnerReport {
  readonly id: string;
  readonly apiAddress: string;
  /** Status word of the API. */
  readonly status: string;
  /** Owner by the table of members, well or not. */
  readonly home: boolean;
  /** Owner that acts now. */
  readonly acting: boolean;
  /** Absent: it did not answer in time. */
  readonly duties?: OwnerDuties;
}

/** Attached topic handlers; offered by the alert core to handler replication. */
export interface HandlerTable {
  /**
   * The inner error text (`unsupported action kind "x"`, `failed to decode options …`), or undefined when good. `force`: the
   * configuration may still lack what the handler names.
   */
  check(spec: HandlerSpec, force?: boolean): string | undefined;
  /** Attaches, or replaces the one with the same topic and ID (the old one drains and closes). */
  set(spec: HandlerSpec): void;
  remove(topic: string, id: string): void;
}

/** The result of an edit of a handler; `error` is the reason without the route's prefix. */
export type HandlerEdit =
  | { readonly kind: "done" }
  | { readonly kind: "refused"; readonly error: string };

/** Topic handler definitions, replicated to all members; implemented by cluster/replicate for the API. */
export interface HandlerDefinitions {
  /** Sorted by ID. */
  list(topic: string): readonly HandlerSpec[];
  topics(): readonly string[];
  get(topic: string, id: string): HandlerSpec | undefined;
  /** The reason why such a handler would be refused, without asking the topic's owners; undefined when there is none. */
  check(spec: HandlerSpec, force: boolean): string | undefined;
  /** `force` skips the owners' liveness gate. Resolves when all live owners have it on disk. */
  create(spec: HandlerSpec, force: boolean): Promise<HandlerEdit>;
  /** Replaces `id`; `spec.id` may differ (rename). */
  replace(topic: string, id: string, spec: HandlerSpec, force: boolean): Promise<HandlerEdit>;
  delete(topic: string, id: string, force: boolean): Promise<HandlerEdit>;
}

/** Does a handler's receiver accept notifications? */
export interface HandlerHealth {
  readonly topic: string;
  /** In a topic of an alert node's own: the one that its script names. */
  readonly shownIn?: string;
  readonly id: string;
  readonly health: HandlerCondition;
  /** Events that wait for their turn or for the end of a pause. */
  readonly waiting: number;
  /** See `AttachedHandler.reason`. */
  readonly reason: string;
}

/** A handler whose receiver refuses or does not answer, or whose events wait for long. */
export interface HandlerTrouble {
  readonly topic: string;
  readonly id: string;
  /** See `AttachedHandler.reason`. */
  readonly reason: string;
  /** The age of the oldest event that has not been sent, ms. */
  readonly waitedMs: number;
}

/** The state of one member's notification log. */
export interface DeliveryAudit {
  readonly records: number;
  /** Notifications that were due although nothing was about to send them. They are sent now. */
  readonly overdue: number;
  /** Notifications that wait for a silence, an inhibition, or a receiver that rejects them. */
  readonly deferred: number;
  /** Notifications that wait for an unreachable receiver. */
  readonly retrying: number;
}

/** The ends of events and the work of handlers, as this member saw them; offered by the alert core to the API. */
export interface DeliveryReports {
  /** Sweeps the notification log now. */
  audit(): Promise<DeliveryAudit>;
  /** The last evaluations of an event ID, oldest first; empty when nothing is remembered. */
  trace(topic: string, id: string): readonly TraceEvaluation[];
  /** The same in short, with what is planned; `undefined` when nothing is remembered. */
  story(topic: string, id: string): AlertStory | undefined;
  /** All attached handlers, inline ones too, or those of one topic. */
  handlerReports(topic?: string): readonly HandlerReport[];
  /** The reasons why events of a handler wait, with the number of events for each. */
  waits(topic: string, id: string): readonly Wait[];
  /** All attached handlers, inline ones too. */
  handlerHealth(): readonly HandlerHealth[];
  /** The number of receivers to which the handlers of a topic send. */
  receivers(topic: string): number;
  /** Handlers in trouble, and those with an event that has waited for longer than `waitedMs`. */
  handlerTroubles(waitedMs: number): Iterable<HandlerTrouble>;
  /**
   * Configuration sections that are off although a handler needs them: nobody is notified until they are on. `task`: as in the
   * names of its own topics.
   */
  switchedOff(of: { readonly task: string } | { readonly spec: HandlerSpec }): readonly string[];
  /**
   * Flaws of a handler that can never work, though it is defined: mistakes in its templates and in those of the configuration.
   */
  flaws(spec: HandlerSpec): readonly string[];
  /**
   * Sends a test message through a handler: why the receiver did not take it, empty when it did; `undefined` when there is no
   * such handler. Bounded in time.
   */
  test(topic: string, id: string): Promise<string | undefined>;
}

/** Where silences, or marks, live across restarts. Writes are durable when the promise resolves. */
export interface RecordStore<Change> {
  load(): Iterable<Change>;
  put(change: Change): Promise<void>;
  remove(ids: readonly string[]): Promise<void>;
}

/** The result of an edit. `invalid`: the request has a mistake; `full`: too many silences; `unknown`: no such silence. */
export type SilenceEdit =
  | { readonly kind: "done"; readonly silence: Silence }
  | {
      readonly kind: "refused";
      readonly reason: "invalid" | "full" | "unknown";
      readonly error: string;
    };

/** Silences for the API; edits resolve when they are on disk and reject with `StorageError`. */
export interface SilenceDefinitions {
  /** In the order in which they were made, expired ones too. */
  list(): readonly Silence[];
  get(id: string): Silence | undefined;
  create(draft: SilenceDraft): Promise<SilenceEdit>;
  /** Ends it now; done already when it has expired. */
  expire(id: string): Promise<SilenceEdit>;
}

/** An event that a handler is owed. */
export interface DeferredEvent {
  readonly event: AlertEvent;
  readonly handler: string;
  /** The last level that the handler sent; `undefined`: in doubt. */
  readonly told: Level | undefined;
  /** Wall-clock time, ms. */
  readonly since: number;
  /** Its row, where all events are kept for the handler, not the newest of an ID alone. */
  readonly row?: string;
  /** For a handler with `after` or `repeat`: the wall-clock time of its last notification, ms, and the event that it sent. */
  readonly toldAt?: number | undefined;
  readonly last?: EventPosition | undefined;
  /** For a person on call: by how much those before were notified late, ms. */
  readonly lateMs?: number;
}

/** Where owed events live across restarts. */
export interface DeferredStore {
  load(): Iterable<DeferredEvent>;
  /** Puts rows, and removes those without a value; on disk when the promise resolves. */
  write(
    rows: readonly { readonly key: string; readonly owed: DeferredEvent | undefined }[],
  ): Promise<void>;
}

/**
 * The interfaces between the alert service and the rest of the program.
 *
 * An alert node publishes an event to `Ownership`, which passes it to the topic's owners. On each
 * owner, `EventSink.accept` stores the state and names the handlers that have to send it.
 * `Ownership` then lets one owner call `EventSink.send`, and reports the outcome to all of them. A
 * stand-alone server is a cluster of one and takes the same path.
 */

import type { Time } from "#lib/time.ts";
import type { PropertyCall } from "#tick/environment.ts";
import type { AlertEvent, EventState } from "./event.ts";
import type { HandlerSpec } from "./handler.ts";
import type { HandlerCondition, HandlerReport } from "./handler-report.ts";
import type { AlertTimeline } from "./history/timeline.ts";
import type { Level } from "./level.ts";
import type { PartKind } from "./optional-parts.ts";
import type { Recipient } from "./recipient.ts";
import type { Matchable, Silence, SilenceDraft } from "./silences/silence.ts";
import type { StateSummary } from "./topic-store.ts";
import type { TraceEvaluation } from "./trace.ts";
import type { Wait } from "./waits.ts";

/** Decides which member sends each notification. Implemented in `ownership/`. */
export interface Ownership {
  /**
   * Publishes an event raised on this member, without waiting. `local` events, such as those of
   * replays, never leave this member.
   */
  publish(event: AlertEvent, scope: "cluster" | "local"): void;
  /**
   * Returns a copy of an already sent event with a new ordering time, so that it can be raised
   * again.
   */
  repeated(event: AlertEvent): AlertEvent;
  /**
   * Registers an inline topic. `handlers` is a fingerprint of its handlers, and members with equal
   * fingerprints deduplicate their notifications.
   */
  openInline(topic: string, handlers: string): void;
  closeInline(topic: string): void;
  /** A task with an alert node has stopped on this member. */
  taskStopped?(task: string): void;
  /** This member no longer reads a partition. Its points may be read again, here or elsewhere. */
  partitionLost?(part: number): void;
  /** An alert node has a new inline topic. Its new events wait for those pending in the old one. */
  renumberInline?(from: string, to: string): void;
  /** The number of events of a topic for which this member may still have to send notifications. */
  pending(topic: string): number;
  /** True if this member currently owns the topic. */
  isOwner(topic: string): boolean;
  /**
   * True if this member is a regular owner of the topic, or no regular owner is available. A
   * stand-in does not know of earlier notifications.
   */
  isHomeOwner(topic: string): boolean;
  /** True if this member is not in a cluster with others. */
  isAlone(): boolean;
  /** True if another live member also owns the topic, and so has the same data. */
  isShared(topic: string): boolean;
  /** True if this member is the first in line to send for the topic. */
  isFirstOwner(topic: string): boolean;
  /** False while this member is still syncing the topic's notification log from other members. */
  isReady(topic: string): boolean;
  /** Changes whenever the owners of a topic may have changed. */
  readonly epoch: number;
  /** True if this process was paused or starved since this monotonic time. */
  hasStalledSince(monoMs: number): boolean;
  /** True if a member that may still be running does not respond. */
  mayBePartitioned(): boolean;
  /** True if all live members run a release that has the notification log. */
  peersKeepLog(): boolean;
  /**
   * Reports the result of the send with this ticket. After a failure, the next owner tries
   * immediately.
   */
  sendFinished(ticket: number, result: SendResult): void;
  /** The receiver has throttled the request, so the event has to wait and is written to disk. */
  sendThrottled?(ticket: number): void;
  /**
   * Resolves when every event published so far is on disk here or at another live owner. Rejects if
   * the disk fails for an event that no other member has. `/write` waits for this, so that the
   * alert of an acknowledged point survives a crash.
   */
  settled(): Promise<void>;
  /** Forgets a deleted topic, except for events stamped after `before`. */
  forgetTopic(topic: string, before?: number): void;
  /** Forgets the completions of an alert that was purged. */
  forgetAlert?(topic: string, id: string): void;
  /** Makes one handler send a queued event, unless it has sent that or a newer one. */
  sendDeferred(event: AlertEvent, handlerId: string): void;
  /**
   * Requests another notification from one handler. Its key is later than `since` and than the
   * handler's last completion. All owners that request the same notification derive the same key,
   * so it is sent only once.
   */
  resend(event: AlertEvent, handlerId: string, since: Time): void;
  /** The newest completion of an alert ID at a handler, on any member. */
  lastSent(event: Pick<AlertEvent, "topic" | "id">, handlerId: string): Completion | undefined;
  /** True if an event of this alert is queued for the handler, or being sent. */
  isSending(event: Pick<AlertEvent, "topic" | "id">, handlerId: string): boolean;
  /** True if an event of the topic is pending here and shared with other members. */
  hasSharedEvents?(topic: string): boolean;
  /**
   * The alert's newest event, if this member has raised it and its topic may not show it yet. A
   * member that is not an owner stores the state only when the owners have finished the event.
   */
  unaccepted?(topic: string, id: string): AlertEvent | undefined;
  /** True if this exact event is still pending on this member. */
  holds(event: Pick<AlertEvent, "topic" | "id" | "time" | "level">): boolean;
}

/** Identifies one event of an alert. */
export interface EventPosition {
  readonly time: Time;
  readonly level: Level;
}

/** A notification that a receiver has accepted. */
export interface Sent {
  /**
   * The timestamp in the notification's deduplication key, which orders an alert's notifications.
   */
  readonly key: Time;
  /** The time and level of its event. */
  readonly time: Time;
  readonly level: Level;
  /** The worst level that was sent since the alert began. */
  readonly worst: Level;
  /** When the request began, by the wall clock. */
  readonly atMs: number;
  /** The handler's `receiverKey`; empty if unknown. For a route's group, see `turn-events.ts`. */
  readonly receiver: string;
  /** For a grouped notification: the level of the whole group. */
  readonly groupLevel?: Level;
  /** The key of the notification before it, if another member sent that one. */
  readonly follows?: Time;
  /** Names the incident's message in a chat, in a form that only the sender understands. */
  readonly messageId?: string;
}

/** The part of a notification log record that members exchange. */
export interface LogEntry {
  /** The newest event that is finished: sent, left out, or rejected by `match`. */
  readonly decided: EventPosition;
  readonly sent: Sent | undefined;
}

/**
 * Records that a handler has finished all events up to this position. If `entry` is absent, the
 * handler has sent this event.
 */
export interface Completion extends EventPosition {
  readonly entry?: LogEntry | undefined;
}

/** How a send ended on this member. */
export type SendResult =
  /**
   * The notification was sent, or is no longer due. `newest` is a later event that it also covers.
   */
  | { readonly kind: "done"; readonly newest?: EventPosition; readonly entry?: LogEntry }
  /** `deferred` means that no owner may send the notification now. */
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
 * - `duplicate`: the first owner has dropped it, because another member has raised the same change.
 */
export type SendEnd =
  | "done"
  | "superseded"
  | "failed"
  | "refused"
  | "deferred"
  | "handed over"
  | "duplicate";

/**
 * How a topic determines the latest event of an alert.
 *
 * - `raised`: the last to arrive, because only this member raises events in the topic.
 * - `data time`: the newest timestamp, because events also come from other members or from disk.
 * - `own`: the topic is inline, and each member keeps the state that it raised itself.
 *
 * Timestamps alone are not enough. A batch task with overlapping periods stamps a recovery with the
 * end of its range, and the next alert with the time of an earlier point.
 */
export type EventOrder = "raised" | "data time" | "own";

/** A receiver's rate limit. All zeros mean that there is none. */
export interface ReceiverRate {
  /** The remaining pause that the receiver has requested, in ms. */
  readonly pausedMs: number;
  /** The minimum time between requests, in ms, or 0 if unknown. */
  readonly gapMs: number;
  /**
   * Set if the event waits for its notification group instead: the time until the group is due, in
   * ms.
   */
  readonly dueMs?: number;
}

/**
 * The alert service, as seen by `Ownership`. Its methods are synchronous, never throw, and never
 * call back into `Ownership`.
 */
export interface EventSink {
  /**
   * Accepts the first copy of an event on this owner, and updates the topic's state. Internal
   * handlers run immediately. Returns the IDs of the external handlers that have to send the event,
   * in a stable order.
   *
   * `isShared` means that other live members get the event too, so its state can be written later.
   * `only` limits the external handlers to those that had not finished before a restart.
   */
  accept(
    event: AlertEvent,
    order: EventOrder,
    isShared: boolean,
    only?: readonly string[],
  ): readonly string[];
  /** Updates the state and count of a shared inline topic with an event raised on this member. */
  record(event: AlertEvent): void;
  /**
   * Reports a duplicate level change that another member saw at a different time. It is not sent,
   * but all members use the earliest time as the alert's start.
   */
  overruled(topic: string, id: string, seen: EventPosition): void;
  /** Returns the alert's level before this event. */
  levelBefore(event: AlertEvent): Level;
  /**
   * Reports at startup that the previous process had accepted this event. `levelBefore` is the
   * level at that time, which the topic's state no longer shows.
   */
  acceptedEarlier(event: AlertEvent, levelBefore: Level): void;
  /** Returns the handler's log entry if this deferred event replaces the alert's earlier ones. */
  entryIfReplacing?(event: AlertEvent, handlerId: string): LogEntry | undefined;
  /** Reports that other owners had this event first, and may have sent it. */
  takenOver(event: AlertEvent): void;
  /**
   * Sends the notification from this member, and calls `Ownership.sendFinished` exactly once.
   * `mayBeSent` is true if another owner may have made a request whose outcome is unknown.
   */
  send(ticket: number, event: AlertEvent, handlerId: string, mayBeSent: boolean): void;
  /**
   * Cancels a send that another owner has taken over or finished. No `sendFinished` is expected.
   */
  cancel(ticket: number): void;
  /** Returns why a send is waiting, or `undefined` if its request has started. */
  waitOf(ticket: number): ReceiverRate | undefined;
  /**
   * Passes on the rate limit that another owner has learned, so that it still applies after a
   * takeover.
   */
  adoptRate(topic: string, handlerId: string, pace: ReceiverRate): void;
  /**
   * Called on every owner when a handler's notification has ended. `by` is set if another member
   * sent it.
   */
  ended(event: AlertEvent, handlerId: string, end: SendEnd, by?: string): void;
  /** Reports a newer completion from another member. `isLive` is true if it has just happened. */
  learned(
    key: { readonly topic: string; readonly id: string; readonly handler: string },
    completion: Completion,
    isLive: boolean,
  ): void;
  /** The members that own topics may have changed, or one of them has restarted. */
  ownersChanged(): void;
  /** Called once startup has attached the handlers and resumed the pending events. */
  recovered(): void;
  /**
   * Called before this member leaves, to send waiting groups immediately. With `removed`, it
   * continues standalone, and the remaining members take over the refreshes.
   */
  leaving(why: "leaving" | "removed"): void;
}

/** Identifies when and where a topic was deleted. */
export interface TopicDeletion {
  /** Events with a hybrid clock timestamp up to this one predate the deletion. */
  readonly before: number;
  /**
   * The member that deleted the topic. Of the events already stored, only its own are certainly
   * newer than the deletion, because another member's clock may be ahead.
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

/**
 * Reads and deletes topics; implemented by the alert core, wrapped by the cluster when states live
 * elsewhere.
 */
export interface Topics {
  /**
   * Sorted by ID. `pattern` is a glob; an invalid one throws `Error("syntax error in pattern")`.
   */
  list(pattern: string, minLevel: Level): readonly TopicInfo[];
  get(topic: string): TopicInfo | undefined;
  events(topic: string, minLevel: Level): readonly EventState[] | undefined;
  event(topic: string, id: string): EventState | undefined;
  /**
   * True for the inline topic of a task that is not running here. Such a topic is hidden until the
   * task starts again.
   */
  isClosed?(topic: string): boolean;
  /** Reads the resolved alerts from disk in the background, so that `events` does not block. */
  preload?(topic: string): Promise<void> | undefined;
  delete(topic: string): Promise<void>;
}

/** The topic states, as the cluster compares and merges them. */
export interface TopicStates extends Topics {
  /** Stores another member's state if it is newer, and returns true in that case. */
  mergeState(topic: string, state: EventState): boolean;
  /** Like `events` for all levels, but with summaries of the alerts that are only on disk. */
  comparedStates?(topic: string): readonly (EventState | StateSummary)[];
  /** Merges another member's event count for a topic by keeping the larger one. */
  mergeCollected?(topic: string, collected: number): void;
  /**
   * Returns when this member learned of the alert's recovery, in monotonic ms. Returns `undefined`
   * if the alert is firing or unknown.
   */
  recoveredSince?(topic: string, id: string): number | undefined;
}

/** What the other members know about topics. */
export interface OtherTopics {
  /** Returns a time, in monotonic ms, such that all members know of our recoveries before it. */
  knownUntil(): number;
}

/** Cluster-wide topic reads. Each has a timeout, and falls back to the local state. */
export interface TopicReads {
  /** True if this member reads the topic from its own copy. */
  isLocal?(topic: string): boolean;
  list(pattern: string, minLevel: Level): Promise<readonly TopicInfo[]>;
  get(topic: string): Promise<TopicInfo | undefined>;
  events(topic: string, minLevel: Level): Promise<readonly EventState[] | undefined>;
  event(topic: string, id: string): Promise<EventState | undefined>;
  /**
   * Fetches the timelines of a topic's alerts from an owner, by event ID. Returns `undefined` if
   * this member is an owner, or no owner responds.
   */
  timelines(
    topic: string,
    ids?: readonly string[],
  ): Promise<ReadonlyMap<string, AlertTimeline> | undefined>;
  /** Returns every member that may own the topic, in rank order. */
  owners(topic: string): Promise<readonly OwnerReport[]>;
  /**
   * Returns the health of all handlers. If members disagree about a handler, the worst result wins.
   */
  health(): Promise<readonly HandlerHealth[]>;
}

/** A member's workload for one topic. */
export interface OwnerDuties {
  /** The number of attached handlers. */
  readonly handlers: number;
  /** The number of pending events, including copies kept for the owners. */
  readonly pending: number;
  /** The number of sends in flight. */
  readonly sending: number;
}

/** A member's role for one topic. */
export interface OwnerReport {
  readonly id: string;
  readonly apiAddress: string;
  /** The member's status, as the API shows it. */
  readonly status: string;
  /** True if the member is a regular owner, even if it is down. */
  readonly home: boolean;
  /** True if the member currently acts as an owner. */
  readonly acting: boolean;
  /** Absent if the member did not respond in time. */
  readonly duties?: OwnerDuties;
}

/** The attached topic handlers, as handler replication sees them. */
export interface HandlerTable {
  /**
   * Validates a handler, and returns an error message or `undefined`. `force` allows references to
   * configuration that does not exist yet.
   */
  check(spec: HandlerSpec, force?: boolean): string | undefined;
  /** Attaches a handler. An existing handler with the same topic and ID is drained and closed. */
  set(spec: HandlerSpec): void;
  remove(topic: string, id: string): void;
}

/** The result of a handler edit. `error` is the message without the route's prefix. */
export type HandlerEdit =
  | { readonly kind: "done" }
  | { readonly kind: "refused"; readonly error: string; readonly code?: "owner-unreachable" };

/** The replicated topic handler definitions, as the API sees them. */
export interface HandlerDefinitions {
  /** Sorted by ID. */
  list(topic: string): readonly HandlerSpec[];
  topics(): readonly string[];
  get(topic: string, id: string): HandlerSpec | undefined;
  /** Validates a handler without contacting the topic's owners. Returns an error or `undefined`. */
  check(spec: HandlerSpec, force: boolean): string | undefined;
  /** Resolves when all live owners have stored the handler. `force` allows unreachable owners. */
  create(spec: HandlerSpec, force: boolean): Promise<HandlerEdit>;
  /** Replaces `id`; `spec.id` may differ (rename). */
  replace(topic: string, id: string, spec: HandlerSpec, force: boolean): Promise<HandlerEdit>;
  delete(topic: string, id: string, force: boolean): Promise<HandlerEdit>;
}

/** Reports whether a handler's receiver accepts notifications. */
export interface HandlerHealth {
  readonly topic: string;
  /** For an inline topic: the script's named topic. */
  readonly shownIn?: string;
  readonly id: string;
  readonly health: HandlerCondition;
  /** The number of queued events. */
  readonly waiting: number;
  /** See `ActiveHandler.reason`. */
  readonly reason: string;
}

/** A handler whose receiver is failing, or whose events have been queued for too long. */
export interface HandlerIssue {
  readonly topic: string;
  readonly id: string;
  /** See `ActiveHandler.reason`. */
  readonly reason: string;
  /** The age of the oldest notification that is queued, or has failed and will be retried, in ms. */
  readonly waitedMs: number;
}

/** The state of one member's notification log. */
export interface DeliveryAudit {
  readonly records: number;
  /** Notifications that were due but not scheduled. The audit schedules them. */
  readonly overdue: number;
  /** Notifications that wait for a silence, an inhibition, or a receiver that rejects them. */
  readonly deferred: number;
  /** Notifications that wait for an unreachable receiver. */
  readonly retrying: number;
  /** Groups of routes that are open at a receiver and will get no recovery. Absent if none. */
  readonly stranded?: number;
}

/** This member's delivery outcomes and handler statistics, for the API. */
export interface DeliveryReports {
  /** Sweeps the notification log now. */
  audit(): Promise<DeliveryAudit>;
  /** Returns what each handler and route would do with the event. */
  recipients(event: AlertEvent): readonly Recipient[];
  /** The last evaluations of an event ID, oldest first; empty when nothing is remembered. */
  trace(topic: string, id: string): readonly TraceEvaluation[];
  /**
   * Returns a summary of the trace with the pending escalation steps, or `undefined` if there is no
   * trace.
   */
  timeline(topic: string, id: string): AlertTimeline | undefined;
  /**
   * Returns the reports of all attached handlers, including inline ones, or of one topic's
   * handlers.
   */
  handlerReports(topic?: string): readonly HandlerReport[];
  /** The reasons why events of a handler wait, with the number of events for each. */
  waits(topic: string, id: string): readonly Wait[];
  /** Returns the health of all attached handlers, including inline ones. */
  handlerHealth(): readonly HandlerHealth[];
  /** The number of receivers to which the handlers of a topic send. */
  receivers(topic: string): number;
  /**
   * Returns the handlers that are failing, or have an event that has waited longer than `waitedMs`.
   */
  handlerIssues(waitedMs: number): Iterable<HandlerIssue>;
  /** See `HandlerKinds.advisories`. */
  advisories(of: Pick<HandlerSpec, "kind" | "options"> | PropertyCall): readonly string[];
  /** The handlers that have recently left an invalid part out of a notification. */
  omissions(kind: PartKind): Iterable<Omit<HandlerIssue, "waitedMs">>;
  /** The handlers whose service is disabled or lacks a secret, even if they have not sent yet. */
  unconfiguredHandlers(): Promise<readonly Omit<HandlerIssue, "waitedMs">[]>;
  /**
   * Returns the disabled configuration sections that a task or handler needs. `task` is the prefix
   * of the task's inline topics.
   */
  disabledServices(
    of: { readonly task: string } | { readonly spec: HandlerSpec },
  ): readonly string[];
  /** Returns warnings about templates in the handler or the configuration that can never work. */
  staticErrors(spec: HandlerSpec): readonly string[];
  /**
   * Sends a test notification, with a timeout. Resolves to the error, an empty string on success,
   * or `undefined` if the handler does not exist.
   */
  test(topic: string, id: string): Promise<string | undefined>;
  /** Like `test`, for a definition that need not be attached to its topic. */
  testUnattached(spec: HandlerSpec): Promise<string>;
}

/** Persistent storage for silences or marks. Writes are durable when their promise resolves. */
export interface RecordStore<Change> {
  load(): Iterable<Change>;
  put(change: Change): Promise<void>;
  remove(ids: readonly string[]): Promise<void>;
}

/**
 * The result of an edit. `invalid` means a bad request, `full` too many silences, and `unknown`
 * that the silence does not exist.
 */
export type SilenceEdit =
  | { readonly kind: "done"; readonly silence: Silence }
  | {
      readonly kind: "refused";
      readonly reason: "invalid" | "full" | "unknown";
      readonly error: string;
    };

/** Silences for the API; edits resolve when they are on disk and reject with `StorageError`. */
export interface SilenceDefinitions {
  /** Returns all silences, including expired ones, in order of creation. */
  list(): readonly Silence[];
  get(id: string): Silence | undefined;
  /** Returns the IDs of up to `most` active silences that match, in order of creation. */
  matching(event: Matchable, most?: number): readonly string[];
  /** With `id`, the call can be repeated: it changes nothing if that silence has not expired. */
  create(draft: SilenceDraft, id?: string): Promise<SilenceEdit>;
  /**
   * Edits a silence. If it has expired, or the draft changes its matchers or postpones it after it
   * has started, a new silence is created and the old one expires.
   */
  replace(id: string, draft: SilenceDraft): Promise<SilenceEdit>;
  /** Ends the silence now. Succeeds if it has already expired. */
  expire(id: string): Promise<SilenceEdit>;
}

/** The stored form of a deferred notification. */
export interface DeferredEvent {
  readonly event: AlertEvent;
  readonly handler: string;
  /** The last level that the handler sent, or `undefined` if that is uncertain. */
  readonly lastSentLevel: Level | undefined;
  /** Wall-clock time, ms. */
  readonly since: number;
  /** The row key, for a handler with `keep: all`. */
  readonly row?: string;
  /**
   * For a handler with `after` or `repeat`: the wall-clock time of its last notification, ms, and
   * the event that it sent.
   */
  readonly lastSentAt?: number | undefined;
  readonly last?: EventPosition | undefined;
}

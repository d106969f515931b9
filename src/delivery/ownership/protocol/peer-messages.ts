/**
 * Notices of owners and producers about events, and the batch that carries them.
 *
 * `done`: a handler has sent the event, so no other owner sends it. `hold`: the sender works on this ID's events for this
 * handler, so the others wait longer. `pass`: the sender could not (or may not) send the event for these handlers, so the next in
 * rank tries at once; the notice carries the event for an owner that missed it. `settled`: goes to a producer that is no owner:
 * all is done, and it forgets its copy. Every notice may be applied twice and in any order.
 */

import type { AlertEvent } from "#alert/event.ts";
import type { LogEntry, ReceiverRate } from "#alert/ports.ts";
import type { MemberId } from "#cluster/ports.ts";
import type { Stamp } from "../stamp.ts";

/** One event ID of a topic towards one handler: the unit of order. */
export interface LaneId {
  readonly topic: string;
  readonly id: string;
  readonly handler: string;
}

/** The newest event that a handler has sent, per ID: an entry of the completion table. */
export interface CompletionEntry extends LaneId {
  readonly stamp: Stamp;
  readonly by: MemberId;
  /** Absent when the event was sent as it was raised. */
  readonly entry?: LogEntry | undefined;
}

export interface DoneNotice extends CompletionEntry {
  readonly kind: "done";
}

export interface HoldNotice extends LaneId {
  readonly kind: "hold";
  /** Nothing has gone to the receiver yet: other sends of the handler, or a pull, come first. */
  readonly queued?: true;
  /** The pace that the receiver has asked for; left out by members of an earlier release. */
  readonly pace?: ReceiverRate;
}

export interface PassNotice {
  readonly kind: "pass";
  readonly event: AlertEvent;
  /** Handlers given up; `null` means whichever the receiver finds. */
  readonly handlers: readonly string[] | null;
  /** Members that tried and failed, or cannot at all. */
  readonly failed: readonly MemberId[];
  /** Members of `failed` that cannot notify at all; absent = all of them. */
  readonly never?: readonly MemberId[];
}

export interface SettledNotice {
  readonly kind: "settled";
  readonly topic: string;
  readonly id: string;
  readonly stamp: Stamp;
  /** Handlers that have sent the event. */
  readonly done: readonly string[];
  /** No handler sends the event: another producer is believed. */
  readonly dropped?: true;
}

export type Notice = DoneNotice | HoldNotice | PassNotice | SettledNotice;

/** Notices are applied before events. */
export interface Batch {
  readonly notices: readonly Notice[];
  readonly events: readonly AlertEvent[];
  /**
   * For each event what the sender itself raised of that ID before, `first` when nothing; `undefined` when it only passes
   * the event on. Absent: nothing is known of that.
   */
  readonly before?: readonly Before[];
}

export type Before = Stamp | "first" | undefined;

/** Do both carry the very same things? One by one, not by content: what goes to several members is shared by its makers. */
export function isSameBatch(a: Batch, b: Batch): boolean {
  return (
    areSame(a.notices, b.notices) &&
    areSame(a.events, b.events) &&
    areSame(a.before ?? [], b.before ?? [])
  );
}

function areSame(a: readonly unknown[], b: readonly unknown[]): boolean {
  return a.length === b.length && a.every((one, i) => one === b[i]);
}

/** Asks for completions changed after `since`, newest first. */
export interface PullRequest {
  /** Boot of the answering member that `since` belongs to; another boot means "everything". */
  readonly boot: string;
  readonly since: number;
  /** Continue below this sequence number; 0 = from the newest. */
  readonly before: number;
  /** Digest of the asker's table: equal tables are answered with no entries. */
  readonly digest: string;
}

export interface PullAnswer {
  readonly boot: string;
  /** Sequence number up to which the asker now knows all, once the last page has come. */
  readonly upTo: number;
  readonly entries: readonly CompletionEntry[];
  /** Go on with this as `before`; 0 = that was all. */
  readonly next: number;
  /** Lanes for which the answering member is sending right now. */
  readonly holds: readonly LaneId[];
}

export function handlerKey({ topic, handler }: Omit<LaneId, "id">): string {
  return JSON.stringify([topic, handler]);
}

export function laneKey(lane: LaneId): string {
  return JSON.stringify([lane.topic, lane.id, lane.handler]);
}

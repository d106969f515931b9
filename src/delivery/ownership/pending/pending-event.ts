/**
 * Pending events and their send queues.
 *
 * An event is *pending* until it is settled. An *owner* has one pending send for each of its
 * handlers. A *watcher* is a producer that only keeps a copy for the owners. A *send queue* orders
 * the pending sends of one topic, alert and handler, and only its first send can start.
 */

import type { AlertEvent } from "#alert/event.ts";
import type { MemberId } from "#cluster/ports.ts";
import type { HeapTimer } from "#lib/timer-heap.ts";
import type { Said } from "../dedup/producer-arbiter.ts";
import { type LaneId, laneKey } from "../protocol/peer-messages.ts";
import { compareStamps, type Stamp, stampOf } from "../stamp.ts";
import { Copies } from "./replica-set.ts";

export interface Held {
  readonly key: string;
  readonly event: AlertEvent;
  readonly stamp: Stamp;
  /**
   * True if only this member may send the event, because its topic is local or there was no other
   * member.
   */
  readonly solo: boolean;
  /** True for a local topic, which has no completions or peer messages. */
  readonly local: boolean;
  /** True for an inline topic, which is shared by the members that run its task. */
  readonly inline: boolean;
  /** True if this member raised the event, and must make sure that it reaches the owners. */
  producer: boolean;
  role: "owner" | "watcher";
  /** True if no owner acknowledged the event in time, so this producer sends it. */
  excused: boolean;
  /** When this member received the event, in core time. */
  receivedAt: number;
  /** No send starts before this core time. */
  notBefore: number;
  /** The members that sent us the event and expect a `settled` message. See `addSource`. */
  sources: readonly MemberId[];
  readonly copies: Copies;
  /** One send for each unfinished handler. Only the send queues modify this. */
  works: readonly Work[];
  /** The handlers that have sent the event. */
  done: readonly string[];
  /** The handlers for which the event was deferred. */
  owed: readonly string[];
  /** For an event loaded from disk: the handlers that had not finished. `undefined` means all. */
  only: readonly string[] | undefined;
  /** This producer's previous event for the alert, or `first` if there was none. */
  before: Stamp | "first" | undefined;
  /** The first acting owner at the time when this member accepted the event. */
  firstOwner: MemberId | undefined;
  /** Set while the event is delayed because its producers disagree. */
  kept: Said | undefined;
  settled: boolean;
  /** The key of the event's row on disk, or an empty string if it has none. */
  row: string;
  /** True if the row may have reached the disk. */
  isStored: boolean;
  /**
   * The event's generation in `settled()`. It is 0 once the event is safe, or if nobody waits for
   * it.
   */
  unsafe: number;
  /** The ownership epoch at the time when the event was forwarded. */
  epoch: number;
}

export interface Work {
  readonly held: Held;
  readonly lane: Lane;
  readonly handler: string;
  state: "waiting" | "sending" | "passed";
  /**
   * The members that could not send the event for this handler. The set is replaced, never mutated.
   */
  failed: ReadonlySet<MemberId>;
  /**
   * The owners that cannot send it at all, because they were rejected, lack the handler, or are
   * leaving.
   */
  never: ReadonlySet<MemberId>;
  /**
   * True if an owner has tried to send the event. Otherwise `failed` only means that it is
   * deferred.
   */
  isAttempted: boolean;
  passedAt: number;
  ticket: number;
  /** In a long queue: when the next `hold` for this send is due, in core time. */
  holdAt: number;
}

export interface Lane extends LaneId {
  readonly key: string;
  readonly works: Work[];
  /** The other owner that has announced a `hold` for this queue. */
  holder: MemberId | undefined;
  /** The time of another owner's last activity, in core time. */
  renewedAt: number;
  /** When a send of this member last ended; core time. */
  endedAt: number;
  /** The time of the first `hold` since the last progress. */
  heldSince: number | undefined;
  /** True if the holder's request has not started yet, so that it may take a long time. */
  holderQueued: boolean;
  timer: HeapTimer | undefined;
  /** The end of the pause that the receiver has requested from the holder, in core time. */
  pausedUntil: number;
}

/** The properties of a pending event that depend on its topic and producer. */
export type HoldHow = Pick<Held, "solo" | "local" | "inline" | "producer">;

/** Shared empty values, which avoid allocations for most events. */
const NO_SOURCES: readonly MemberId[] = [];
const NO_WORKS: readonly Work[] = [];
const NONE_TOLD: readonly string[] = [];
export const NOBODY: ReadonlySet<MemberId> = new Set();

/** Initializes every field, so that all pending events have the same object shape. */
export function newHeld(options: HoldHow & Pick<Held, "key" | "event" | "receivedAt">): Held {
  const { key, event, solo, local, inline, producer, receivedAt } = options;
  return {
    key,
    event,
    stamp: stampOf(event),
    solo,
    local,
    inline,
    producer,
    role: "watcher",
    excused: false,
    receivedAt,
    notBefore: Number.NEGATIVE_INFINITY,
    sources: NO_SOURCES,
    copies: new Copies(),
    works: NO_WORKS,
    done: NONE_TOLD,
    owed: NONE_TOLD,
    only: undefined,
    before: undefined,
    firstOwner: undefined,
    kept: undefined,
    settled: false,
    row: "",
    isStored: false,
    unsafe: 0,
    epoch: 0,
  };
}

export function addSource(held: Held, member: MemberId): void {
  if (!held.sources.includes(member)) held.sources = [...held.sources, member];
}

export function removeSource(held: Held, member: MemberId): void {
  if (held.sources.includes(member)) held.sources = held.sources.filter((one) => one !== member);
}

/** Notes handlers that have sent the event. */
export function addTold(held: Held, ...handlers: readonly string[]): void {
  if (handlers.length > 0) held.done = held.done.concat(handlers);
}

/** All send queues by key. Empty queues are removed. */
export class Lanes {
  readonly #lanes = new Map<string, Lane>();

  get size(): number {
    return this.#lanes.size;
  }

  all(): IterableIterator<Lane> {
    return this.#lanes.values();
  }

  get(id: LaneId): Lane | undefined {
    return this.#lanes.get(laneKey(id));
  }

  /**
   * Inserts a send in stamp order, but never ahead of one in flight. Solo events are appended,
   * because their timestamps may run backwards.
   */
  add(held: Held, handler: string): Work {
    const lane = this.open({ topic: held.event.topic, id: held.event.id, handler });
    const work: Work = {
      held,
      lane,
      handler,
      state: "waiting",
      failed: NOBODY,
      never: NOBODY,
      isAttempted: false,
      passedAt: 0,
      ticket: 0,
      holdAt: 0,
    };
    let at = lane.works.length;
    while (!held.solo && at > 0 && mustFollow(lane.works[at - 1], held)) at--;
    if (at === lane.works.length) lane.works.push(work);
    else lane.works.splice(at, 0, work);
    held.works = held.works.concat(work);
    return work;
  }

  remove(work: Work): void {
    const { lane, held } = work;
    const at = lane.works.indexOf(work);
    // The queue may have thousands of entries, and `shift` is much faster than `splice`.
    if (at === 0) lane.works.shift();
    else if (at > 0) lane.works.splice(at, 1);
    const left = held.works.filter((one) => one !== work);
    held.works = left.length === 0 ? NO_WORKS : left;
  }

  /** Removes an empty queue and its timer, unless another owner still holds it. */
  prune(lane: Lane): void {
    if (lane.works.length > 0) return;
    if (lane.timer !== undefined) lane.timer.live = false;
    lane.timer = undefined;
    if (this.#lanes.get(lane.key) === lane) this.#lanes.delete(lane.key);
  }

  /** Returns the queue, creating it if necessary. */
  open(id: LaneId): Lane {
    const key = laneKey(id);
    let lane = this.#lanes.get(key);
    if (lane === undefined) {
      lane = {
        topic: id.topic,
        id: id.id,
        handler: id.handler,
        key,
        works: [],
        holder: undefined,
        renewedAt: Number.NEGATIVE_INFINITY,
        endedAt: Number.NEGATIVE_INFINITY,
        heldSince: undefined,
        holderQueued: false,
        timer: undefined,
        pausedUntil: Number.NEGATIVE_INFINITY,
      };
      this.#lanes.set(key, lane);
    }
    return lane;
  }
}

function mustFollow(before: Work | undefined, held: Held): boolean {
  if (before === undefined || before.state === "sending" || before.held.solo) return false;
  return compareStamps(before.held.stamp, held.stamp) > 0;
}

/**
 * Sends events to the acting owners, and peer messages to all members that may have a copy.
 *
 * Each peer has a queue that retries batches until they are acknowledged. The queue is dropped when
 * the peer is gone, and its events are sent again when it returns.
 */

import type { AlertEvent } from "#alert/event.ts";
import type { MemberId } from "#cluster/ports.ts";
import type { Host } from "../components.ts";
import type { Output } from "../outputs.ts";
import { type Held, removeSource } from "../pending/pending-event.ts";
import { compareStamps, stampOf } from "../stamp.ts";
import type { DoneNotice, Notice } from "./peer-messages.ts";
import { PeerQueue } from "./peer-queue.ts";

type OutboxHost = Host<"absences" | "completions" | "events" | "journal">;

export class Outbox {
  readonly #host: OutboxHost;
  readonly #peers = new Map<MemberId, PeerQueue>();
  /** When each member last disconnected, in core time. */
  readonly #lostAt = new Map<MemberId, number>();

  constructor(host: OutboxHost) {
    this.#host = host;
  }

  /** The total number of queued events and messages. */
  get size(): number {
    let waiting = 0;
    for (const queue of this.#peers.values()) waiting += queue.size;
    return waiting;
  }

  /** True if nothing is queued or unacknowledged. */
  get isIdle(): boolean {
    for (const queue of this.#peers.values()) if (!queue.isIdle) return false;
    return true;
  }

  // Queueing.

  /** Sends an event to the acting owners that are not known to have a copy. */
  sendToOwners(held: Held): void {
    for (const member of this.#plan(held)) this.#queue(member, held);
  }

  /** Like `sendToOwners`, but only marks the recipients. `sendPlanned` sends the event later. */
  planForOwners(held: Held): void {
    this.#plan(held);
  }

  /** Sends the event to the marked owners that still need it. */
  sendPlanned(held: Held): void {
    for (const member of this.#host.rankings.of(held.event.topic).acting) {
      if (held.copies.get(member) === "queued") this.#queue(member, held);
    }
  }

  /**
   * Sends a message, unless the member is gone or unknown. A leaving member gets it, so that it
   * does not hand off finished events.
   */
  tell(member: MemberId, notice: Notice): void {
    const { absences, counts, rankings } = this.#host;
    if (rankings.isAway(member) && !absences.isFinishing(member)) return;
    if (!this.#peer(member).addNotice(notice)) counts.add("notices_dropped_full");
  }

  /** Sends a message to all members that may have the event as an owner. */
  tellOwners(held: Held, notice: Notice): void {
    const { rankings, self } = this.#host;
    const { home, acting } = rankings.of(held.event.topic);
    // Include former owners, because any member with a copy may be waiting to send it.
    const former = notice.kind === "hold" ? held.copies.members() : held.copies.receivers();
    const told = new Set([...acting, ...home, ...former]);
    // Also inform the next first owner, so that completions survive the loss of the current owners.
    if (notice.kind === "done" && !this.#host.planted("forgets-heirs"))
      for (const member of rankings.successorsOf(held.event.topic, self)) told.add(member);
    told.delete(self);
    for (const member of told) this.tell(member, notice);
  }

  /**
   * Reports to the other owners that a handler has sent the event, or a newer one with this
   * `stamp`.
   */
  tellDone(held: Held, handler: string, stamp = held.stamp): void {
    this.tellOwners(held, this.#doneNotice(held.event, handler, stamp));
  }

  /**
   * Informs a member that keeps a copy that the event is settled, and which handlers have sent it.
   */
  tellSettled(member: MemberId, event: AlertEvent, done: readonly string[]): void {
    const { topic, id } = event;
    // Without its log entry, an event that was left out would count as sent.
    for (const handler of done) {
      const notice = this.#doneNotice(event, handler);
      if (notice.entry !== undefined) this.tell(member, notice);
    }
    this.tell(member, { kind: "settled", topic, id, stamp: stampOf(event), done });
  }

  /**
   * Sends completions to owners that were added by the last change and may not have synced yet.
   * Only the first owner does this.
   */
  tellStandIns(event: AlertEvent, done: readonly string[]): void {
    const { fullSyncMs, rankings, self } = this.#host;
    const { acting } = rankings.of(event.topic);
    if (acting[0] !== self || this.#host.now() - rankings.changedAt > 2 * fullSyncMs) return;
    for (const member of acting.slice(1)) {
      for (const handler of done) this.tell(member, this.#doneNotice(event, handler));
    }
  }

  // Transport.

  /** Returns the batches that can be sent now. `next` returns their sequence numbers. */
  takeBatches(next: () => number): Output[] {
    const now = this.#host.now();
    const batches: Output[] = [];
    for (const [to, queue] of this.#peers) {
      let number = next();
      for (let batch = queue.take(to, number, now); batch !== undefined; ) {
        batches.push({ kind: "batch", to, number, batch });
        number = next();
        batch = queue.take(to, number, now);
      }
      this.#armWake(queue);
    }
    return batches;
  }

  /** Stops delaying messages for batching. */
  release(): void {
    for (const queue of this.#peers.values()) queue.release();
  }

  delivered(to: MemberId, number: number): void {
    for (const held of this.#peers.get(to)?.delivered(number) ?? []) {
      if (held.settled) continue;
      held.copies.set(to, "acked");
      this.#host.journal.markSafe(held);
    }
  }

  /** `refused` means that the peer rejected the batch permanently. */
  undelivered(to: MemberId, number: number, why: "failed" | "refused"): void {
    const { counts, planted, rankings } = this.#host;
    const queue = this.#peers.get(to);
    const result = queue?.undelivered(number, this.#host.now(), why) ?? "unknown";
    if (queue === undefined || result === "unknown") return;
    counts.add(result === "dropped" ? "batch_refused" : "batch_repeated");
    if (rankings.isGone(to) || planted("forgets-batches")) this.#drop(to, queue);
    else this.#armWake(queue);
  }

  /** Retries immediately, because the member has reconnected. */
  hurry(member: MemberId): void {
    this.#peers.get(member)?.hurry();
  }

  /** Records a disconnect. The member may restart and lose what it has acknowledged. */
  disconnected(member: MemberId): void {
    this.#lostAt.set(member, this.#host.now());
    for (const held of this.#host.events.all()) {
      if (held.copies.get(member) !== "queued") held.copies.delete(member);
    }
  }

  /** Returns when any of these members last disconnected, in core time. */
  lostAt(members: readonly MemberId[]): number {
    let at = Number.NEGATIVE_INFINITY;
    for (const member of members) at = Math.max(at, this.#lostAt.get(member) ?? at);
    return at;
  }

  /** Drops the queue of a member that is gone, and forgets what it has acknowledged. */
  forget(member: MemberId): void {
    const queue = this.#peers.get(member);
    if (queue !== undefined) this.#drop(member, queue);
    for (const held of this.#host.events.all()) {
      held.copies.delete(member);
      removeSource(held, member);
    }
  }

  /** Drops the queues of all members except these. */
  retain(members: readonly MemberId[]): void {
    for (const table of [this.#peers, this.#lostAt]) {
      for (const id of table.keys()) if (!members.includes(id)) table.delete(id);
    }
  }

  #doneNotice(event: AlertEvent, handler: string, stamp = stampOf(event)): DoneNotice {
    const { completions, self } = this.#host;
    const { topic, id } = event;
    const last = completions.last(topic, id, handler);
    const hasEntry = last?.entry !== undefined && compareStamps(last.stamp, stamp) >= 0;
    return { kind: "done", topic, id, handler, ...(hasEntry ? last : { stamp, by: self }) };
  }

  #drop(member: MemberId, queue: PeerQueue): void {
    const lost = queue.clear();
    if (lost > 0) this.#host.counts.add("notices_dropped_gone", lost);
    for (const held of this.#host.events.all()) {
      if (held.copies.get(member) === "queued") held.copies.delete(member);
    }
  }

  #armWake(queue: PeerQueue): void {
    const at = queue.wakeAt(this.#host.now());
    if (at !== undefined) this.#host.timers.set(at, () => {});
  }

  /** Marks and returns the owners that need a copy. */
  #plan({ copies, event }: Held): readonly MemberId[] {
    const { rankings, self } = this.#host;
    const { acting } = rankings.of(event.topic);
    const without = acting.filter((member) => member !== self && !copies.has(member));
    for (const member of without) copies.set(member, "queued");
    return without;
  }

  #queue(member: MemberId, held: Held): void {
    const dropped = this.#peer(member).addEvent(held);
    if (dropped > 0) this.#host.counts.add("settled_dropped_full", dropped);
  }

  #peer(member: MemberId): PeerQueue {
    let queue = this.#peers.get(member);
    if (queue === undefined) {
      queue = new PeerQueue();
      this.#peers.set(member, queue);
    }
    return queue;
  }
}

/**
 * Sends the other members what they need: events go to the acting owners, notices to all that may hold a copy.
 *
 * One queue per member repeats batches until they are acknowledged. The queue of a member that is gone is dropped, because that
 * member has forgotten what it acknowledged, and gets all of it anew when it is back.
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
  /** When a connection was lost last; core time. */
  readonly #lostAt = new Map<MemberId, number>();

  constructor(host: OutboxHost) {
    this.#host = host;
  }

  /** Events and notices waiting for all other members together. */
  get size(): number {
    let waiting = 0;
    for (const queue of this.#peers.values()) waiting += queue.size;
    return waiting;
  }

  /** Is nothing waiting or unacknowledged? */
  get isIdle(): boolean {
    for (const queue of this.#peers.values()) if (!queue.isIdle) return false;
    return true;
  }

  // ── what is said ──────────────────────────────────────────────────────────────────────────────────────────────────

  /** Sends an event to the acting owners that have no copy yet, as far as is known. */
  sendToOwners(held: Held): void {
    for (const member of this.#plan(held)) this.#queue(member, held);
  }

  /** The same, but `sendPlanned` sends what is still planned by then. */
  planForOwners(held: Held): void {
    this.#plan(held);
  }

  /** To the acting owners that the event was planned for, and that nothing made needless since. */
  sendPlanned(held: Held): void {
    for (const member of this.#host.rankings.of(held.event.topic).acting) {
      if (held.copies.get(member) === "queued") this.#queue(member, held);
    }
  }

  /**
   * Sends a notice, but not to a member that is gone, or is none. A member that is leaving gets it, because it would pass on
   * what it does not know to be done.
   */
  tell(member: MemberId, notice: Notice): void {
    const { absences, counts, rankings } = this.#host;
    if (rankings.isAway(member) && !absences.isFinishing(member)) return;
    if (!this.#peer(member).addNotice(notice)) counts.add("notices_dropped_full");
  }

  /** Sends a notice to all members that may hold a copy as owner. */
  tellOwners(held: Held, notice: Notice): void {
    const { rankings, self } = this.#host;
    const { home, acting } = rankings.of(held.event.topic);
    // Every member with a copy may have come to wait with it, or still do, unnoticed: owners change, and pass it on.
    const former = notice.kind === "hold" ? held.copies.members() : held.copies.receivers();
    const told = new Set([...acting, ...home, ...former]);
    // Completions must not go with the owners that know them: who would come first then knows them, too.
    if (notice.kind === "done" && !this.#host.planted("forgets-heirs"))
      for (const member of rankings.successorsOf(held.event.topic, self)) told.add(member);
    told.delete(self);
    for (const member of told) this.tell(member, notice);
  }

  /** Reports to the other owners that a handler has sent the event, or a newer one with this `stamp`. */
  tellDone(held: Held, handler: string, stamp = held.stamp): void {
    this.tellOwners(held, this.#doneNotice(held.event, handler, stamp));
  }

  /** Informs a member that keeps a copy: these handlers have sent the event, and the copy may be forgotten. */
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
   * A member that became an owner by the last change gets the event as well, but does not know what was done before. The first
   * owner reports that, until syncs have surely reached everybody.
   */
  tellStandIns(event: AlertEvent, done: readonly string[]): void {
    const { fullSyncMs, rankings, self } = this.#host;
    const { acting } = rankings.of(event.topic);
    if (acting[0] !== self || this.#host.now() - rankings.changedAt > 2 * fullSyncMs) return;
    for (const member of acting.slice(1)) {
      for (const handler of done) this.tell(member, this.#doneNotice(event, handler));
    }
  }

  // ── how it travels ────────────────────────────────────────────────────────────────────────────────────────────────

  /** Batches that may go now; `next` gives each its number. */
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

  /** From now on no notice is kept back to travel with others. */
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

  /** `refused`: the peer understood the call and will never take this batch. */
  undelivered(to: MemberId, number: number, why: "failed" | "refused"): void {
    const { counts, planted, rankings } = this.#host;
    const queue = this.#peers.get(to);
    const result = queue?.undelivered(number, this.#host.now(), why) ?? "unknown";
    if (queue === undefined || result === "unknown") return;
    counts.add(result === "dropped" ? "batch_refused" : "batch_repeated");
    if (rankings.isGone(to) || planted("forgets-batches")) this.#drop(to, queue);
    else this.#armWake(queue);
  }

  /** The connection is there: what waited for a retry goes now. */
  hurry(member: MemberId): void {
    this.#peers.get(member)?.hurry();
  }

  /** The connection is gone: what the member acknowledged it may forget by a new start. */
  disconnected(member: MemberId): void {
    this.#lostAt.set(member, this.#host.now());
    for (const held of this.#host.events.all()) {
      if (held.copies.get(member) !== "queued") held.copies.delete(member);
    }
  }

  /** When the connection to one of these was lost last, core time. */
  lostAt(members: readonly MemberId[]): number {
    let at = Number.NEGATIVE_INFINITY;
    for (const member of members) at = Math.max(at, this.#lostAt.get(member) ?? at);
    return at;
  }

  /** A member is gone: what was queued for it would wait in vain, and it has forgotten what it acknowledged. */
  forget(member: MemberId): void {
    const queue = this.#peers.get(member);
    if (queue !== undefined) this.#drop(member, queue);
    for (const held of this.#host.events.all()) {
      held.copies.delete(member);
      removeSource(held, member);
    }
  }

  /** Only these are members from now on. */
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

  /** Marks those that are to get a copy, and returns them. */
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

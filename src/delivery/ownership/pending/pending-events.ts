/**
 * The table of this member's pending events.
 *
 * Every event leaves through `settle`, which deletes its row, remembers its key to detect
 * duplicates, and informs the members that keep a copy.
 */

import { type AlertEvent, eventKey } from "#alert/event.ts";
import type { Host } from "../components.ts";
import type { Reason } from "../counters.ts";
import { HELD_MAX } from "../limits.ts";
import { type Held, type HoldHow, newHeld } from "./pending-event.ts";

type HeldEventsHost = Host<
  "dispatch" | "journal" | "kept" | "outbox" | "persistence" | "recent" | "runners"
>;

export class HeldEvents {
  readonly #host: HeldEventsHost;
  readonly #held = new Map<string, Held>();

  constructor(host: HeldEventsHost) {
    this.#host = host;
  }

  get size(): number {
    return this.#held.size;
  }

  get(key: string): Held | undefined {
    return this.#held.get(key);
  }

  has(key: string): boolean {
    return this.#held.has(key);
  }

  /** Use `snapshot` instead if events may be settled during the iteration. */
  all(): IterableIterator<Held> {
    return this.#held.values();
  }

  snapshot(): Held[] {
    return [...this.#held.values()];
  }

  /** Returns the topic's events that are shared with other members. */
  sharedOf(topic: string): readonly Held[] {
    return this.snapshot().filter((held) => held.event.topic === topic && !held.solo);
  }

  /** Returns the number of the topic's pending events and sends in flight. */
  duties(topic: string): { readonly pending: number; readonly sending: number } {
    let pending = 0;
    let sending = 0;
    for (const { event, works } of this.#held.values()) {
      if (event.topic !== topic) continue;
      pending++;
      for (const { state } of works) if (state === "sending") sending++;
    }
    return { pending, sending };
  }

  /** Adds an event. If the table is full, the oldest event is dropped. */
  hold(key: string, event: AlertEvent, how: HoldHow): Held {
    const held = newHeld({ key, event, receivedAt: this.#host.now(), ...how });
    if (how.inline) held.notBefore = this.#host.runners.quietUntil(event.topic);
    if (this.#held.size >= HELD_MAX) this.#dropOldest();
    this.#held.set(key, held);
    return held;
  }

  /** Drops an event. Its sends in flight still finish. */
  drop(held: Held, reason: Reason): void {
    if (held.role === "watcher") this.settle(held, reason);
    else this.#host.dispatch.drop(held, reason);
  }

  /** Drops a disputed event and informs the other owners, so that no handler sends it. */
  dropKept(held: Held, reason: Reason): void {
    const { event, stamp } = held;
    const { topic, id } = event;
    const dropped = { kind: "settled", topic, id, stamp, done: [], dropped: true } as const;
    this.#host.outbox.tellOwners(held, dropped);
    this.#host.ports.overruled(topic, id, { time: event.time, level: event.level });
    this.settle(held, reason);
  }

  /** Drops the events of a deleted topic, except those stamped after `before`. */
  forgetTopic(topic: string, before?: number): void {
    this.#host.kept.forgetTopic(topic);
    this.#host.persistence.forgetTopic(topic);
    for (const held of this.snapshot()) {
      const { event } = held;
      if (event.topic !== topic) continue;
      if (before !== undefined && (event.raisedAt ?? 0) > before) continue;
      this.drop(held, "topic_forgotten");
    }
  }

  /** Pass `undefined` as the reason if it has already been counted. */
  settle(held: Held, reason: Reason | undefined): void {
    const { counts, journal, kept } = this.#host;
    if (reason !== undefined) counts.add(reason);
    const { owedTo } = held.event;
    // The owners keep a deferred event themselves, so a watcher need not.
    if (owedTo !== undefined && held.role === "watcher") {
      this.#host.ports.ended(held.event, owedTo, "handed over");
    }
    kept.letGo(held);
    held.settled = true;
    this.#held.delete(held.key);
    journal.markSafe(held);
    journal.removePending(held);
    if (!isHistory(held, reason)) held.copies.forgetQueued();
    if (held.solo) this.#rememberOwn(held);
    // A handed-off event is not marked as settled, because its new owner could still lose it.
    else if (reason !== "handed_over") this.#rememberShared(held, reason);
  }

  /**
   * Remembers the key, because a member that has just started the task may raise the same event.
   */
  #rememberOwn(held: Held): void {
    const { recent, runners } = this.#host;
    const isMine = held.local && runners.isOwn(held.event.topic);
    if (isMine && !this.#host.isAlone()) recent.remember(eventKey(held.event), held.done);
  }

  #rememberShared(held: Held, reason: Reason | undefined): void {
    const { outbox, rankings, recent } = this.#host;
    const { event } = held;
    if (reason === "settled_by_owner" && !held.inline) {
      this.#host.ports.settledByOwners(event);
    }
    if (reason === "lead_said_same" || reason === "lead_said_late") {
      recent.rememberDropped(held.key);
    } else recent.remember(held.key, held.done);
    const { home, acting } = rankings.of(event.topic);
    for (const member of held.sources) {
      // A leaving member no longer acts as an owner, and waits for `settled` like any producer.
      const isOwner = acting.includes(member) || home.includes(member);
      if (isOwner && !rankings.isGone(member)) continue;
      outbox.tellSettled(member, event, held.done);
    }
  }

  #dropOldest(): void {
    for (const held of this.#held.values()) {
      if (held.works.some((work) => work.state === "sending")) continue;
      this.drop(held, "held_full");
      return;
    }
  }
}

/**
 * True if the event was processed normally, so that the other owners need it for the alert's state.
 */
function isHistory({ done }: Held, reason: Reason | undefined): boolean {
  return done.length > 0 || reason === "no_handler" || reason === "settled_by_owner";
}

/**
 * Avoids forwarding an event that the first owner is about to forward too.
 *
 * Members that run the same task raise the same events. If each forwarded them to all others, an
 * event would cost n² messages. The other owners therefore wait briefly for the first owner's copy,
 * and forward their own only if it does not arrive. After such a miss, they stop waiting until the
 * first owner has proved reliable again. The event is pending as usual during the wait.
 */

import type { MemberId } from "#cluster/ports.ts";
import type { HeapTimer } from "#lib/timer-heap.ts";
import type { Host } from "../components.ts";
import { CACHED_MAX, FIRST_WORD_WAIT_MS, KEPT_BACK_MAX, WORDS_AFTER_MISS } from "../limits.ts";
import type { Held } from "../pending/pending-event.ts";

type FirstWordHost = Host<"kept" | "outbox">;

/** Tracks whether a topic's first owner reliably raises the same events as this member. */
interface Reliance {
  readonly member: MemberId;
  /** The number of consecutive events that it must still forward to be trusted. 0 means trusted. */
  wanted: number;
}

interface Waiting {
  readonly held: Held;
  readonly until: number;
}

export class FirstWord {
  readonly #host: FirstWordHost;
  readonly #reliances = new Map<string, Reliance>();
  /** By event key, oldest first. */
  readonly #waiting = new Map<string, Waiting>();
  #timer: HeapTimer | undefined;

  constructor(host: FirstWordHost) {
    this.#host = host;
  }

  /** Forwards a local event to the owners, either now or after waiting for the first owner. */
  raised(held: Held): void {
    const { counts, outbox } = this.#host;
    const { topic } = held.event;
    const first = this.#first(topic);
    if (first !== undefined && held.copies.get(first) === "said") {
      this.#kept(topic, first);
      counts.add("left_to_first_owner");
    } else if (first !== undefined && this.#isReliable(held, first)) {
      outbox.planForOwners(held);
      this.#waiting.set(held.key, { held, until: this.#host.now() + FIRST_WORD_WAIT_MS });
      this.#arm();
    } else outbox.sendToOwners(held);
  }

  /** Records that another member has raised an event that is pending here. */
  said(held: Held, from: MemberId): void {
    if (held.producer) this.#said(held, from);
  }

  /** Records that another member has raised an event that is already settled here. */
  saidSettled(key: string, from: MemberId): void {
    const waiting = this.#waiting.get(key);
    if (waiting !== undefined) this.#said(waiting.held, from);
  }

  /** Forwards all waiting events now. */
  release(): void {
    for (const { held } of this.#waiting.values()) this.#host.outbox.sendPlanned(held);
    this.#waiting.clear();
    this.#arm();
  }

  #said(held: Held, from: MemberId): void {
    const { topic } = held.event;
    if (from !== this.#first(topic)) return;
    this.#kept(topic, from);
    this.#host.counts.add("left_to_first_owner");
    held.copies.forgetQueued();
    if (this.#waiting.delete(held.key)) this.#arm();
  }

  /** Returns the first acting owner, if this member is one of the later owners. */
  #first(topic: string): MemberId | undefined {
    const { rankings, self } = this.#host;
    const { acting } = rankings.of(topic);
    return acting[0] === self || !acting.includes(self) ? undefined : acting[0];
  }

  #isReliable({ event }: Held, first: MemberId): boolean {
    if (this.#host.isLeaving() || this.#waiting.size >= KEPT_BACK_MAX) return false;
    const reliance = this.#reliances.get(event.topic);
    if (reliance?.member !== first || reliance.wanted > 0) return false;
    return !this.#host.kept.isDisputed(event);
  }

  /** Records that the first owner has raised the same event as this member. */
  #kept(topic: string, first: MemberId): void {
    const known = this.#reliances.get(topic);
    if (known?.member === first) {
      if (known.wanted > 0) known.wanted--;
      return;
    }
    if (this.#reliances.size >= CACHED_MAX) this.#reliances.clear();
    this.#reliances.set(topic, { member: first, wanted: 0 });
  }

  /** All waiting events share one timer, which is set again if it fires early. */
  #arm(): void {
    if (this.#waiting.size === 0) {
      if (this.#timer !== undefined) this.#timer.live = false;
    } else if (this.#timer?.live !== true) {
      const [oldest] = this.#waiting.values();
      const at = oldest?.until ?? this.#host.now();
      this.#timer = this.#host.timers.set(at, () => this.#sendOverdue());
    }
  }

  #sendOverdue(): void {
    const { counts, outbox } = this.#host;
    const now = this.#host.now();
    for (const [key, { held, until }] of this.#waiting) {
      if (until > now) break;
      this.#waiting.delete(key);
      const reliance = this.#reliances.get(held.event.topic);
      if (reliance !== undefined) reliance.wanted = WORDS_AFTER_MISS;
      counts.add("first_owner_missed");
      if (!this.#host.planted("trusts-first-word")) outbox.sendPlanned(held);
    }
    this.#arm();
  }
}

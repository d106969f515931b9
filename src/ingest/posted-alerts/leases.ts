/**
 * Keeps the leases of all firing posted alerts, and finds those that have expired.
 *
 * An alert that was never repeated ends at its `endsAt`. A repeated alert ends once its sender has
 * been posting for a whole lifetime without it. Until then it is held. A repeat only moves the end
 * of its lease, and the timer is set again when it fires.
 */

import type { EventState } from "#alert/event.ts";
import type { Cancel, Clock } from "#lib/clock.ts";
import { TimerHeap } from "#lib/timer-heap.ts";
import {
  POSTED_AGAIN_MS,
  POSTED_EXPIRED_AT_ONCE,
  POSTED_GAP_MAX_MS,
  POSTED_LIFETIME_MS,
  POSTED_REPEATS_PER_LIFETIME,
  POSTED_TIMER_STEP_MS,
} from "../limits.ts";
import type { PeerLease, PeerLeases } from "./calls/read-leases.ts";
import { Lease } from "./lease.ts";
import type { Sender, Senders } from "./senders.ts";

export interface LeasesDeps {
  readonly clock: Clock;
  readonly senders: Senders;
  readonly peers: Pick<PeerLeases, "provide" | "read">;
  /** True if the alert was resolved in another way, such as by a user. */
  isOver(id: string): boolean;
  /** Never rejects. */
  expired(leases: readonly Lease[]): Promise<void>;
}

export class Leases {
  readonly #deps: LeasesDeps;
  readonly #all = new Map<string, Lease>();
  /** The leases that have run out while their alerts keep firing. */
  readonly #held = new Set<Lease>();
  readonly #timers = new TimerHeap();
  readonly #due: Lease[] = [];
  #alarm: { readonly atMs: number; readonly cancel: Cancel } | undefined;
  #isExpiring = false;
  #isClosed = false;
  /** Changes whenever a held alert is confirmed again. */
  version = 0;

  constructor(deps: LeasesDeps) {
    this.#deps = deps;
    deps.peers.provide((ids) => ids.flatMap((id) => this.#report(id) ?? []));
  }

  get(id: string): Lease | undefined {
    return this.#all.get(id);
  }

  held(id: string): Lease | undefined {
    const lease = this.#held.size === 0 ? undefined : this.#all.get(id);
    return lease !== undefined && this.#held.has(lease) ? lease : undefined;
  }

  /** The number of held alerts of each sender that posts nothing. */
  silentSenders(): ReadonlyMap<string, number> {
    const monoMs = this.#deps.clock.monoMs();
    const counts = new Map<string, number>();
    for (const lease of this.#held) {
      const sender = lease.silentSender(monoMs);
      if (sender === undefined || this.#deps.isOver(lease.id)) continue;
      counts.set(sender.name, (counts.get(sender.name) ?? 0) + 1);
    }
    return counts;
  }

  /** Applies a post of a firing alert. */
  renew(id: string, sender: Sender, endsMs: number, nowMs: number): void {
    let lease = this.#all.get(id);
    sender.lifetimeMs = endsMs - nowMs;
    if (lease === undefined) {
      lease = new Lease(id, { sender, endsMs }, sender.lifetimeMs);
      this.#all.set(id, lease);
    } else {
      if (!lease.isAssumed) this.#deps.senders.mark(sender, "repeats");
      lease.renew(sender, endsMs, nowMs);
    }
    this.#confirmed(lease);
  }

  /** Applies a sender's recovery. Returns false if another sender still reports the alert. */
  release(lease: Lease, sender: Sender, nowMs: number): boolean {
    if (!lease.release(sender, nowMs)) {
      this.#schedule(lease, lease.endsMs);
      return false;
    }
    this.drop(lease);
    return true;
  }

  /** Creates the lease of an alert that was posted before the restart, or to another member. */
  assume({ id, name = "", expiry }: EventState): Lease {
    const { clock, senders } = this.#deps;
    const sender = senders.named(name);
    const { atMs = 0, lifetimeMs = POSTED_LIFETIME_MS } = expiry ?? {};
    const nowMs = clock.now().ms;
    const isRepeated = expiry === undefined || sender.traits?.repeats !== false;
    // Repeats are not stored, so the last one may have come just now.
    const endsMs = isRepeated ? nowMs + lifetimeMs : atMs;
    const lease = new Lease(id, { sender, endsMs }, lifetimeMs);
    Object.assign(lease, { isRepeated, isAssumed: true });
    if (sender.traits?.isRedundant === true) {
      lease.assumeClaims(senders.redundant(), nowMs + POSTED_AGAIN_MS);
    }
    this.#all.set(id, lease);
    this.#schedule(lease, endsMs);
    return lease;
  }

  drop(lease: Lease): void {
    this.#all.delete(lease.id);
    this.#held.delete(lease);
    this.#timers.cancel(lease.timer);
  }

  close(): void {
    this.#isClosed = true;
    this.#alarm?.cancel();
  }

  #report(id: string): PeerLease | undefined {
    const lease = this.#all.get(id);
    if (lease === undefined || lease.isAssumed) return undefined;
    const isSenderActive = !lease.sender.current.isSilent(this.#deps.clock.monoMs());
    return { id, endsMs: lease.endsMs, isRepeated: lease.isRepeated, isSenderActive };
  }

  #confirmed(lease: Lease): void {
    if (this.#held.delete(lease)) this.version++;
    this.#schedule(lease, lease.endsMs);
  }

  /** An earlier timer is kept, because firing too early is harmless. */
  #schedule(lease: Lease, atMs: number): void {
    if (lease.timer?.live === true && lease.timer.at <= atMs) return;
    this.#timers.cancel(lease.timer);
    lease.timer = this.#timers.setFor(lease, atMs, this.#collect);
    this.#setAlarm();
  }

  readonly #collect = (lease: Lease): void => void this.#due.push(lease);

  #setAlarm(): void {
    const nextMs = this.#timers.nextAt();
    if (nextMs === undefined || this.#isExpiring || this.#isClosed) return;
    const atMs = Math.ceil(nextMs / POSTED_TIMER_STEP_MS) * POSTED_TIMER_STEP_MS;
    if (this.#alarm !== undefined && this.#alarm.atMs <= atMs) return;
    const { clock } = this.#deps;
    this.#alarm?.cancel();
    // The delay is capped, because the wall clock may jump.
    const delayMs = Math.min(POSTED_GAP_MAX_MS, Math.max(0, atMs - clock.now().ms));
    this.#alarm = { atMs, cancel: clock.after(delayMs, () => void this.#expireSome()) };
  }

  async #expireSome(): Promise<void> {
    const { clock, peers, isOver, expired } = this.#deps;
    this.#alarm = undefined;
    this.#isExpiring = true;
    const nowMs = clock.now().ms;
    while (this.#due.length < POSTED_EXPIRED_AT_ONCE) {
      const timer = this.#timers.takeDue(nowMs);
      if (timer === undefined) break;
      timer.fire();
    }
    const lapsed: Lease[] = [];
    for (const lease of this.#due.splice(0)) {
      if (isOver(lease.id)) this.drop(lease);
      else if (lease.endsMs > nowMs) this.#schedule(lease, lease.endsMs);
      else lapsed.push(lease);
    }
    if (lapsed.length > 0) {
      const reports = await peers.read(lapsed.map(({ id }) => id));
      for (const lease of lapsed) lease.isSenderActiveElsewhere = false;
      for (const report of reports) this.#merge(report);
      if (!this.#isClosed) await expired(lapsed.filter((lease) => this.#expires(lease)));
    }
    this.#isExpiring = false;
    this.#setAlarm();
  }

  #merge({ id, endsMs, isRepeated, isSenderActive }: PeerLease): void {
    const lease = this.#all.get(id);
    if (lease === undefined) return;
    lease.isRepeated ||= isRepeated;
    lease.isSenderActiveElsewhere ||= isSenderActive;
    if (endsMs > lease.endsMs) lease.extend(endsMs);
  }

  /** Drops the lease and returns true if its alert is over. Otherwise sets its timer again. */
  #expires(lease: Lease): boolean {
    if (this.#all.get(lease.id) !== lease) return false;
    const nowMs = this.#deps.clock.now().ms;
    const { endsMs, graceMs, heldUntilMs, lifetimeMs } = lease;
    if (endsMs > nowMs) {
      this.#confirmed(lease);
      return false;
    }
    if (graceMs <= 0 || heldUntilMs <= nowMs) {
      this.drop(lease);
      return true;
    }
    this.#held.add(lease);
    const waitMs = Math.max(graceMs, lifetimeMs / POSTED_REPEATS_PER_LIFETIME);
    this.#schedule(lease, Math.min(heldUntilMs, nowMs + Math.min(waitMs, POSTED_GAP_MAX_MS)));
    return false;
  }
}

/** How long the senders of one firing alert vouch for it. Times are Unix ms. */

import type { HeapTimer } from "#lib/timer-heap.ts";
import { POSTED_HOLD_MAX_MS } from "../limits.ts";
import type { Sender } from "./senders.ts";

interface Claim {
  readonly sender: Sender;
  readonly endsMs: number;
}

export class Lease {
  readonly id: string;
  /** The sender that posted the alert last. */
  sender: Sender;
  endsMs: number;
  /** How far ahead `endsAt` was in the last post. */
  lifetimeMs: number;
  isRepeated = false;
  /** True if this member has the lease from the alert's state, and has seen no post of it. */
  isAssumed = false;
  /** True if, at the last check, the sender was posting other alerts to another member. */
  isSenderActiveElsewhere = false;
  timer: HeapTimer | undefined;
  /** The sender's `activeMs` when the alert was last confirmed. */
  #confirmedAt: number;
  /** The claims of other senders. */
  #others: readonly Claim[] = NO_CLAIMS;

  constructor(id: string, { sender, endsMs }: Claim, lifetimeMs: number) {
    this.id = id;
    this.sender = sender;
    this.endsMs = endsMs;
    this.lifetimeMs = lifetimeMs;
    this.#confirmedAt = sender.activeMs;
  }

  /** When the alert ends even if its sender stays silent. */
  get heldUntilMs(): number {
    return this.endsMs + (this.isRepeated ? POSTED_HOLD_MAX_MS : 0);
  }

  /** How much longer the sender has to be active without repeating the alert to end it, in ms. */
  get graceMs(): number {
    return this.lifetimeMs - (this.sender.activeMs - this.#confirmedAt);
  }

  /** Returns the alert's sender if no member hears from it. */
  silentSender(monoMs: number): Sender | undefined {
    const { current } = this.sender;
    return current.isSilent(monoMs) && !this.isSenderActiveElsewhere ? current : undefined;
  }

  /** Applies a post of the firing alert. */
  renew(sender: Sender, endsMs: number, nowMs: number): void {
    if (sender !== this.sender) {
      this.sender.replaceWith(sender);
      this.#others = this.#claimsBesides(sender, nowMs);
      this.sender = sender;
    }
    this.lifetimeMs = endsMs - nowMs;
    this.isRepeated = true;
    this.isAssumed = false;
    this.extend(endsMs);
  }

  extend(endsMs: number): void {
    this.endsMs = endsMs;
    this.#confirmedAt = this.sender.activeMs;
  }

  /** Lets redundant senders vouch for the alert until they have had time to post it. */
  assumeClaims(senders: readonly Sender[], endsMs: number): void {
    this.#others = senders
      .filter((one) => one !== this.sender)
      .map((sender) => ({ sender, endsMs }));
  }

  /** Applies a sender's recovery. Returns false if a redundant sender still reports the alert. */
  release(sender: Sender, nowMs: number): boolean {
    const [next, ...others] = this.#claimsBesides(sender, nowMs)
      .filter((claim) => claim.sender.traits?.isRedundant === true)
      .sort((a, b) => b.endsMs - a.endsMs);
    if (next === undefined) return true;
    this.#others = others;
    if (next.sender === this.sender) return false;
    // If the partner is gone, the alert has to expire by the clock of the sender that is left.
    next.sender.replaceWith(sender);
    this.sender = next.sender;
    this.lifetimeMs = next.endsMs - nowMs;
    this.extend(next.endsMs);
    return false;
  }

  #claimsBesides(sender: Sender, nowMs: number): Claim[] {
    const all = [{ sender: this.sender, endsMs: this.endsMs }, ...this.#others];
    return all.filter((claim) => claim.sender !== sender && claim.endsMs > nowMs);
  }
}

const NO_CLAIMS: readonly Claim[] = [];

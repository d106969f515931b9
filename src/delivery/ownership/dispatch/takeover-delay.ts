/**
 * Decides when it is this member's turn to send an event for a handler.
 *
 * The delay depends on this member's rank among the acting owners, and on the last activity of
 * another owner. It is never stored, so it follows rank changes automatically.
 */

import { MEMBERS_MAX } from "#cluster/limits.ts";
import type { MemberId } from "#cluster/ports.ts";
import type { CoreParts } from "../components.ts";
import type { Reason } from "../counters.ts";
import { GRACE_MS, HOLD_CAP_DELAYS, HOLD_TRUST_DELAYS, HOLDS_PER_DELAY } from "../limits.ts";
import { type Lane, NOBODY, type Work } from "../pending/pending-event.ts";
import { SignsOfQueues } from "./peer-progress.ts";

type TurnsHost = Pick<CoreParts, "absences" | "self" | "delayMs" | "rankings" | "now" | "planted">;

export interface Due {
  /** The due time, in core time. */
  readonly at: number;
  /** The counter to increment if the send starts at that time. */
  readonly why: Reason;
}

export class Turns {
  readonly #host: TurnsHost;
  /** When each member last requested a log sync, in core time. */
  readonly #askedAt = new Map<MemberId, number>();
  readonly signs: SignsOfQueues;
  /** The total stall time since `#awaySince`, in ms. */
  #awayMs = 0;
  #awaySince = Number.NEGATIVE_INFINITY;

  constructor(host: TurnsHost) {
    this.#host = host;
    this.signs = new SignsOfQueues(host.now);
  }

  /** Records a member's log sync request, which means that it is about to resume sending. */
  asked(member: MemberId): void {
    if (this.#askedAt.size >= MEMBERS_MAX) this.#askedAt.clear();
    this.#askedAt.set(member, this.#host.now());
  }

  /**
   * True if a stall was long enough for others to take over. Short stalls are ignored, because a
   * log sync after each one would overload a starved machine.
   */
  mayHaveLost(awayMs: number): boolean {
    const pauseMs = this.#host.delayMs / HOLDS_PER_DELAY;
    const now = this.#host.now();
    if (now - this.#awaySince > pauseMs) {
      this.#awaySince = now;
      this.#awayMs = 0;
    }
    this.#awayMs += awayMs;
    if (this.#awayMs < pauseMs) return false;
    this.#awayMs = 0;
    return true;
  }

  /** Returns when this member may start the send. A peer message can change that. */
  due(work: Work): Due {
    const due = this.#byRank(work);
    const { notBefore } = work.held;
    return due.at < notBefore ? { at: notBefore, why: due.why } : due;
  }

  /** Returns the acting owners that have not failed yet, in rank order. */
  candidates(work: Work): readonly MemberId[] {
    const { acting } = this.#host.rankings.of(work.lane.topic);
    return acting.filter((member) => !work.failed.has(member));
  }

  /** Returns the number of acting owners ahead of this member, not counting those in `failed`. */
  rank(work: Work, failed: ReadonlySet<MemberId> = work.failed): number {
    let rank = 0;
    for (const member of this.#host.rankings.of(work.lane.topic).acting) {
      if (member === this.#host.self) return rank;
      if (!failed.has(member)) rank++;
    }
    return rank;
  }

  /** True if this producer sends because no owner responded, and none has shown activity since. */
  isExcused({ held, lane }: Work): boolean {
    return held.excused && lane.renewedAt <= held.receivedAt;
  }

  /** True if the other member ranks ahead of this one. Non-owners come last, sorted by ID. */
  isBefore(other: MemberId, topic: string): boolean {
    const { rankings, self } = this.#host;
    const { acting } = rankings.of(topic);
    const place = (member: MemberId): number => {
      const at = acting.indexOf(member);
      return at < 0 ? acting.length : at;
    };
    return place(other) - place(self) < 0 || (place(other) === place(self) && other < self);
  }

  #byRank(work: Work): Due {
    const { held, lane } = work;
    const { rankings, delayMs, self } = this.#host;
    if (held.solo) return { at: held.receivedAt, why: "sent_by_rank_0" };
    if (work.state === "passed") {
      const base = Math.max(work.passedAt, this.#renewedAt(work));
      return { at: base + (this.candidates(work).length + 1) * delayMs, why: "passed_unanswered" };
    }
    const received = Math.max(held.receivedAt, lane.pausedUntil);
    const { home } = rankings.of(lane.topic);
    const ranked = this.isExcused(work) ? 0 : this.rank(work);
    const why = this.#why(work, ranked, home[0] === self);
    const { holder } = lane;
    const holding = holder !== undefined;
    // The current holder goes first, and the other owners keep their order.
    const behind = holding && !this.isBefore(holder, lane.topic) ? ranked + 1 : ranked;
    const rank = holding ? Math.max(1, behind) : ranked;
    if (rank === 0 || this.#host.planted("everybody-first")) return { at: received, why };
    if (this.#host.planted("no-takeover")) return { at: Number.POSITIVE_INFINITY, why };
    const renewed = this.#renewedAt(work) + rank * delayMs;
    const own = received + ranked * delayMs;
    const waited = this.#afterQuestions(lane, Math.max(own, renewed, this.#quietUntil(lane, rank)));
    const cap = holding ? this.#holdCap(lane, rank) : undefined;
    if (cap === undefined || cap >= waited) return { at: waited, why };
    return { at: Math.max(own, cap), why: "takeover_hold_cap" };
  }

  /**
   * Clears the hold of a member that is gone, so that it does not count when the member returns.
   */
  forgetGone(lane: Lane): void {
    if (lane.holder === undefined || this.#isThere(lane.holder)) return;
    lane.holder = undefined;
    lane.heldSince = undefined;
  }

  #isThere(member: MemberId): boolean {
    const { absences, rankings } = this.#host;
    return !rankings.isGone(member) || absences.isFinishing(member);
  }

  /**
   * Returns the time of the last activity. A holder counts as active until its next `hold` is due.
   */
  #renewedAt(work: Work): number {
    const { holder, holderQueued, renewedAt } = work.lane;
    // This way, a partition shorter than the delay causes no takeover.
    const pauseMs = this.#host.delayMs / HOLDS_PER_DELAY;
    if (holder === undefined) {
      return Math.max(renewedAt, this.#busyAt(work, this.#othersWith(work)) + pauseMs);
    }
    const busyAt = holderQueued ? this.#busyAt(work, [holder]) : NEVER;
    return Math.max(renewedAt, busyAt) + pauseMs;
  }

  /**
   * Returns when any of these members last made progress on the handler's queue. For a while, that
   * counts as a `hold` for all of its events.
   */
  #busyAt({ held, lane }: Work, members: readonly MemberId[]): number {
    const { delayMs } = this.#host;
    const trustedUntil = Math.max(lane.renewedAt, held.receivedAt) + HOLD_TRUST_DELAYS * delayMs;
    let at = NEVER;
    for (const member of members) {
      const { heardAt, queuedAt } = this.signs.of(lane, member);
      if (heardAt - queuedAt <= delayMs) at = Math.max(at, Math.min(heardAt, trustedUntil));
    }
    return at;
  }

  /**
   * Returns the owners that may send the event before this member, and that have or may have a
   * copy.
   */
  #othersWith(work: Work): readonly MemberId[] {
    const { held, state } = work;
    const candidates = this.candidates(work);
    const own = candidates.indexOf(this.#host.self);
    const before = state === "passed" || own < 0 ? candidates : candidates.slice(0, own);
    return before.filter((member) => held.copies.get(member) !== "queued");
  }

  /**
   * Adds a grace period for higher-ranked owners, because members learn of a change at different
   * times.
   */
  #quietUntil({ endedAt }: Lane, rank: number): number {
    const grace = rank * Math.min(GRACE_MS, this.#host.delayMs);
    // The period starts when the ranking changed, or when this member finished the alert's previous
    // event.
    return Math.max(this.#host.rankings.changedAt, endedAt) + grace;
  }

  /**
   * Gives a higher-ranked owner time to start if it has just requested a log sync. This applies
   * only once, because a member could keep syncing and never send.
   */
  #afterQuestions({ topic }: Lane, due: number): number {
    const { delayMs, rankings, self } = this.#host;
    const grace = Math.min(GRACE_MS, delayMs);
    let at = due;
    for (const member of rankings.of(topic).acting) {
      if (member === self) break;
      const askedAt = this.#askedAt.get(member);
      if (askedAt !== undefined) at = Math.max(at, Math.min(due, askedAt) + grace);
    }
    return at;
  }

  /**
   * Returns when `hold` messages without progress stop counting. A pause requested by the receiver
   * extends this. While the event is still queued, the handler's other notifications count as
   * progress.
   */
  #holdCap(lane: Lane, rank: number): number | undefined {
    const { delayMs } = this.#host;
    const { heldSince, holder, holderQueued, pausedUntil } = lane;
    if (holder === undefined || heldSince === undefined) return undefined;
    const signs = this.signs.of(lane, holder);
    const movedAt = holderQueued ? Math.max(signs.toldAt, signs.pausedUntil) : NEVER;
    const since = Math.max(heldSince, movedAt, pausedUntil);
    return since + (HOLD_CAP_DELAYS + rank - 1) * delayMs;
  }

  #why(work: Work, rank: number, isFirst: boolean): Reason {
    if (isFirst && rank === 0) return "sent_by_rank_0";
    if (this.isExcused(work)) return "takeover_no_owner_answered";
    if (rank > 0) return "takeover_wait";
    return this.rank(work, NOBODY) > 0 ? "takeover_passed" : "takeover_gone";
  }
}

const NEVER = Number.NEGATIVE_INFINITY;

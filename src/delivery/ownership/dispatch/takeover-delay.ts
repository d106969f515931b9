/**
 * Decides when it is this member's turn to send an event for a handler.
 *
 * The wait follows from this member's rank among the acting owners and from the last sign of work by another owner; it is
 * computed anew, never stored, so a change of ranks needs nothing but another look.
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
  /** Core time. */
  readonly at: number;
  /** The reason that counts when it is claimed then. */
  readonly why: Reason;
}

export class Turns {
  readonly #host: TurnsHost;
  /** When other members last asked what was sent; core time. */
  readonly #askedAt = new Map<MemberId, number>();
  readonly signs: SignsOfQueues;
  /** The total time that this process stood still since `#awaySince`, ms. */
  #awayMs = 0;
  #awaySince = Number.NEGATIVE_INFINITY;

  constructor(host: TurnsHost) {
    this.#host = host;
    this.signs = new SignsOfQueues(host.now);
  }

  /** The member learns what was done here, and acts on that in a moment, also when it was away for long. */
  asked(member: MemberId): void {
    if (this.#askedAt.size >= MEMBERS_MAX) this.#askedAt.clear();
    this.#askedAt.set(member, this.#host.now());
  }

  /**
   * This process was away: may others have taken its turn meanwhile? Not while its HOLDs were only a little late. On a starved
   * machine it is away all the time, and asking each time would take what is left of the processor.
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

  /** The time at which this member may claim it, unless a message changes that. */
  due(work: Work): Due {
    const due = this.#byRank(work);
    const { notBefore } = work.held;
    return due.at < notBefore ? { at: notBefore, why: due.why } : due;
  }

  /** Acting owners that have not failed yet, in order. */
  candidates(work: Work): readonly MemberId[] {
    const { acting } = this.#host.rankings.of(work.lane.topic);
    return acting.filter((member) => !work.failed.has(member));
  }

  /** Acting owners before this member, without those in `failed`. */
  rank(work: Work, failed: ReadonlySet<MemberId> = work.failed): number {
    let rank = 0;
    for (const member of this.#host.rankings.of(work.lane.topic).acting) {
      if (member === this.#host.self) return rank;
      if (!failed.has(member)) rank++;
    }
    return rank;
  }

  /** Does this producer act because no owner answered? Not any more when one of them has shown a sign of work since. */
  isExcused({ held, lane }: Work): boolean {
    return held.excused && lane.renewedAt <= held.receivedAt;
  }

  /** Is the other member an earlier owner than this one? Members that own nothing come last, by ID. */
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
    // Behind the holder all keep their order.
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

  /** A member that is gone holds nothing any more: its earlier word must not count when it is back. */
  forgetGone(lane: Lane): void {
    if (lane.holder === undefined || this.#isThere(lane.holder)) return;
    lane.holder = undefined;
    lane.heldSince = undefined;
  }

  #isThere(member: MemberId): boolean {
    const { absences, rankings } = this.#host;
    return !rankings.isGone(member) || absences.isFinishing(member);
  }

  /** The last sign of work; the silence of a holder begins when it should have said the next HOLD. */
  #renewedAt(work: Work): number {
    const { holder, holderQueued, renewedAt } = work.lane;
    // So a cut shorter than the delay is sat out.
    const pauseMs = this.#host.delayMs / HOLDS_PER_DELAY;
    if (holder === undefined) {
      return Math.max(renewedAt, this.#busyAt(work, this.#othersWith(work)) + pauseMs);
    }
    const busyAt = holderQueued ? this.#busyAt(work, [holder]) : NEVER;
    return Math.max(renewedAt, busyAt) + pauseMs;
  }

  /**
   * When the last of these worked on what waits there for the handler. For some time that counts for all events, so that it
   * need not speak of each.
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

  /** Owners whose turn it is before this one's, or instead of it, and that have the event or may have it from others. */
  #othersWith(work: Work): readonly MemberId[] {
    const { held, state } = work;
    const candidates = this.candidates(work);
    const own = candidates.indexOf(this.#host.self);
    const before = state === "passed" || own < 0 ? candidates : candidates.slice(0, own);
    return before.filter((member) => held.copies.get(member) !== "queued");
  }

  /** Members learn a little apart of what makes it their turn: those before this one are left the time for that. */
  #quietUntil({ endedAt }: Lane, rank: number): number {
    const grace = rank * Math.min(GRACE_MS, this.#host.delayMs);
    // An owner that moved up learns it when the next one does. The next event of an ID is the first owner's again, which can
    // begin with it only when this one's end is known.
    return Math.max(this.#host.rankings.changedAt, endedAt) + grace;
  }

  /**
   * An earlier owner that asked just before this one's turn came is left the time to begin; only once, because a member may
   * ask for ever and never act.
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
   * HOLDs without progress are believed only for so long; where the receiver wants a pause, there can be none. Other
   * notifications of the handler count as progress until something of the held event itself has gone to the receiver.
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

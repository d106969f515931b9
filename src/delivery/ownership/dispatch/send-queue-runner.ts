/**
 * Keeps the order of sends: of each lane (topic, event ID, handler) only the oldest unsettled event is looked at.
 *
 * Its turn is waited for (`takeover-delay.ts`); when it has come the event is claimed, unless a completion is known or sends are
 * held back. Looking again is always allowed and changes nothing that is not due.
 */

import type { MemberId } from "#cluster/ports.ts";
import type { Host } from "../components.ts";
import type { Reason } from "../counters.ts";
import { wasToldBefore } from "../dedup/resend-event.ts";
import type { Lane, Work } from "../pending/pending-event.ts";
import { compareStamps } from "../stamp.ts";
import type { Due } from "./takeover-delay.ts";

type LaneRunnerHost = Host<
  "completions" | "dispatch" | "journal" | "pulls" | "questions" | "watchers"
>;

/** Reasons to send instead of an owner that is there, but silent. */
const TAKEOVERS: ReadonlySet<Reason> = new Set<Reason>(["takeover_wait", "takeover_hold_cap"]);

export class LaneRunner {
  readonly #host: LaneRunnerHost;
  /** Lanes whose head is due but held back. */
  readonly #blocked = new Set<Lane>();
  /** Lanes whose head is due when the others have said what they did. */
  readonly #asking = new Set<Lane>();
  /** Lanes to be looked at when `together` ends. */
  #later: Set<Lane> | undefined;
  readonly #look = (lane: Lane): void => this.run(lane);

  constructor(host: LaneRunnerHost) {
    this.#host = host;
  }

  /** Works that are due, but held back. */
  *blocked(): Iterable<Work> {
    for (const { works } of this.#blocked) if (works[0]?.state === "waiting") yield works[0];
  }

  /** Is its head due, but held back? */
  isBlocked(lane: Lane): boolean {
    return this.#blocked.has(lane);
  }

  /**
   * Looks at lanes only after all of `apply`: one message may report several events of an ID, and an event that its last part
   * shows to be done must not be started in the middle.
   */
  together(apply: () => void): void {
    if (this.#later !== undefined) {
      apply();
      return;
    }
    const lanes = new Set<Lane>();
    this.#later = lanes;
    try {
      apply();
    } finally {
      this.#later = undefined;
    }
    for (const lane of lanes) this.run(lane);
  }

  /** Sends are allowed again. */
  runBlocked(): void {
    const lanes = [...this.#blocked];
    this.#blocked.clear();
    for (const lane of lanes) this.run(lane);
  }

  /** The others have said what they did. */
  runAsked(): void {
    const lanes = [...this.#asking];
    this.#asking.clear();
    for (const lane of lanes) this.run(lane);
  }

  /** Sends, waits or settles the head of a lane, as far as it goes now. */
  run(lane: Lane): void {
    if (this.#later !== undefined) {
      this.#later.add(lane);
      return;
    }
    if (lane.timer !== undefined) lane.timer.live = false;
    lane.timer = undefined;
    const host = this.#host;
    const { dispatch } = host;
    dispatch.turns.forgetGone(lane);
    for (;;) {
      const work = lane.works[0];
      if (work === undefined) {
        this.#rest(lane);
        return;
      }
      if (work.state === "sending") return;
      const known = this.#alreadyKnown(work);
      if (known !== undefined) {
        dispatch.settle(work, known.reason, known.by);
        continue;
      }
      const due = dispatch.turns.due(work);
      if (due.at > host.now()) {
        lane.timer = host.timers.setFor(lane, this.#lookAt(due), this.#look);
        return;
      }
      if (work.state === "passed") {
        dispatch.failures.unanswered(work);
        continue;
      }
      if (TAKEOVERS.has(due.why) && !host.questions.isAnswered(due.at)) {
        this.#asking.add(lane);
        host.questions.ask();
        return;
      }
      this.#claimIfAllowed(work, due.why);
      return;
    }
  }

  /** The next look at a lane: when it is due, or somewhat earlier to ask the others. */
  #lookAt({ at, why }: Due): number {
    const { questions, now } = this.#host;
    if (!TAKEOVERS.has(why) || questions.isAnswered(at)) return at;
    const askAt = at - questions.aheadMs;
    if (askAt > now()) return askAt;
    questions.ask();
    return at;
  }

  /** An empty lane that another owner holds is remembered until its hold would have been renewed. */
  #rest(lane: Lane): void {
    const { timers, delayMs } = this.#host;
    const until = lane.renewedAt + delayMs;
    if (lane.holder === undefined || until <= this.#host.now()) {
      this.#blocked.delete(lane);
      this.#host.dispatch.lanes.prune(lane);
    } else lane.timer = timers.setFor(lane, until, this.#look);
  }

  #claimIfAllowed(work: Work, why: Reason): void {
    const { counts, dispatch } = this.#host;
    const may = work.held.local ? "yes" : this.mayClaim();
    if (may === "yes" && this.#isLeftToOwners(work)) return;
    if (may === "yes") dispatch.sends.begin(work, why);
    else if (may === "held") {
      if (!this.#blocked.has(work.lane)) counts.add("held_for_pull");
      this.#blocked.add(work.lane);
      dispatch.sends.saysHolds();
    }
  }

  /** May a send be started now? `held` = not until `runBlocked`; `never` = this member is leaving. */
  mayClaim(): "yes" | "held" | "never" {
    const { isLeaving, planted, pulls } = this.#host;
    if (isLeaving()) return "never";
    return pulls.isShut && !planted("no-pull-gate") ? "held" : "yes";
  }

  /**
   * A member that stood in for an owner learns of the owner's sends only when all is settled. Like a producer, it asks by
   * offering the event again instead of sending, as long as an acting owner has it.
   */
  #isLeftToOwners(work: Work): boolean {
    const { timers, delayMs } = this.#host;
    const { held, lane } = work;
    const { turns } = this.#host.dispatch;
    if (held.solo || turns.isExcused(work) || this.#host.planted("everybody-first")) return false;
    if (!this.#host.watchers.offerAgain(held)) return false;
    const rank = Math.max(1, turns.rank(work));
    lane.timer = timers.setFor(lane, this.#host.now() + rank * delayMs, this.#look);
    return true;
  }

  /** The reason why the event need not be sent, if there is one; `by`: the other owner that sent it. */
  #alreadyKnown(
    work: Work,
  ): { readonly reason: Reason; readonly by?: MemberId | undefined } | undefined {
    const { held } = work;
    const { self } = this.#host;
    const { topic, id, handler } = work.lane;
    const last = held.local ? undefined : this.#host.completions.last(topic, id, handler);
    if (last === undefined) return undefined;
    const order = compareStamps(held.stamp, last.stamp);
    const told = {
      reason: "already_done" as const,
      by: last.by === self ? undefined : last.by,
    };
    // A member that is alone sends all events in the order of raising. In a cluster, no event follows a newer one.
    if (held.solo && this.#host.rankings.members.length <= 1) {
      // A message with others may have said it just before the last process ended.
      return order === 0 && this.#host.journal.isOfEarlierStart(held) ? told : undefined;
    }
    if (order > 0) return wasToldBefore(held, last.stamp) ? told : undefined;
    if (order < 0 && this.#host.planted("no-order")) return undefined;
    return order === 0 ? told : { reason: "superseded" };
  }
}

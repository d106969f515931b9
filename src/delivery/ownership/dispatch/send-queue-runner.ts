/**
 * Runs the send queues. There is one for each topic, alert and handler, and only its oldest event
 * can be sent.
 *
 * That event waits for this member's turn (`takeover-delay.ts`). It is then started, unless it is
 * already completed or sends are blocked. Running a queue again is always safe.
 */

import type { MemberId } from "#cluster/ports.ts";
import type { Host } from "../components.ts";
import type { Reason } from "../counters.ts";
import { wasToldBefore } from "../dedup/resend-event.ts";
import type { Lane, Work } from "../pending/pending-event.ts";
import { compareStamps } from "../stamp.ts";
import type { Due } from "./takeover-delay.ts";

type LaneRunnerHost = Host<
  "completions" | "dispatch" | "journal" | "pulls" | "questions" | "runners" | "watchers"
>;

/** The reasons for taking over from an owner that is connected but unresponsive. */
const TAKEOVERS: ReadonlySet<Reason> = new Set<Reason>(["takeover_wait", "takeover_hold_cap"]);

export class LaneRunner {
  readonly #host: LaneRunnerHost;
  /** Queues whose first send is due but blocked. */
  readonly #blocked = new Set<Lane>();
  /** Queues that are waiting for the takeover check. */
  readonly #asking = new Set<Lane>();
  /** Queues to run when `together` returns. */
  #later: Set<Lane> | undefined;
  readonly #look = (lane: Lane): void => this.run(lane);

  constructor(host: LaneRunnerHost) {
    this.#host = host;
  }

  /** Yields the sends that are due but blocked. */
  *blocked(): Iterable<Work> {
    for (const { works } of this.#blocked) if (works[0]?.state === "waiting") yield works[0];
  }

  /** True if the queue's first send is due but blocked. */
  isBlocked(lane: Lane): boolean {
    return this.#blocked.has(lane);
  }

  /**
   * Runs queues only after `apply` returns. Otherwise an event could start although a later message
   * in the same batch completes it.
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

  /** Runs the blocked queues once sends are allowed again. */
  runBlocked(): void {
    const lanes = [...this.#blocked];
    this.#blocked.clear();
    for (const lane of lanes) this.run(lane);
  }

  /** Runs the queues that were waiting for the takeover check. */
  runAsked(): void {
    const lanes = [...this.#asking];
    this.#asking.clear();
    for (const lane of lanes) this.run(lane);
  }

  /** Starts, schedules or settles the first send of a queue. */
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

  /** Returns when to run the queue next: at its due time, or earlier for the takeover check. */
  #lookAt({ at, why }: Due): number {
    const { questions, now } = this.#host;
    if (!TAKEOVERS.has(why) || questions.isAnswered(at)) return at;
    const askAt = at - questions.aheadMs;
    if (askAt > now()) return askAt;
    questions.ask();
    return at;
  }

  /** Keeps an empty queue that another owner holds, until that hold expires. */
  #rest(lane: Lane): void {
    const { timers, delayMs } = this.#host;
    const until = lane.renewedAt + delayMs;
    if (lane.holder === undefined || until <= this.#host.now()) {
      this.#blocked.delete(lane);
      this.#host.dispatch.lanes.prune(lane);
    } else lane.timer = timers.setFor(lane, until, this.#look);
  }

  /** After a start, other members may turn out to run the same task and to have sent the event. */
  #mayClaimLocal({ lane }: Work): "yes" | "held" {
    const isUnknown = this.#host.isInline(lane.topic) && this.mayClaim() === "held";
    return isUnknown ? "held" : "yes";
  }

  #claimIfAllowed(work: Work, why: Reason): void {
    const { counts, dispatch } = this.#host;
    const may = work.held.local ? this.#mayClaimLocal(work) : this.mayClaim();
    if (may === "yes" && this.#isLeftToOwners(work)) return;
    if (may === "yes") dispatch.sends.begin(work, why);
    else if (may === "held") {
      if (!this.#blocked.has(work.lane)) counts.add("held_for_pull");
      this.#blocked.add(work.lane);
      dispatch.sends.saysHolds();
    }
  }

  /**
   * Returns whether a send may start. `held` means not until `runBlocked`, and `never` that this
   * member is leaving.
   */
  mayClaim(): "yes" | "held" | "never" {
    const { isLeaving, planted, pulls } = this.#host;
    if (isLeaving()) return "never";
    return pulls.isShut && !planted("no-pull-gate") ? "held" : "yes";
  }

  /**
   * A former stand-in gets no `done` messages. While an acting owner has the event, it therefore
   * offers the event again instead of sending it.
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

  /**
   * Returns why the event need not be sent, if there is a reason. `by` is the owner that sent it.
   */
  #alreadyKnown(
    work: Work,
  ): { readonly reason: Reason; readonly by?: MemberId | undefined } | undefined {
    const { held } = work;
    const { self } = this.#host;
    const { topic, id, handler } = work.lane;
    // A local event was raised before this member knew that others run the same task.
    const isPrivate = held.local && !this.#host.runners.isShared(topic);
    const last = isPrivate ? undefined : this.#host.completions.last(topic, id, handler);
    if (last === undefined) return undefined;
    const order = compareStamps(held.stamp, last.stamp);
    const told = {
      reason: "already_done" as const,
      by: last.by === self ? undefined : last.by,
    };
    // A standalone member sends every event in the order raised. A cluster skips outdated events.
    if (held.solo && this.#host.rankings.members.length <= 1) {
      // The previous process may have sent it in a grouped notification just before it ended.
      return order === 0 && this.#host.journal.isOfEarlierStart(held) ? told : undefined;
    }
    if (order > 0) return wasToldBefore(held, last.stamp) ? told : undefined;
    if (order < 0 && this.#host.planted("no-order")) return undefined;
    return order === 0 ? told : { reason: "superseded" };
  }
}

/**
 * Has handlers send events: gives each event its works, and ends them by the outcomes here and at other members.
 *
 * `takeover-delay.ts` says whose turn it is; `send-queue-runner.ts` starts what is due, in order; `sends.ts` has
 * the sends that have begun, and `failures.ts` those that failed.
 */

import { PACE_LIMITS } from "#alert/limits.ts";
import type { SendEnd, SendResult } from "#alert/ports.ts";
import type { MemberId } from "#cluster/ports.ts";
import type { Host } from "../components.ts";
import type { Reason } from "../counters.ts";
import { wasToldBefore } from "../dedup/resend-event.ts";
import { addTold, type Held, type Lane, Lanes, type Work } from "../pending/pending-event.ts";
import type { CompletionEntry, LaneId, Notice, PassNotice } from "../protocol/peer-messages.ts";
import { compareStamps, positionAt, type Stamp, stampOf } from "../stamp.ts";
import { Failures } from "./failures.ts";
import { LaneRunner } from "./send-queue-runner.ts";
import { Sends } from "./sends.ts";
import { Turns } from "./takeover-delay.ts";

/** The surroundings of dispatching, also for its parts. */
type DispatchHost = Host<
  | "absences"
  | "completions"
  | "dispatch"
  | "events"
  | "journal"
  | "outbox"
  | "persistence"
  | "pulls"
  | "questions"
  | "watchers"
>;

/**
 * The message that reported a completion. `notice`: sent for this handler; `settled`: sent when all handlers of the event were
 * done, so perhaps late; `pull`: the answer to a question of this member.
 */
type Via = "notice" | "settled" | "pull";

export class Dispatch {
  readonly #host: DispatchHost;
  readonly lanes = new Lanes();
  readonly turns: Turns;
  readonly sends: Sends;
  readonly failures: Failures;
  readonly runner: LaneRunner;

  constructor(host: DispatchHost) {
    this.#host = host;
    this.turns = new Turns(host);
    this.sends = new Sends(host);
    this.failures = new Failures(host);
    this.runner = new LaneRunner(host);
  }

  /** Gives a held event one work per handler and starts what is due. */
  take(held: Held, handlers: readonly string[]): void {
    const works = handlers.map((handler) => this.lanes.add(held, handler));
    for (const work of works) this.runner.run(work.lane);
  }

  /** Looks at every lane again: ranks, failures or the end of a hold may have changed what is due. */
  runAll(): void {
    for (const lane of [...this.lanes.all()]) {
      const head = lane.works[0];
      if (head?.state === "passed") this.failures.retryIfLast(head);
      this.runner.run(lane);
    }
  }

  /** A member that passed its events on because it left, or was about to, takes its turn again. */
  cameBack(member: MemberId): void {
    for (const lane of this.lanes.all()) {
      for (const work of lane.works) this.failures.cameBack(work, member);
    }
  }

  /** Another owner, or a pull, says that a handler has sent an event. */
  done(entry: CompletionEntry, via: Via): void {
    const isNews = this.#merge(entry, via);
    if (via !== "pull") this.turns.signs.told(entry);
    const lane = this.lanes.get(entry);
    if (lane === undefined) return;
    if (via !== "pull" && isNews) {
      const now = this.#host.now();
      // A `settled` notice may come late. It does not show that the present holder of the lane has finished.
      if (via === "notice") lane.holder = undefined;
      lane.heldSince = lane.holder === undefined ? undefined : now;
      lane.renewedAt = now;
    }
    for (const work of upTo(lane, entry.stamp)) this.#closeIfOlder(work, entry, via);
    this.runner.run(lane);
  }

  /**
   * Another owner says that it is working on a lane; `queued`: nothing has gone to the receiver yet, or the receiver has put it
   * off; `grouped`: it waits for others of its group, on purpose. The receiver wants nothing from any member for `pausedMs`.
   */
  hold(id: LaneId, from: MemberId, how: "grouped" | "queued" | "sending", pausedMs = 0): void {
    const now = this.#host.now();
    const lane = this.lanes.open(id);
    const isQueued = how !== "sending";
    this.turns.signs.held(id, from, isQueued, pausedMs);
    // A send that has begun is not queued again. The answer to "what are you doing?" does not say which of both it is.
    const isOther = lane.holder !== from || (lane.holderQueued && !isQueued);
    // An owner that waits on purpose is not hung.
    if (isOther || lane.heldSince === undefined || how === "grouped") {
      lane.heldSince = now;
      lane.holderQueued = isQueued;
    }
    if (pausedMs > 0) lane.pausedUntil = now + Math.min(pausedMs, PACE_LIMITS.askedMaxMs);
    lane.holder = from;
    lane.renewedAt = now;
    if (lane.works.length > 0) this.#host.counts.add("wait_held_by_other");
    const head = lane.works[0];
    if (head?.state === "sending") this.#meet(head, from, isQueued ? "queued" : "sending");
    this.runner.run(lane);
  }

  /** Both work on it: who has not begun makes way for one who has, or for the earlier owner. */
  #meet(work: Work, from: MemberId, how: "queued" | "sending"): void {
    if (work.held.solo) return;
    if (how === "queued" && !this.turns.isBefore(from, work.lane.topic)) {
      this.sends.sayHold(work);
      return;
    }
    this.#makesWay(work);
  }

  /**
   * This process was away for so long that others may have taken over what it is sending, or are about to. Sends of which
   * nothing has gone to the receiver yet begin anew, behind the pull. Core time did not move meanwhile.
   */
  wokeUp(awayMs: number): void {
    this.#host.counts.add("stall");
    if (!this.turns.mayHaveLost(awayMs)) return;
    this.#host.pulls.stalled();
    this.sends.hurry();
    for (const work of this.sends.all()) {
      if (work.held.solo) continue;
      if (this.#makesWay(work)) this.runner.run(work.lane);
      else this.sends.sayHold(work);
    }
  }

  /** Takes a send back that has not begun; false when it goes on. */
  #makesWay(work: Work): boolean {
    return !this.#host.isLeaving() && this.sends.takeBack(work);
  }

  /** Some members could not send the event for these handlers (`null`: for any of its handlers). */
  passed(held: Held, notice: PassNotice): void {
    const { handlers } = notice;
    for (const work of held.works) {
      if (handlers !== null && !handlers.includes(work.handler)) continue;
      this.failures.failedElsewhere(work, notice);
      this.runner.run(work.lane);
    }
  }

  /** The same for an event that is settled here: members that could not send it do not work on its lanes any more. */
  letGo({ event: { topic, id }, handlers, failed }: PassNotice): void {
    for (const handler of handlers ?? []) {
      const lane = this.lanes.get({ topic, id, handler });
      if (lane?.holder === undefined || !failed.includes(lane.holder)) continue;
      lane.holder = undefined;
      this.runner.run(lane);
    }
  }

  sendFinished(ticket: number, result: SendResult): void {
    const work = this.sends.get(ticket);
    if (work === undefined) {
      this.#host.counts.add("send_unknown_ticket");
      return;
    }
    this.sends.end(work);
    work.lane.endedAt = this.#host.now();
    if (result.kind === "done") this.#sendSucceeded(work, result);
    else this.failures.failedHere(work, result.kind);
    this.runner.run(work.lane);
  }

  /**
   * Leaving: passes on what was not claimed, with the event, so that the next in rank goes at once. `claimed` also
   * cuts off the sends in flight.
   */
  handOver(held: Iterable<Held>, claimed: "finish claimed" | "cut claimed off"): void {
    const { self } = this.#host;
    for (const one of held) {
      if (one.solo) continue;
      const given: string[] = [];
      for (const work of one.works) {
        if (!this.#stops(work, claimed)) {
          // The next owner is not to begin with what this one ends.
          if (work.state === "sending") this.sends.sayHold(work);
          continue;
        }
        this.failures.markPassed(work, "for good");
        given.push(work.handler);
      }
      if (given.length === 0) continue;
      const notice: Notice = { kind: "pass", event: one.event, handlers: given, failed: [self] };
      this.#host.outbox.tellOwners(one, notice);
    }
  }

  /** Cuts off every send; the event rows stay on disk. */
  cancelAll(): void {
    for (const work of this.sends.all()) this.sends.cutOff(work, "send_cancelled_leaving");
  }

  /** Ends all works of a held event that are not being sent. */
  drop(held: Held, reason: Reason): void {
    for (const work of held.works) {
      if (work.state === "sending") continue;
      this.settle(work, reason);
      this.runner.run(work.lane);
    }
  }

  #sendSucceeded(work: Work, result: SendResult & { readonly kind: "done" }): void {
    const host = this.#host;
    const { topic, id, handler } = work.lane;
    const { held } = work;
    if (!held.local) {
      const told = stampOf(result.newest ?? held.event);
      const stamp = compareStamps(told, held.stamp) > 0 ? told : held.stamp;
      const entry = { topic, id, handler, stamp, by: host.self, entry: result.entry };
      const isAlone = held.solo && host.isAlone();
      if (isAlone) host.completions.replace(entry);
      if (isAlone || host.completions.merge(entry)) {
        host.persistence.learned(entry, this.#isShared(held));
      }
      if (!held.solo) host.outbox.tellDone(held, handler, stamp);
    }
    this.settle(work, "send_succeeded");
  }

  /** Does another owner have the event, and so learn of its end? A row here would bring the event back after a crash. */
  #isShared({ copies, event, row, solo }: Held): boolean {
    return !solo && row === "" && copies.isWith(this.#host.rankings.of(event.topic).acting);
  }

  /** True when it was not known. */
  #merge(entry: CompletionEntry, via: Via): boolean {
    const { completions, counts, self } = this.#host;
    const known = completions.last(entry.topic, entry.id, entry.handler);
    const both = known?.by === self && compareStamps(known.stamp, entry.stamp) === 0;
    if (both && entry.by !== self && via !== "pull") counts.add("notice_late");
    const isNews = completions.merge(entry);
    if (!isNews) return false;
    this.#host.persistence.learned(entry, true);
    const logEntry = completions.last(entry.topic, entry.id, entry.handler)?.entry;
    this.#host.ports.learned(
      entry,
      { ...positionAt(entry.stamp), entry: logEntry },
      via !== "pull",
    );
    return true;
  }

  #closeIfOlder(work: Work, entry: CompletionEntry, via: Via): void {
    if (work.held.solo) return;
    let order = compareStamps(work.held.stamp, entry.stamp);
    if (order > 0 && wasToldBefore(work.held, entry.stamp)) order = 0;
    if (order > 0 || (order < 0 && work.state === "sending")) return;
    if (via === "pull" && this.runner.isBlocked(work.lane)) {
      this.#host.counts.add("pull_prevented_duplicate");
    }
    if (work.state === "sending") this.sends.cutOff(work, "send_cancelled_done_elsewhere");
    if (order === 0) this.settle(work, "done_elsewhere", entry.by);
    else this.settle(work, "superseded");
  }

  /** Ends a work for this reason; `by`: another owner that sent the event. */
  settle(work: Work, reason: Reason, by?: MemberId): void {
    const { held } = work;
    this.#host.counts.add(reason);
    this.lanes.remove(work);
    if (TOLD.has(reason)) addTold(held, work.handler);
    const end = endOf(work, reason);
    this.#host.ports.ended(held.event, work.handler, end, by);
    if (WAITING.has(end)) held.owed = [...held.owed, work.handler];
    if (held.settled) return;
    const { events, journal } = this.#host;
    if (held.works.length === 0 && !this.#isOwedHereAlone(held)) {
      events.settle(held, undefined);
      return;
    }
    if (held.works.length === 0) journal.putPending(held);
    journal.updatePending(held);
  }

  /**
   * Is the event owed nowhere else, while others keep a copy until it is settled here? The others must not forget it before
   * this disk has taken it: see `Persistence.written`.
   */
  #isOwedHereAlone({ event, isStored, owed, sources }: Held): boolean {
    const { acting } = this.#host.rankings.of(event.topic);
    return owed.length > 0 && !isStored && sources.length > 0 && acting.length === 1;
  }

  /** Leaving: may it be passed on, being taken back or cut off if it was begun? */
  #stops(work: Work, claimed: "finish claimed" | "cut claimed off"): boolean {
    if (work.state !== "sending") return work.state !== "passed";
    // A long queue would outlast the time for leaving: sends that have not reached their receiver are the next owner's.
    if (this.sends.takeBack(work)) return true;
    if (claimed === "finish claimed") return false;
    this.sends.cutOff(work, "send_cancelled_leaving");
    return true;
  }
}

/**
 * The works of a lane that are not newer than this. The works stand in order of their stamps, but for one that is being sent,
 * at the head, and those that only this member sends: so a long lane is not gone through for each of its events.
 */
function upTo(lane: Lane, stamp: Stamp): readonly Work[] {
  const found: Work[] = [];
  for (const [place, work] of lane.works.entries()) {
    const { held } = work;
    if (compareStamps(held.stamp, stamp) <= 0 || wasToldBefore(held, stamp)) found.push(work);
    else if (place > 0 && !work.held.solo) break;
  }
  return found;
}

/** Reasons which show that the handler has sent the event, or a newer one. */
const TOLD: ReadonlySet<Reason> = new Set<Reason>([
  "send_succeeded",
  "done_elsewhere",
  "already_done",
  "superseded",
]);

/** Ends after which the event waits in the notification log. */
const WAITING: ReadonlySet<SendEnd> = new Set<SendEnd>(["failed", "refused", "deferred"]);

const ENDS: { readonly [R in Reason]?: SendEnd } = {
  send_succeeded: "done",
  done_elsewhere: "done",
  already_done: "done",
  superseded: "superseded",
  all_refused: "refused",
  passed_unanswered: "failed",
  held_full: "failed",
};

function endOf({ isAttempted }: Work, reason: Reason): SendEnd {
  if (reason === "all_failed") return isAttempted ? "failed" : "deferred";
  return ENDS[reason] ?? "handed over";
}

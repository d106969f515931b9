/**
 * Creates a pending send for each handler of an event, and settles it with the outcome from this
 * member or a peer.
 *
 * `takeover-delay.ts` decides whose turn it is, and `send-queue-runner.ts` starts the sends that
 * are due. `sends.ts` tracks started sends, and `failures.ts` handles failed ones.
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

/** The dependencies of the dispatcher and its helpers. */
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
  | "runners"
  | "watchers"
>;

/**
 * How a completion was reported: by a `done` message (`notice`), by a possibly late `settled`
 * message, or in a log sync (`pull`).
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

  /** Creates one pending send per handler, and starts those that are due. */
  take(held: Held, handlers: readonly string[]): void {
    const works = handlers.map((handler) => this.lanes.add(held, handler));
    for (const work of works) this.runner.run(work.lane);
  }

  /** Reevaluates every send queue, after a change that may affect whose turn it is. */
  runAll(): void {
    for (const lane of [...this.lanes.all()]) {
      const head = lane.works[0];
      if (head?.state === "passed") this.failures.retryIfLast(head);
      this.runner.run(lane);
    }
  }

  /** Restores the turn of a member that had passed its events on in order to leave. */
  cameBack(member: MemberId): void {
    for (const lane of this.lanes.all()) {
      for (const work of lane.works) this.failures.cameBack(work, member);
    }
  }

  /** Applies a completion from another member. */
  done(entry: CompletionEntry, via: Via): void {
    const isNews = this.#merge(entry, via);
    if (via !== "pull") this.turns.signs.told(entry);
    const lane = this.lanes.get(entry);
    if (lane === undefined) return;
    if (via !== "pull" && isNews) {
      const now = this.#host.now();
      // A `settled` message may be late, so it does not prove that the queue's current holder has
      // finished.
      if (via === "notice") lane.holder = undefined;
      lane.heldSince = lane.holder === undefined ? undefined : now;
      lane.renewedAt = now;
    }
    for (const work of upTo(lane, entry.stamp)) this.#closeIfOlder(work, entry, via);
    this.runner.run(lane);
  }

  /**
   * Applies a `hold` message from another owner. `queued` means that its request has not started or
   * was throttled, and `grouped` that it waits for its group. No member may send for `pausedMs`.
   */
  hold(id: LaneId, from: MemberId, how: "grouped" | "queued" | "sending", pausedMs = 0): void {
    const now = this.#host.now();
    const lane = this.lanes.open(id);
    const isQueued = how !== "sending";
    this.turns.signs.held(id, from, isQueued, pausedMs);
    // A started send never becomes queued again, but a log sync does not report the difference.
    const isOther = lane.holder !== from || (lane.holderQueued && !isQueued);
    // An owner that waits for its group is not hung.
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

  /**
   * Resolves a conflict over a send. An owner that has not started yields to one that has, or else
   * to the higher-ranked owner.
   */
  #meet(work: Work, from: MemberId, how: "queued" | "sending"): void {
    if (work.held.solo) return;
    if (how === "queued" && !this.turns.isBefore(from, work.lane.topic)) {
      this.sends.sayHold(work);
      return;
    }
    this.#makesWay(work);
  }

  /**
   * Handles a stall long enough for others to have taken over. Sends that have not reached the
   * receiver are restarted after a log sync.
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

  /**
   * Withdraws a send that has not reached the receiver. Returns false if it is too late for that.
   */
  #makesWay(work: Work): boolean {
    return !this.#host.isLeaving() && this.sends.takeBack(work);
  }

  /** Applies a `pass` message: some members could not send the event for these handlers. */
  passed(held: Held, notice: PassNotice): void {
    const { handlers } = notice;
    for (const work of held.works) {
      if (handlers !== null && !handlers.includes(work.handler)) continue;
      this.failures.failedElsewhere(work, notice);
      this.runner.run(work.lane);
    }
  }

  /**
   * Applies a `pass` message for an event that is settled here, which only releases the senders'
   * holds.
   */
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
   * Passes unstarted sends to the next owner when this member leaves. `claimed` decides whether
   * sends in flight finish or are aborted.
   */
  handOver(held: Iterable<Held>, claimed: "finish claimed" | "cut claimed off"): void {
    const { self } = this.#host;
    for (const one of held) {
      if (one.solo) continue;
      const given: string[] = [];
      for (const work of one.works) {
        if (!this.#stops(work, claimed)) {
          // Keep the next owner from starting a send that this member is finishing.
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

  /** Aborts every send. The events stay on disk. */
  cancelAll(): void {
    for (const work of this.sends.all()) this.sends.cutOff(work, "send_cancelled_leaving");
  }

  /** Settles all of an event's sends that are not in flight. */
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

  /**
   * True if another owner has the event and will get its completion. A local row would only revive
   * the event after a crash.
   */
  #isShared({ copies, event, row, solo }: Held): boolean {
    return !solo && row === "" && copies.isWith(this.#host.rankings.of(event.topic).acting);
  }

  /** Returns true if the completion is new. */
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

  /** Settles a pending send. `by` is the other owner that sent the event, if any. */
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
   * True if only this member has deferred the event. Peers must then keep their copies until it is
   * on disk here. See `Persistence.written`.
   */
  #isOwedHereAlone({ event, isStored, owed, sources }: Held): boolean {
    const { acting } = this.#host.rankings.of(event.topic);
    return owed.length > 0 && !isStored && sources.length > 0 && acting.length === 1;
  }

  /** Stops a send for the handoff, if possible. Returns true if it can be passed on. */
  #stops(work: Work, claimed: "finish claimed" | "cut claimed off"): boolean {
    if (work.state !== "sending") return work.state !== "passed";
    // A long queue would outlast the handoff timeout, so the next owner gets all unstarted
    // requests.
    if (this.sends.takeBack(work)) return true;
    if (claimed === "finish claimed") return false;
    this.sends.cutOff(work, "send_cancelled_leaving");
    return true;
  }
}

/**
 * Returns the queue's sends up to this stamp. They are sorted, except for the one in flight and
 * solo events, so the scan can stop early.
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

/** The reasons that mean that the handler has sent this event or a newer one. */
const TOLD: ReadonlySet<Reason> = new Set<Reason>([
  "send_succeeded",
  "done_elsewhere",
  "already_done",
  "superseded",
]);

/** The outcomes after which the event waits in the notification log. */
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

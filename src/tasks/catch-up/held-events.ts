/** Holds the events that are in doubt until other members were asked. `verdict.ts` has the rule. */

import { type AlertEvent, dataTimeOf } from "#alert/event.ts";
import { isLater } from "#alert/incident.ts";
import { levelName } from "#alert/level.ts";
import type { MemberId } from "#cluster/ports.ts";
import { placedAfterState } from "#delivery/ownership/dedup/event-sequencer.ts";
import type { AlertPort } from "#engine/ports.ts";
import type { LoggedPoint } from "#engine/replication/input-log.ts";
import type { AlertKey, Publication } from "#engine/replication/ports.ts";
import type { Cancel, Clock } from "#lib/clock.ts";
import type { EventStatus } from "./calls/check-tasks.ts";
import type { Overruled } from "./calls/report-overruled.ts";
import { isOvertaken, isSetBack } from "./evidence.ts";
import type { GapRepairDeps } from "./gap-repair.ts";
import {
  alertKeyOf,
  checkOf,
  claimOf,
  type HeldEvent,
  hashOf,
  hasLagged,
  hasSameTags,
  isInOrder,
  isSameEvent,
  outcomeOf,
  witnessOf,
} from "./held-event.ts";
import type { HeldJournal } from "./held-journal.ts";
import {
  CHECKS_PER_CALL_MAX,
  HELD_EVENTS_MAX,
  MARKS_PER_CALL_MAX,
  RECHECK_MIN_MS,
  RECHECK_MS,
  RESPONSE_WAIT_MS,
} from "./limits.ts";
import { type Decided, Outcomes } from "./outcomes.ts";
import type { OverruledEvents } from "./overruled-events.ts";
import type { Peers } from "./peers.ts";
import { GAP_REASONS, isBehind, type PeerReplica, type Replica } from "./replica.ts";
import type { Replicas } from "./replicas.ts";
import { RunningTime } from "./running-time.ts";
import { type Objection, verdictOf } from "./verdict.ts";

export interface HeldEventsDeps extends Pick<GapRepairDeps, "syncTopics"> {
  readonly clock: Clock;
  readonly delayMs: number;
  readonly peers: Peers;
  readonly replicas: Replicas;
  readonly journal: HeldJournal;
  readonly overruled: OverruledEvents;
  readonly topics: Pick<AlertPort, "lastState" | "publish">;
  /** Tells delivery that the alert's earlier events are outdated, even if no newer one follows. */
  superseded(topic: string, id: string): void;
}

export class HeldEvents {
  readonly #deps: HeldEventsDeps;
  /** Oldest first. */
  readonly #held = new Set<HeldEvent>();
  readonly #byAlert = new Map<string, HeldEvent[]>();
  readonly #byHash = new Map<number, HeldEvent>();
  readonly #outcomes = new Outcomes();
  /** Each member has one request at a time, so a slow member gets larger batches. */
  readonly #asking = new Set<MemberId>();
  /** Not yet reported to the other members. */
  readonly #overruled: Overruled[] = [];
  readonly #running: RunningTime;
  #timer: { readonly dueMs: number; readonly cancel: Cancel } | undefined;

  constructor(deps: HeldEventsDeps) {
    this.#deps = deps;
    this.#running = new RunningTime(deps.clock, 2 * RECHECK_MS);
  }

  /** True if the event must wait behind an earlier one of its alert. */
  hasEarlier(event: AlertEvent): boolean {
    return this.#held.size > 0 && this.#byAlert.has(alertKeyOf(event));
  }

  /** Records an event that is published without asking. */
  pass(event: AlertEvent): void {
    this.#outcomes.set(hashOf(event), { outcome: "published", stateMs: this.#stateMs(event) });
  }

  add(
    proposal: Publication,
    replica: Replica,
    points: readonly LoggedPoint[],
    isFromPoint: boolean,
  ): void {
    if (this.#held.size >= HELD_EVENTS_MAX) this.release();
    const { event } = proposal;
    const [key, nowMs] = [alertKeyOf(proposal.event), this.#deps.clock.monoMs()];
    const queue = this.#byAlert.get(key) ?? [];
    const isLate = points[0]?.isLate === true;
    const pointCause = isLate ? "late point" : "point";
    const isOverwrite = isFromPoint && !replica.lacksState && this.#isOverwrite(proposal);
    const isReordered = isOverwrite
      ? this.#deps.peers.haveEvidence && isOvertaken(points[0], replica)
      : isFromPoint &&
        this.#isReordered(proposal, isLate || isSetBack(points[0], replica), queue.at(-1));
    const held: HeldEvent = {
      proposal,
      replica,
      points,
      cause: isFromPoint ? pointCause : "clock",
      isReordered,
      isOverwrite,
      wasInOrder: isInOrder(event, this.#deps.topics.lastState(event.topic, event.id)),
      gap: replica.gapAt(nowMs),
      lacksState: replica.lacksState,
      isOutdated: replica.isOutdated(nowMs),
      hash: isOverwrite && isReordered ? this.#outcomes.addOverwrite(hashOf(event)) : hashOf(event),
      previousMs: queue.at(-1)?.proposal.event.time.ms,
      responses: new Map(),
      sinceMs: nowMs,
      runningSinceMs: this.#running.read(),
    };
    queue.push(held);
    this.#held.add(held);
    this.#byAlert.set(key, queue);
    if (!this.#byHash.has(held.hash)) this.#byHash.set(held.hash, held);
    if (isFromPoint) this.#deps.journal.add(held);
    this.#schedule(0);
  }

  /** Responds to a member that has raised the event with this hash. */
  statusOf(from: MemberId, alert: AlertKey, hash: number): EventStatus {
    const held = this.#byHash.get(hash);
    const oldest = this.#byAlert.get(alertKeyOf(alert))?.[0];
    if (held === undefined) {
      const [earlierMs, stateMs] = [oldest?.proposal.event.time.ms ?? null, this.#stateMs(alert)];
      return { outcome: "none", earlierMs, stateMs, ...this.#outcomes.get(hash) };
    }
    // The member has raised the event since it responded.
    if (held.responses.get(from)?.peer?.evidence?.outcome === "none") {
      held.responses.delete(from);
      this.#schedule(0);
    }
    const earlierMs = held === oldest ? null : (held.previousMs ?? null);
    // The member waits until both of its topics have come as far, so both count here too.
    const reachedMs = this.#reachedMs(held.proposal);
    const stateMs = Number.isFinite(reachedMs) ? reachedMs : null;
    return { outcome: outcomeOf(held), earlierMs, stateMs };
  }

  /** Decides the events of a task, or all events, without asking. In doubt, an alert fires. */
  release(task?: string): void {
    for (const held of this.#held) {
      const { proposal, replica } = held;
      if (task !== undefined && task !== replica.task.id) continue;
      const lowers = proposal.event.level < proposal.previousLevel;
      const isUnsure = lowers ? isBehind(replica) || proposal.isRepair : proposal.isDeadman;
      this.#finish(held, isUnsure ? "dropped" : "published");
      if (isUnsure) proposal.overrule();
      else proposal.accept((event) => event);
    }
    this.#deps.journal.prune();
  }

  /**
   * True if one server would send the event after the alert's last one, although it is not newer.
   * Otherwise an older event only shows that this member lags.
   */
  #isReordered(proposal: Publication, isLate: boolean, previous: HeldEvent | undefined): boolean {
    const { peers, topics } = this.#deps;
    const { event, evaluatedMs } = proposal;
    if (!peers.haveEvidence || event.dataTime !== undefined) return false;
    return [topics.lastState(event.topic, event.id), previous?.proposal.event].some((last) => {
      if (last === undefined) return false;
      // A topic that has this very event may lack what other members have moved after it.
      const isNext = isLate ? isLater(event.time, last.time) : isInOrder(event, last);
      if (isNext && previous?.isReordered !== true) return false;
      const isBeyond = evaluatedMs > dataTimeOf(last).ms;
      return isLate || isBeyond || !hasSameTags(event, last);
    });
  }

  #isOverwrite({ event, isRepair, previousLevel }: Publication): boolean {
    if (isRepair || event.level === previousLevel) return false;
    const hash = hashOf({ ...event, level: previousLevel });
    return this.#byHash.has(hash) || this.#outcomes.hasCounted(hash);
  }

  #stateMs({ topic, id }: Pick<AlertKey, "topic" | "id">): number | null {
    return this.#deps.topics.lastState(topic, id)?.time.ms ?? null;
  }

  /** The time up to which both topics of the event have the alert. */
  #reachedMs({ event: { topic, id }, inline }: Publication): number {
    const times = [topic, inline || topic].map((one) => this.#stateMs({ topic: one, id }));
    return Math.min(...times.map((ms) => ms ?? Number.NEGATIVE_INFINITY));
  }

  #schedule(delayMs: number): void {
    const { clock } = this.#deps;
    const dueMs = clock.monoMs() + delayMs;
    if (this.#timer !== undefined && this.#timer.dueMs <= dueMs) return;
    this.#timer?.cancel();
    const cancel = clock.after(delayMs, () => {
      this.#timer = undefined;
      this.#step();
    });
    this.#timer = { dueMs, cancel };
  }

  /** Decides the events that need not wait, and asks about the others. */
  #step(): void {
    if (this.#held.size === 0) return;
    const { clock, journal, peers } = this.#deps;
    const [members, nowMs] = [peers.witnesses(), clock.monoMs()];
    const runningMs = this.#running.read();
    this.#schedule(RECHECK_MS);
    if (peers.areAwaited) {
      for (const held of this.#held) [held.sinceMs, held.runningSinceMs] = [nowMs, runningMs];
      return;
    }
    for (const queue of this.#byAlert.values()) {
      while (queue[0] !== undefined && this.#decide(queue[0], members, nowMs, runningMs));
    }
    journal.prune();
    while (this.#overruled.length > 0) peers.report(this.#overruled.splice(0, CHECKS_PER_CALL_MAX));
    for (const member of members) if (!this.#asking.has(member)) void this.#ask(member);
  }

  async #ask(member: MemberId): Promise<void> {
    const { clock, delayMs, peers } = this.#deps;
    const page = this.#due(member);
    if (page.length === 0) return;
    this.#asking.add(member);
    const results = await peers.checkWith(member, page.map(checkOf), delayMs);
    this.#asking.delete(member);
    if (results === undefined) return;
    const nowMs = clock.monoMs();
    for (const [i, { responses, sinceMs }] of page.entries()) {
      const staleMs = nowMs + Math.max(RECHECK_MIN_MS, (nowMs - sinceMs) / 4);
      responses.set(member, { peer: results[i], staleMs });
    }
    this.#step();
  }

  /** Returns the events to ask a member about. Those that it has never been asked about go first. */
  #due(member: MemberId): readonly HeldEvent[] {
    const nowMs = this.#deps.clock.monoMs();
    const [fresh, stale]: [HeldEvent[], HeldEvent[]] = [[], []];
    let nextMs = nowMs + RECHECK_MS;
    for (const held of this.#held) {
      const { staleMs } = held.responses.get(member) ?? {};
      if (staleMs === undefined) fresh.push(held);
      else if (staleMs <= nowMs) stale.push(held);
      else nextMs = Math.min(nextMs, staleMs);
      if (fresh.length >= CHECKS_PER_CALL_MAX) break;
    }
    this.#schedule(Math.max(RECHECK_MIN_MS, nextMs - nowMs));
    let marks = 0;
    return [...fresh, ...stale].slice(0, CHECKS_PER_CALL_MAX).filter(({ points }) => {
      marks += points.length;
      return marks <= MARKS_PER_CALL_MAX;
    });
  }

  /** Returns false if the event has to wait. */
  #decide(
    held: HeldEvent,
    members: readonly MemberId[],
    nowMs: number,
    runningMs: number,
  ): boolean {
    const { clock, delayMs, peers, syncTopics } = this.#deps;
    const { proposal, replica, responses } = held;
    // Each member's sequencer has the overwritten event, and gives this one the same position.
    if (held.isOverwrite && !held.isReordered) {
      this.#finish(held, "published");
      proposal.accept((event) => event);
      return true;
    }
    const waitedMs = nowMs - held.sinceMs;
    const claim = claimOf(held, clock.now().ms);
    const reachedMs = this.#reachedMs(proposal);
    // Checking a gap brings the levels that the event is compared with.
    const isUnchecked =
      replica.status === "unchecked" && replica.lacksState && replica.task.isRunning;
    let waits = waitedMs < RESPONSE_WAIT_MS && isUnchecked;
    // A starved member reads responses late, which must not make its peers look unresponsive.
    const ranMs = runningMs - held.runningSinceMs;
    const patienceMs =
      replica.hasMemory && replica.status !== "caught up" ? delayMs : RESPONSE_WAIT_MS;
    if (ranMs < patienceMs && members.some((id) => !responses.has(id))) waits = true;
    // A task without its state is probably wrong, and a busy member may know better.
    if (held.lacksState && replica.hasMemory && peers.isAnyLate && waitedMs < delayMs) waits = true;
    for (const { peer } of responses.values()) {
      if (peer === undefined || !members.includes(peer.member)) continue;
      const witness = witnessOf(held, peer, peers.self, reachedMs);
      // A member that responds, and is about to get better data, is worth a longer wait.
      const responds = nowMs - peer.atMs < RESPONSE_WAIT_MS;
      const isBetter = witness.standing === "ahead" || held.cause === "late point";
      const isAwaited = responds && isBetter && witness.reach === "pending";
      const waitMs = isAwaited && witness.sharing === "same" ? delayMs : RESPONSE_WAIT_MS;
      const verdict = verdictOf(claim, witness, waitedMs >= waitMs);
      const publishes = verdict === "counts" || verdict === "duplicate";
      // Events that the peer has published may still be on their way.
      const overtakes = reachedMs < (peer.evidence?.stateMs ?? reachedMs);
      if (publishes && waitedMs < RESPONSE_WAIT_MS && overtakes) {
        waits = true;
        // Only a topic's owners get the events that another member has moved.
        if (outcomeOf(held) !== "held" && waitedMs >= RECHECK_MS) void syncTopics(peer.member);
      } else if (verdict === "wait") waits = true;
      else if (verdict === "queue") waits ||= responds && waitedMs < delayMs;
      else if (verdict !== "counts") {
        this.#yield(held, peer, verdict);
        return true;
      }
    }
    if (waits && waitedMs < RESPONSE_WAIT_MS)
      this.#schedule(Math.ceil(RESPONSE_WAIT_MS - waitedMs));
    if (waits) return false;
    // Other members would leave the event to this one, although its topics do not get it.
    const isOmitted = outcomeOf(held) === "held as old" && hasLagged(held, members);
    this.#finish(held, isOmitted ? "dropped" : "published");
    proposal.accept((event, last) => {
      if (last === undefined || isInOrder(event, last)) return event;
      if (!held.isReordered) return hasLagged(held, members) ? undefined : event;
      // Other members have moved on, so the overwrite must not become the newest event.
      if (held.isOverwrite && dataTimeOf(last).ms !== dataTimeOf(event).ms) return event;
      return isSameEvent(event, last) ? undefined : placedAfterState(event, last);
    });
    return true;
  }

  #yield(held: HeldEvent, peer: PeerReplica, verdict: Objection | "duplicate"): void {
    const { clock, replicas } = this.#deps;
    const { cause, proposal, replica } = held;
    if (verdict === "duplicate") {
      // The other member may have published only an earlier copy of a point that all get twice.
      const ifLate = isOvertaken(held.points[0], replica) ? "yielded" : "dropped";
      const ifNew = outcomeOf(held) === "held" ? "published" : "yielded";
      this.#finish(held, cause === "late point" ? ifLate : ifNew);
      // A topic that the other member does not share still needs the event.
      proposal.accept((event, last) => (isInOrder(event, last) ? event : undefined));
      return;
    }
    this.#finish(held, "dropped");
    proposal.overrule();
    const hasDiverged = verdict === "first" || (verdict === "complete" && cause !== "clock");
    if (hasDiverged && replica.status === "caught up") {
      replica.miss("points", clock.monoMs());
      replicas.refresh(replica);
    }
    const agrees =
      peer.evidence?.outcome === "published" || peer.view?.level === proposal.event.level;
    if (!agrees) this.#report(held, peer, verdict);
  }

  #report({ proposal, replica }: HeldEvent, peer: PeerReplica, objection: Objection): void {
    const { overruled, peers } = this.#deps;
    const [self, other] = [peers.nameOf(), peers.nameOf(peer.member)];
    const gap = GAP_REASONS[replica.status === "caught up" ? "points" : replica.reason];
    const why: Record<Objection, string> = {
      complete: `it ${gap}`,
      first: "their states differ for the same points",
      replay: `${other} has already evaluated that time`,
      firing: `the data of ${other} is still ${levelName(peer.view?.level ?? proposal.previousLevel)}`,
      newer: `${other} has evaluated newer data`,
      alive: `${other} still gets points`,
    };
    const { topic, id, time, level } = proposal.event;
    const reason = `${self} was overruled by ${other}, because ${why[objection]}`;
    const event = { topic, id, time, level, reason };
    if (overruled.add(event)) this.#overruled.push(event);
  }

  #finish(held: HeldEvent, outcome: Decided["outcome"]): void {
    const { journal, superseded } = this.#deps;
    const { event, inline } = held.proposal;
    const key = alertKeyOf(event);
    const queue = this.#byAlert.get(key) ?? [];
    if (queue[0] === held) queue.shift();
    else queue.splice(queue.indexOf(held), 1);
    if (queue.length === 0) this.#byAlert.delete(key);
    if (this.#byHash.get(held.hash) === held) this.#byHash.delete(held.hash);
    this.#held.delete(held);
    this.#outcomes.set(held.hash, { outcome, stateMs: this.#stateMs(event) });
    journal.finish(held);
    for (const topic of [event.topic, inline]) superseded(topic, event.id);
  }
}

/**
 * Tracks the sends that this member has started, each identified by a ticket.
 *
 * A send can be withdrawn until its request reaches the receiver. The other owners get a `hold`
 * message for it with each heartbeat, or immediately if they would not expect this member to send.
 */

import type { Host } from "../components.ts";
import type { Reason } from "../counters.ts";
import { HOLD_TRUST_DELAYS, HOLDS_AT_ONCE_MAX, HOLDS_PER_DELAY } from "../limits.ts";
import type { Work } from "../pending/pending-event.ts";
import type { LaneId } from "../protocol/peer-messages.ts";

type SendsHost = Host<"completions" | "dispatch" | "outbox" | "pulls">;

export class Sends {
  readonly #host: SendsHost;
  readonly #sending = new Map<number, Work>();
  #tickets = 0;
  #hasBeat = false;
  /** The end of the period that `hurry` starts, in core time. */
  #hurriedUntil = Number.NEGATIVE_INFINITY;
  /** Takeover counts for rank 1, rank 2, and all higher ranks including stand-ins. */
  readonly #takeovers: [number, number, number] = [0, 0, 0];
  #primary = 0;

  constructor(host: SendsHost) {
    this.#host = host;
  }

  /**
   * Returns the number of sends started as first owner and by takeover, including the counts by
   * rank.
   */
  counters(): Readonly<Record<string, number>> {
    const [first, second, further] = this.#takeovers;
    return {
      "primary-handle-count": this.#primary,
      "secondary-handle-count": first + second + further,
      takeovers_rank_1: first,
      takeovers_rank_2: second,
      takeovers_rank_3_up: further,
    };
  }

  get size(): number {
    return this.#sending.size;
  }

  all(): readonly Work[] {
    return [...this.#sending.values()];
  }

  get(ticket: number): Work | undefined {
    return this.#sending.get(ticket);
  }

  /** True if a shared event of the topic is being sent. */
  isSending(topic: string): boolean {
    for (const { lane, held } of this.#sending.values()) {
      if (lane.topic === topic && !held.solo) return true;
    }
    return false;
  }

  /** Yields the queues that this member is currently sending for. */
  *holds(): Iterable<LaneId> {
    for (const { lane, held } of this.#sending.values()) if (!held.local) yield lane;
  }

  begin(work: Work, why: Reason): void {
    const host = this.#host;
    const ticket = ++this.#tickets;
    work.state = "sending";
    work.ticket = ticket;
    this.#sending.set(ticket, work);
    host.counts.add(why);
    this.#countRank(work);
    const { event } = work.held;
    const mayBeSent = this.#mayBeSent(work);
    host.outputs.push({ kind: "start", ticket, event, handler: work.handler, mayBeSent });
    if (work.held.solo) return;
    const isExpected = why === "sent_by_rank_0" && !this.#isLate(work) && !this.#wasAnothers(work);
    if (!isExpected) this.sayHold(work);
    work.holdAt = this.#holdAt();
    this.saysHolds();
  }

  /** Stops tracking a send, whatever its outcome. */
  end(work: Work): void {
    this.#sending.delete(work.ticket);
    work.ticket = 0;
  }

  /** Withdraws a send. Returns false if its request has already started. */
  takeBack(work: Work): boolean {
    if (!this.isWaiting(work)) return false;
    this.#stop(work);
    this.#host.counts.add("send_withdrawn");
    return true;
  }

  /** Aborts a send whose outcome no longer matters, or cannot be awaited. */
  cutOff(work: Work, reason: "send_cancelled_leaving" | "send_cancelled_done_elsewhere"): void {
    this.#stop(work);
    this.#host.counts.add(reason);
  }

  #stop(work: Work): void {
    const { outputs, ports } = this.#host;
    if (!outputs.dropStart(work.ticket)) ports.cancel(work.ticket);
    this.end(work);
    work.state = "waiting";
  }

  /** True if the send's request has not started yet. */
  isWaiting({ state, ticket }: Work): boolean {
    const { outputs, ports } = this.#host;
    return state !== "sending" || outputs.hasStart(ticket) || ports.waitOf(ticket) !== undefined;
  }

  /** Sends a `hold` message to the other owners. */
  sayHold(work: Work): void {
    const { counts, outbox, ports } = this.#host;
    const { topic, id, handler } = work.lane;
    if (this.#host.planted("no-hold")) return;
    counts.add("heartbeats_sent");
    const pace = ports.waitOf(work.ticket);
    const isAsked = pace !== undefined && pace.pausedMs + pace.gapMs + (pace.dueMs ?? 0) > 0;
    const queued = this.isWaiting(work) ? { queued: true, ...(isAsked ? { pace } : {}) } : {};
    outbox.tellOwners(work.held, { kind: "hold", topic, id, handler, ...queued } as const);
  }

  /** Starts the heartbeat, which sends `hold` for all started and blocked sends. */
  saysHolds(): void {
    if (this.#hasBeat) return;
    this.#hasBeat = true;
    const { delayMs, now, timers } = this.#host;
    timers.set(now() + delayMs / HOLDS_PER_DELAY, () => {
      this.#hasBeat = false;
      this.#beat();
    });
  }

  /**
   * Sends the `hold` messages. In a long queue they are less frequent, because peers see its
   * progress.
   */
  #beat(): void {
    const { dispatch, now } = this.#host;
    let said = 0;
    for (const work of [...this.#sending.values(), ...dispatch.runner.blocked()]) {
      if (work.held.solo) continue;
      this.saysHolds();
      if (said >= HOLDS_AT_ONCE_MAX && now() < work.holdAt && this.isWaiting(work)) continue;
      this.sayHold(work);
      work.holdAt = this.#holdAt();
      said++;
    }
  }

  /** Staggers the `hold` messages of events that arrived together. */
  #holdAt(): number {
    const { delayMs, now, random } = this.#host;
    return now() + (HOLD_TRUST_DELAYS - 0.5 - random.float()) * delayMs;
  }

  /**
   * Announces the next sends immediately, because the other owners have already been waiting for
   * them.
   */
  hurry(): void {
    this.#hurriedUntil = this.#host.now() + this.#host.delayMs / HOLDS_PER_DELAY;
  }

  /**
   * True if another owner's attempt failed, or the first owner became unresponsive while it had the
   * event.
   */
  #mayBeSent({ failed, held, never }: Work): boolean {
    const { now, pulls, rankings, self } = this.#host;
    for (const member of failed) if (!never.has(member)) return true;
    const { firstOwner = self, receivedAt } = held;
    if (firstOwner === self || never.has(firstOwner)) return false;
    const answeredAgo = pulls.ages().get(firstOwner) ?? Number.POSITIVE_INFINITY;
    return rankings.isAway(firstOwner) || now() - answeredAgo < receivedAt;
  }

  #countRank({ held, lane }: Work): void {
    const { rankings, self } = this.#host;
    const rank = held.solo ? 0 : rankings.of(lane.topic).home.indexOf(self);
    if (rank === 0) {
      this.#primary++;
      return;
    }
    this.#takeovers[rank === 1 ? 0 : rank === 2 ? 1 : 2]++;
  }

  /** True if the other owners have already waited a while for this event. */
  #isLate({ held }: Work): boolean {
    const { delayMs } = this.#host;
    const waited = this.#host.now() - held.receivedAt;
    return held.receivedAt < this.#hurriedUntil || waited >= delayMs / HOLDS_PER_DELAY;
  }

  /**
   * True if another owner sent the alert's last event. It may send the next one too, unless it gets
   * a `hold`.
   */
  #wasAnothers({ lane }: Work): boolean {
    const last = this.#host.completions.last(lane.topic, lane.id, lane.handler);
    return last !== undefined && last.by !== this.#host.self;
  }
}

/**
 * The sends this member has begun: started with a ticket, announced to the waiting owners, taken back or cut off.
 *
 * A send *waits* until something has gone to its receiver; until then it can be taken back as if it had not begun. The other
 * owners learn at each beat who works on what (HOLD), and at once when they may not expect this member to send.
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
  /** See `hurry`; core time. */
  #hurriedUntil = Number.NEGATIVE_INFINITY;
  /** Takeovers by rank among the home owners: 1, 2, further ones and stand-ins. */
  readonly #takeovers: [number, number, number] = [0, 0, 0];
  #primary = 0;

  constructor(host: SendsHost) {
    this.#host = host;
  }

  /** Sends started as first home owner, as a later one, and those by rank. */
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

  /** Is something of the topic being sent for more than this member? */
  isSending(topic: string): boolean {
    for (const { lane, held } of this.#sending.values()) {
      if (lane.topic === topic && !held.solo) return true;
    }
    return false;
  }

  /** Lanes this member is sending for right now. */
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

  /** A send is over, however it ended. */
  end(work: Work): void {
    this.#sending.delete(work.ticket);
    work.ticket = 0;
  }

  /** Takes a send back that waits; false when something has gone to its receiver. */
  takeBack(work: Work): boolean {
    if (!this.isWaiting(work)) return false;
    this.#stop(work);
    this.#host.counts.add("send_withdrawn");
    return true;
  }

  /** Ends a send whose outcome does not matter any more, or cannot be waited for. */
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

  /** Has nothing gone to its receiver yet? */
  isWaiting({ state, ticket }: Work): boolean {
    const { outputs, ports } = this.#host;
    return state !== "sending" || outputs.hasStart(ticket) || ports.waitOf(ticket) !== undefined;
  }

  /** Informs the other owners that this member works on a lane. */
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

  /** From now on the other owners learn at each beat what this member works on, or is held back from. */
  saysHolds(): void {
    if (this.#hasBeat) return;
    this.#hasBeat = true;
    const { delayMs, now, timers } = this.#host;
    timers.set(now() + delayMs / HOLDS_PER_DELAY, () => {
      this.#hasBeat = false;
      this.#beat();
    });
  }

  /** Sends the HOLDs. When very many events wait, those for each are rare: the others see that the handler sends some events. */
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

  /** Events that came together are not spoken of all at once. */
  #holdAt(): number {
    const { delayMs, now, random } = this.#host;
    return now() + (HOLD_TRUST_DELAYS - 0.5 - random.float()) * delayMs;
  }

  /** The others have waited longer than this member for the next sends: it says at once when it begins with one. */
  hurry(): void {
    this.#hurriedUntil = this.#host.now() + this.#host.delayMs / HOLDS_PER_DELAY;
  }

  /** Has another owner's attempt failed, or did the first owner go silent with the event? */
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

  /** The others have waited for a sign of life for some time. */
  #isLate({ held }: Work): boolean {
    const { delayMs } = this.#host;
    const waited = this.#host.now() - held.receivedAt;
    return held.receivedAt < this.#hurriedUntil || waited >= delayMs / HOLDS_PER_DELAY;
  }

  /** The owner that sent the last event of this ID may go on with the next one, unless it learns that it is taken. */
  #wasAnothers({ lane }: Work): boolean {
    const last = this.#host.completions.last(lane.topic, lane.id, lane.handler);
    return last !== undefined && last.by !== this.#host.self;
  }
}

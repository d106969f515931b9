/**
 * Asks the other members what they have sent before this member takes over from an earlier owner that is silent.
 *
 * That owner may be well and cut off from this member alone: members that reach both know what it has sent. One round of
 * questions serves all events that are due soon, and holds back nothing but takeovers.
 */

import type { MemberId } from "#cluster/ports.ts";
import type { Host } from "../components.ts";
import { GRACE_MS } from "../limits.ts";

type QuestionsHost = Host<"dispatch" | "pulls">;

interface Round {
  /** Core time. */
  readonly begunAt: number;
  readonly waitsFor: Set<MemberId>;
}

export class Questions {
  readonly #host: QuestionsHost;
  #round: Round | undefined;
  /** When the last round that has ended began; core time. */
  #askedAt = Number.NEGATIVE_INFINITY;

  constructor(host: QuestionsHost) {
    this.#host = host;
  }

  /**
   * The others are asked so long before an event is due, and left so long to answer, ms. A round that is under way then began
   * late enough for this event, too.
   */
  get aheadMs(): number {
    return Math.min(GRACE_MS, this.#host.delayMs / 4);
  }

  /** Have the others said what they did with an event that is due then? They had it for half of the delay at least. */
  isAnswered(dueAt: number): boolean {
    return this.#askedAt >= dueAt - this.#host.delayMs / 2;
  }

  /** Begins a round, unless one is under way. */
  ask(): void {
    if (this.#round !== undefined) return;
    const { counts, now, others, isLinked, pulls, timers } = this.#host;
    const asked = others().filter(isLinked);
    const round = { begunAt: now(), waitsFor: new Set(asked) };
    this.#round = round;
    counts.add("asked_before_takeover");
    timers.set(now() + this.aheadMs, () => this.#end(round));
    for (const member of asked) pulls.ask(member);
    if (asked.length === 0) this.#end(round);
  }

  /** The member has said what it did, or cannot be asked. */
  answered(member: MemberId): void {
    const round = this.#round;
    if (round?.waitsFor.delete(member) === true && round.waitsFor.size === 0) this.#end(round);
  }

  #end(round: Round): void {
    if (this.#round !== round) return;
    this.#round = undefined;
    this.#askedAt = round.begunAt;
    this.#host.dispatch.runner.runAsked();
  }
}

/**
 * Delays events while their producers disagree. `producer-arbiter.ts` has the rules.
 *
 * Only the first acting owner decides, because two owners could decide differently. The other
 * owners track the producers so that they can take over, and are informed of dropped events. An
 * event is delayed for less than `delay-per-member`, so the next owner learns the decision before
 * its turn.
 */

import type { AlertEvent } from "#alert/event.ts";
import type { MemberId } from "#cluster/ports.ts";
import type { Host } from "../components.ts";
import { KEPT_BACK_MAX, KEPT_SHARE } from "../limits.ts";
import type { Held } from "../pending/pending-event.ts";
import type { Before } from "../protocol/peer-messages.ts";
import { stampOf } from "../stamp.ts";
import { Leads, type Said, type Verdict } from "./producer-arbiter.ts";

type KeptHost = Host<"acceptance" | "dispatch" | "events" | "runners">;

export class KeptEvents {
  readonly #host: KeptHost;
  readonly #leads: Leads;
  readonly #kept = new Map<Said, Held>();

  constructor(host: KeptHost) {
    this.#host = host;
    const { delayMs } = host;
    this.#leads = new Leads({
      delayMs,
      now: () => host.now(),
      isActive: (member, topic) => this.#isActive(member, topic),
      decided: (said, how) => this.#decided(said, how),
    });
  }

  get size(): number {
    return this.#kept.size;
  }

  /** Reports a new event that this member has raised. */
  say(held: Held): Verdict {
    const { self } = this.#host;
    const { topic, id } = held.event;
    held.before = this.#leads.lastOf(topic, id, self) ?? "first";
    return this.judge(held, self, held.before);
  }

  /**
   * Reports that this member has raised an already known event. Returns its previous event for the
   * alert.
   */
  sayKnown(event: AlertEvent): Before {
    const { self } = this.#host;
    const before = this.#leads.lastOf(event.topic, event.id, self) ?? "first";
    this.note(self, event, before);
    return before;
  }

  /** True if the alert's producers are known to disagree. */
  isDisputed({ topic, id }: AlertEvent): boolean {
    return this.#leads.isDisputed(topic, id);
  }

  /**
   * True if the event was dropped as another producer's duplicate, but is a real change for this
   * producer.
   */
  isOverruled(event: AlertEvent, producer: MemberId, last: Before): boolean {
    const { topic, id } = event;
    const before = producer === this.#host.self ? this.#leads.lastOf(topic, id, producer) : last;
    return this.#leads.isOverruled(saidBy(producer, event, before, true));
  }

  /** Records that a producer has raised an already known event. */
  note(producer: MemberId, event: AlertEvent, last: Before): void {
    if (last === undefined) return;
    this.#leads.said(saidBy(producer, event, last, false), false);
  }

  /**
   * Decides whether to accept a producer's new event. A delayed event is decided later, by
   * callback.
   */
  judge(held: Held, producer: MemberId, last: Before): Verdict {
    if (last === undefined) return "take";
    const { counts, delayMs, now, rankings, self, timers } = this.#host;
    const said = saidBy(producer, held.event, last, true);
    const isFirst = rankings.of(said.topic).acting[0] === self;
    const verdict = this.#leads.said(said, isFirst && this.#kept.size < KEPT_BACK_MAX);
    if (verdict !== "keep") return verdict;
    counts.add("kept_for_lead");
    held.kept = said;
    this.#kept.set(said, held);
    timers.set(now() + KEPT_SHARE * delayMs, () => {
      if (held.kept === said) this.#leads.expire(said);
    });
    return verdict;
  }

  /** Stops tracking an event that was accepted or dropped for another reason. */
  letGo(held: Held): void {
    const { kept } = held;
    if (kept === undefined) return;
    held.kept = undefined;
    this.#kept.delete(kept);
    this.#leads.forgetKept(kept);
  }

  forgetTopic(topic: string): void {
    this.#leads.forgetTopic(topic);
  }

  #isActive(member: MemberId, topic: string): boolean {
    const { rankings, self } = this.#host;
    return (member === self || !rankings.isAway(member)) && this.#runs(member, topic);
  }

  /** True unless the member is known not to run the topic's task. */
  #runs(member: MemberId, topic: string): boolean {
    const { isInline, runners, self } = this.#host;
    if (!isInline(topic)) return true;
    return member === self ? runners.isOpen(topic) : runners.isInGroup(topic, member);
  }

  #decided(said: Said, how: "take" | "drop"): void {
    const held = this.#kept.get(said);
    if (held === undefined) return;
    this.letGo(held);
    if (how === "drop") this.#host.events.dropKept(held, "lead_said_same");
    else {
      const { acceptance, counts, dispatch } = this.#host;
      counts.add("kept_taken");
      dispatch.sends.hurry();
      acceptance.becomeOwner(held);
    }
  }
}

function saidBy(producer: MemberId, event: AlertEvent, last: Before, isNew: boolean): Said {
  const { topic, id } = event;
  const before = last === "first" ? undefined : last;
  return { topic, id, stamp: stampOf(event), producer, before, isNew };
}

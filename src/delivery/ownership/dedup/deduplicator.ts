/**
 * Receives and deduplicates events, whether they are raised here, sent by a peer, or loaded from
 * disk.
 *
 * A duplicate of a pending or recently settled event is counted and acknowledged. A new event
 * becomes pending, with this member as an owner, or as a watcher if other members own the topic. An
 * event that a peer sends here is accepted even if this member does not consider itself an owner.
 */

import { type AlertEvent, eventKey } from "#alert/event.ts";
import type { MemberId } from "#cluster/ports.ts";
import { compareTime, type Time } from "#lib/time.ts";
import type { Host } from "../components.ts";
import { addSource, type Held } from "../pending/pending-event.ts";
import type { PendingRow } from "../ports.ts";
import type { Before } from "../protocol/peer-messages.ts";
import { compareStamps, stampOf } from "../stamp.ts";
import type { Verdict } from "./producer-arbiter.ts";
import { beforeLate, lateEvent, repeatedEvent } from "./resend-event.ts";

type IntakeHost = Host<
  | "acceptance"
  | "completions"
  | "dispatch"
  | "events"
  | "firstWord"
  | "journal"
  | "kept"
  | "outbox"
  | "persistence"
  | "recent"
  | "runners"
  | "watchers"
>;

export class Intake {
  readonly #host: IntakeHost;
  /** A counter that gives each solo event a unique key. */
  #solo = 0;

  constructor(host: IntakeHost) {
    this.#host = host;
  }

  /** Publishes an event that was raised on this member. */
  publish(event: AlertEvent, scope: "cluster" | "local"): void {
    const { counts, events, journal, kept, persistence, recent, runners, self } = this.#host;
    const { isDivided = false } = event;
    const alone = this.#host.isAlone() && !isDivided;
    const isShared = isDivided ? runners.isOpen(event.topic) : runners.isShared(event.topic);
    const inline = scope === "local" && !alone && isShared;
    const local = scope === "local" && !inline;
    const solo = local || alone;
    // The original of a late event has already been recorded and reported to the arbiter.
    const isLate = event.owedTo !== undefined;
    // Events from a partitioned source have only one producer, so there is nothing to arbitrate.
    const isSaid = !solo && !isLate && !isDivided;
    if (inline && !isLate) this.#host.ports.record(event);
    const key = this.#key(event, solo);
    const known = events.get(key);
    if (known !== undefined) {
      counts.add("duplicate_pending");
      if (isSaid) known.before = kept.sayKnown(event);
      if (!known.producer) this.#becomeProducer(known);
      return;
    }
    if (recent.isSettled(key, event, self, undefined)) {
      counts.add("duplicate_settled");
      if (isSaid) kept.sayKnown(event);
      return;
    }
    const held = events.hold(key, event, { solo, local, inline, producer: true });
    journal.expect(held);
    this.#placePublished(held, isSaid ? kept.say(held) : "take");
    if (held.role === "watcher") persistence.watch(held);
  }

  /**
   * Publishes a deferred event for one handler, unless another owner has sent it in the meantime.
   */
  sendDeferred(event: AlertEvent, handler: string): void {
    const { completions } = this.#host;
    const last = completions.last(event.topic, event.id, handler);
    const stamp = stampOf(beforeLate(event, handler));
    const isTold = last !== undefined && compareStamps(stamp, last.stamp) <= 0;
    // On a standalone member, timestamps may run backwards, so a newer completion proves nothing.
    if (isTold && !this.#host.isAlone()) this.#host.ports.ended(event, handler, "done");
    else this.#publishLate(lateEvent(event, handler), handler);
  }

  /**
   * Makes a handler send an alert again, with a key later than both `since` and its last
   * completion.
   */
  resend(event: AlertEvent, handler: string, since: Time): void {
    const { toldTime = event.time } = event;
    const last = this.#host.completions.last(event.topic, event.id, handler)?.stamp;
    const isTold = last !== undefined && compareTime(last.ms, last.ns, since.ms, since.ns) >= 0;
    const time = isTold ? { ms: last.ms, ns: last.ns } : since;
    const placed = { ...event, time, toldTime };
    // Without a known completion, use a late event, which is skipped if the handler has already
    // sent it.
    this.#publishLate((isTold ? repeatedEvent : lateEvent)(placed, handler), handler);
  }

  #publishLate(late: AlertEvent, handler: string): void {
    const { ports, recent } = this.#host;
    const key = eventKey(late);
    if (recent.has(key)) {
      // Another owner has already settled this event.
      ports.ended(late, handler, recent.toldOf(key).includes(handler) ? "done" : "deferred");
    } else this.publish(late, this.#host.isInline(late.topic) ? "local" : "cluster");
  }

  /**
   * Handles an event from a peer. `passed` means that it came in a `pass` message. For `before`,
   * see `Batch`.
   */
  receive(from: MemberId, event: AlertEvent, before: Before, passed = false): void {
    const { events, kept, recent } = this.#host;
    const key = eventKey(event);
    if (recent.isSettled(key, event, from, before)) {
      this.#answerSettled(key, from, event, before);
      return;
    }
    const known = events.get(key);
    if (known !== undefined) {
      this.#receiveKnown(known, from, event, before);
      return;
    }
    const inline = this.#host.isInline(event.topic);
    if (inline && !this.#takesInline(from, event.topic, passed)) {
      if (!passed) this.#refuseInline(from, event);
      return;
    }
    const held = events.hold(key, event, { solo: false, local: false, inline, producer: false });
    this.#markSource(held, from, before);
    if (passed) this.#host.ports.takenOver(event);
    this.#countStrangeOwner(event.topic);
    this.#takeIn(held, kept.judge(held, from, before));
    if (held.settled) return;
    if (this.#host.isLeaving()) this.#giveOn(held);
    this.#host.persistence.storeIfAlone(held);
  }

  /** Resumes an event that was still pending when the previous process ended. */
  recover({ row, event, local, left }: PendingRow): void {
    const { counts, events, journal } = this.#host;
    counts.add("pending_recovered");
    const solo = local || (this.#host.isAlone() && event.isDivided !== true);
    const inline = !local && this.#host.isInline(event.topic);
    const key = this.#key(event, solo);
    if (events.has(key)) {
      journal.removeRow(row);
      return;
    }
    const held = events.hold(key, event, { solo, local, inline, producer: true });
    held.row = row;
    held.isStored = true;
    held.only = left;
    this.#placePublished(held, "take");
  }

  /** A solo event cannot be a duplicate, so a counter is enough as its key. */
  #key(event: AlertEvent, solo: boolean): string {
    return solo ? `#${++this.#solo}` : eventKey(event);
  }

  #placePublished(held: Held, verdict: Verdict): void {
    const { firstWord, persistence, rankings, self, watchers } = this.#host;
    const { acting } = rankings.of(held.event.topic);
    held.epoch = rankings.epoch;
    if (!held.solo) firstWord.raised(held);
    if (held.solo || acting.includes(self)) this.#takeIn(held, verdict);
    else watchers.watch(held);
    persistence.storeIfAlone(held);
  }

  #becomeProducer(held: Held): void {
    held.producer = true;
    held.epoch = this.#host.rankings.epoch;
    if (!held.solo) this.#host.firstWord.raised(held);
  }

  #takeIn(held: Held, verdict: Verdict): void {
    if (verdict === "take") this.#host.acceptance.becomeOwner(held);
    else if (verdict === "drop") this.#host.events.dropKept(held, "lead_said_late");
  }

  #answerSettled(key: string, from: MemberId, event: AlertEvent, before: Before): void {
    const { counts, kept, outbox, recent } = this.#host;
    const told = recent.toldOf(key);
    counts.add("duplicate_settled");
    if (before !== undefined) this.#host.firstWord.saidSettled(key, from);
    kept.note(from, event, before);
    outbox.tellSettled(from, event, told);
    outbox.tellStandIns(event, told);
  }

  #receiveKnown(known: Held, from: MemberId, event: AlertEvent, before: Before): void {
    const { acceptance, counts, kept } = this.#host;
    counts.add("duplicate_pending");
    this.#markSource(known, from, before);
    kept.note(from, event, before);
    const isFree = known.role === "watcher" && known.kept === undefined;
    if (isFree && !this.#host.isLeaving()) acceptance.becomeOwner(known);
  }

  #markSource(held: Held, from: MemberId, before: Before): void {
    addSource(held, from);
    held.copies.set(from, before === undefined ? "came" : "said");
    if (before !== undefined) this.#host.firstWord.said(held, from);
    this.#host.journal.markSafe(held);
  }

  #countStrangeOwner(topic: string): void {
    const { counts, rankings, self } = this.#host;
    const { acting, home } = rankings.of(topic);
    if (!acting.includes(self)) counts.add("event_for_non_owner");
    else if (!home.includes(self)) counts.add("stand_in");
  }

  /**
   * Passes on an event that arrived while this member is leaving, so that the others do not wait
   * for it.
   */
  #giveOn(held: Held): void {
    this.#host.outbox.sendToOwners(held);
    this.#host.dispatch.handOver([held], "finish claimed");
  }

  /** True if the inline topic is open here, with the same handlers as on the sender. */
  #takesInline(from: MemberId, topic: string, passed: boolean): boolean {
    const { runners } = this.#host;
    return runners.isOpen(topic) && (passed || runners.isInGroup(topic, from));
  }

  #refuseInline(from: MemberId, event: AlertEvent): void {
    const { counts, outbox, self } = this.#host;
    counts.add("inline_passed");
    outbox.tell(from, { kind: "pass", event, handlers: null, failed: [self] });
  }
}

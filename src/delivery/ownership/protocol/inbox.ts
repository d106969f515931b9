/**
 * Applies the `done`, `hold`, `pass` and `settled` messages of other members.
 *
 * Any message can arrive twice, out of order, or before its event.
 */

import { eventKey } from "#alert/event.ts";
import type { MemberId } from "#cluster/ports.ts";
import type { Host } from "../components.ts";
import { addTold, type Held } from "../pending/pending-event.ts";
import { keyOf } from "../stamp.ts";
import type {
  Batch,
  DoneNotice,
  HoldNotice,
  Notice,
  PassNotice,
  SettledNotice,
} from "./peer-messages.ts";

type NoticeInboxHost = Host<
  "acceptance" | "dispatch" | "events" | "intake" | "outbox" | "pullAnswers" | "recent"
>;

export class NoticeInbox {
  readonly #host: NoticeInboxHost;

  constructor(host: NoticeInboxHost) {
    this.#host = host;
  }

  /** Applies a peer's batch, messages first and then events. */
  received(from: MemberId, { before, events, notices }: Batch): void {
    const { dispatch, intake } = this.#host;
    dispatch.runner.together(() => {
      for (const notice of notices) this.#apply(from, notice);
      events.forEach((event, i) => {
        intake.receive(from, event, before?.[i]);
      });
    });
  }

  /**
   * True if the sender needs a prompt acknowledgement. Only the highest-ranked other owner must
   * give one, because a single copy makes an event safe.
   */
  isAwaited(from: MemberId, { before, events }: Batch): boolean {
    const { rankings, self } = this.#host;
    return events.some(({ topic }, i) => {
      const { acting } = rankings.of(topic);
      const foremost = acting[0] === from ? acting[1] : acting[0];
      return before?.[i] === undefined || foremost === self || !acting.includes(self);
    });
  }

  #apply(from: MemberId, notice: Notice): void {
    switch (notice.kind) {
      case "done":
        if (!this.#host.planted("ignores-done")) this.#done(from, notice);
        return;
      case "hold":
        this.#held(from, notice);
        return;
      case "pass":
        this.#passed(from, notice);
        return;
      case "settled":
        if (notice.dropped === true) this.#dropped(notice);
        else this.#settled(from, notice);
        return;
    }
  }

  #held(from: MemberId, notice: HoldNotice): void {
    const { pace, topic, handler } = notice;
    const isGrouped = pace?.dueMs !== undefined;
    if (pace !== undefined && !isGrouped) this.#host.ports.heardPace(topic, handler, pace);
    const how = isGrouped ? "grouped" : notice.queued === true ? "queued" : "sending";
    this.#host.dispatch.hold(notice, from, how, pace?.pausedMs);
  }

  #done(from: MemberId, notice: DoneNotice): void {
    const { dispatch, events } = this.#host;
    const { topic, id, stamp } = notice;
    const held = events.get(keyOf(topic, id, stamp));
    // Forward completions to stand-ins that only this member knows of. Only new ones are forwarded,
    // to prevent loops.
    const isOpen = held?.works.some(({ handler }) => handler === notice.handler) === true;
    if (isOpen && !held.solo) this.#forward(held, from, notice);
    dispatch.done(notice, "notice");
  }

  /** A `pass` message includes the event, in case this member has missed it. */
  #passed(from: MemberId, notice: PassNotice): void {
    const { acceptance, dispatch, events, intake } = this.#host;
    const key = eventKey(notice.event);
    if (!events.has(key)) intake.receive(from, notice.event, undefined, true);
    const held = events.get(key);
    if (held === undefined) {
      dispatch.letGo(notice);
      this.#declined(key, notice);
      return;
    }
    if (held.role === "watcher") acceptance.takeOver(held);
    dispatch.passed(held, notice);
  }

  /**
   * Responds to a `pass` for an event that was settled here without being sent. Otherwise the other
   * owners would wait for this member, and never conclude that all have failed.
   */
  #declined(key: string, notice: PassNotice): void {
    const { outbox, rankings, recent, self } = this.#host;
    const { acting } = rankings.of(notice.event.topic);
    // A `pass` without `never` comes from a leaving member, which has not tried to send.
    if (notice.never === undefined || notice.failed.includes(self)) return;
    if (!acting.includes(self) || !recent.has(key)) return;
    const told = recent.toldOf(key);
    const handlers = notice.handlers?.filter((handler) => !told.includes(handler)) ?? [];
    if (handlers.length === 0) return;
    const answer = { ...notice, handlers, failed: [...notice.failed, self] };
    for (const member of acting) if (member !== self) outbox.tell(member, answer);
  }

  /** Drops an event that the first owner has rejected as another producer's duplicate. */
  #dropped({ topic, id, stamp }: SettledNotice): void {
    const { events, ports, recent } = this.#host;
    const key = keyOf(topic, id, stamp);
    const held = events.get(key);
    const { ms, ns, level } = stamp;
    ports.overruled(topic, id, { time: { ms, ns }, level });
    if (held === undefined) {
      // Remember the key, because the event itself may still be in transit.
      if (!recent.has(key)) recent.rememberDropped(key);
      return;
    }
    events.drop(held, "lead_said_same");
    if (held.settled && held.done.length === 0) recent.rememberDropped(key);
  }

  #settled(from: MemberId, { topic, id, stamp, done }: SettledNotice): void {
    const { dispatch, events, rankings, self } = this.#host;
    const held = events.get(keyOf(topic, id, stamp));
    if (held === undefined) return;
    for (const handler of done) {
      const entry = { topic, id, handler, stamp, by: from };
      if (held.role === "owner") dispatch.done(entry, "settled");
      else this.#host.pullAnswers.witnessed(entry);
      this.#forward(held, from, { kind: "done", ...entry });
    }
    const { acting } = rankings.of(topic);
    const isFormer = !acting.includes(self) && acting.includes(from);
    // A former stand-in need not send an event that the owner has settled.
    if (held.role === "owner" && isFormer) dispatch.drop(held, "settled_by_owner");
    if (held.role === "watcher" && !this.#host.planted("keeps-copies")) {
      addTold(held, ...done);
      events.settle(held, "settled_by_owner");
    }
  }

  /** Forwards a message if the owners have changed, because its sender may not know all of them. */
  #forward(held: Held, from: MemberId, notice: Notice): void {
    const { counts, outbox, rankings } = this.#host;
    if (held.epoch === rankings.epoch) return;
    for (const member of held.copies.receivers()) {
      if (member === from) continue;
      counts.add("settled_forwarded");
      outbox.tell(member, notice);
    }
  }
}

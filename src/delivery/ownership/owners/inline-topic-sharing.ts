/**
 * The inline topics of this member's tasks among those of the others: opened, shared, closed without a gap.
 *
 * Opening informs the others, and sends nothing for a moment if one of them runs the topic, too. Closing passes on sends that
 * have not begun, waits for the others, and only then withdraws. A topic that is opened anew in between goes on as before.
 */

import { digestOf } from "#cluster/placement/ranking.ts";
import type { Host } from "../components.ts";
import { GRACE_MS, INLINE_DRAIN_LOOK_MS, INLINE_QUIET_MS, LEAVE_MAX_MS } from "../limits.ts";
import { Announcements } from "./announcements.ts";

type InlineHost = Host<"dispatch" | "events" | "placement" | "runners">;

export class InlineTopics {
  readonly #host: InlineHost;
  readonly announcements: Announcements;
  /** Looks at closed topics; the value distinguishes a later look from an earlier one. */
  readonly #closing = new Map<string, number>();
  #looks = 0;

  constructor(host: InlineHost) {
    this.#host = host;
    this.announcements = new Announcements({
      ...host,
      tell: (to, announcement) => host.outputs.push({ kind: "announce", to, announcement }),
      changed: (topics) => host.placement.groupsChanged(topics),
    });
  }

  /**
   * Where one of the members that run a task acts for all: does no other run it, is it this one, or another? While this
   * member cannot know yet, it is another.
   */
  actingFor(topic: string): "alone" | "first" | "other" {
    const { dispatch, rankings, runners, self } = this.#host;
    if (this.#host.isAlone()) return "alone";
    const mayAct = dispatch.runner.mayClaim() === "yes";
    if (!mayAct || this.#host.now() < runners.quietUntil(topic)) return "other";
    if (rankings.of(topic).acting[0] !== self) return "other";
    return runners.isShared(topic) ? "first" : "alone";
  }

  /** `handlers` describes the handler set; equal texts are equal sets. */
  open(topic: string, handlers: string): void {
    const { runners } = this.#host;
    const fingerprint = digestOf(handlers).toString(16);
    const result = runners.open(topic, fingerprint, this.#host.now() + INLINE_QUIET_MS);
    if (result === "full") this.#host.counts.add("inline_not_shared_full");
    else if (result === "again") this.#closing.delete(topic);
    else if (result === "later") this.#close(topic);
    else this.#say(topic, fingerprint);
  }

  close(topic: string): void {
    if (this.#host.runners.close(topic)) this.#close(topic);
  }

  #close(topic: string): void {
    this.#handOver(topic);
    const look = ++this.#looks;
    this.#closing.set(topic, look);
    const { timers, now } = this.#host;
    const last = now() + LEAVE_MAX_MS;
    timers.set(now() + GRACE_MS, () => this.#withdraw(topic, look, last));
  }

  #withdraw(topic: string, look: number, last: number): void {
    if (this.#closing.get(topic) !== look) return;
    const { timers, now } = this.#host;
    if (now() < last && this.#host.dispatch.sends.isSending(topic)) {
      timers.set(now() + INLINE_DRAIN_LOOK_MS, () => this.#withdraw(topic, look, last));
      return;
    }
    this.#closing.delete(topic);
    this.#letGo(topic);
    this.#say(topic, this.#host.runners.withdraw(topic, now() + INLINE_QUIET_MS));
  }

  /** Passes on what was not begun. */
  #handOver(topic: string): void {
    const { dispatch, events, rankings, self } = this.#host;
    if (!rankings.of(topic).acting.some((member) => member !== self)) return;
    dispatch.handOver(events.sharedOf(topic), "finish claimed");
  }

  /** The topic leaves its group: what others have is theirs. */
  #letGo(topic: string): void {
    const { dispatch, events } = this.#host;
    for (const held of events.sharedOf(topic)) {
      if (held.copies.isElsewhere()) dispatch.drop(held, "handed_over");
    }
  }

  #say(topic: string, fingerprint: string): void {
    this.announcements.put(topic, fingerprint);
    this.#host.placement.groupsChanged(new Set([topic]));
  }
}

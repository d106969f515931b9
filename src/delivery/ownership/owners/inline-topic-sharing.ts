/**
 * Opens and closes this member's inline topics in coordination with the other members.
 *
 * Opening a topic announces it, and briefly delays sends if another member runs it too. Closing it
 * passes on unstarted sends, waits for those in flight, and then withdraws it. A topic that is
 * reopened in between continues without interruption.
 */

import { digestOf } from "#cluster/placement/ranking.ts";
import type { Host } from "../components.ts";
import { GRACE_MS, INLINE_DRAIN_LOOK_MS, INLINE_QUIET_MS, LEAVE_MAX_MS } from "../limits.ts";
import { Announcements } from "./announcements.ts";

type InlineHost = Host<"dispatch" | "events" | "placement" | "runners">;

export class InlineTopics {
  readonly #host: InlineHost;
  readonly announcements: Announcements;
  /**
   * The topics that are closing. The value identifies the current timer, so that stale ones are
   * ignored.
   */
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
   * Returns who acts on behalf of all members that run a task. It is `other` while that is still
   * unknown.
   */
  actingFor(topic: string): "alone" | "first" | "other" {
    const { dispatch, rankings, runners, self } = this.#host;
    if (this.#host.isAlone()) return "alone";
    const mayAct = dispatch.runner.mayClaim() === "yes";
    if (!mayAct || this.#host.now() < runners.quietUntil(topic)) return "other";
    if (rankings.of(topic).acting[0] !== self) return "other";
    return runners.isShared(topic) ? "first" : "alone";
  }

  /** `handlers` is a description that is equal for equal sets of handlers. */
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

  /** Passes on the topic's unstarted sends. */
  #handOver(topic: string): void {
    const { dispatch, events, rankings, self } = this.#host;
    if (!rankings.of(topic).acting.some((member) => member !== self)) return;
    dispatch.handOver(events.sharedOf(topic), "finish claimed");
  }

  /** Leaves the topic's group, and drops the events that other members have. */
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

/**
 * Edits the chat message of an incident when an acknowledgement begins or ends.
 *
 * An edit notifies nobody. It takes no turn and changes no record, so it cannot delay or repeat a
 * notification. The topic's first owner makes it. After a restart or failover, the new first owner
 * repeats the recent edits, because it cannot know which of them were made.
 */

import { eventOf } from "#alert/event.ts";
import type { Delivery } from "#alert/handler.ts";
import { OK } from "#alert/level.ts";
import type { Cancel } from "#lib/clock.ts";
import type { ActiveHandler } from "./active-handler.ts";
import type { DeliveryContext } from "./context.ts";
import { MESSAGE_CHECK_MS, MESSAGE_GATHER_MS, MESSAGE_UPDATE_KEPT_MS } from "./limits.ts";

/** One firing alert of a message that a handler has sent. */
export interface ShownAlert {
  readonly handler: ActiveHandler;
  readonly messageId: string;
  readonly topic: string;
  readonly id: string;
  /** Describes all firing alerts of the message. */
  delivery(): Delivery | undefined;
}

interface Change {
  /** When this member learned of the change, by the wall clock. */
  readonly seenMs: number;
  isShown: boolean;
}

export class MessageUpdates {
  readonly #context: DeliveryContext;
  /** By message, alert and state of its acknowledgement. Absent before the first check. */
  #changes: ReadonlyMap<string, Change> | undefined;
  #timer: { readonly atMs: number; readonly cancel: Cancel } | undefined;
  #isOpen = false;

  constructor(context: DeliveryContext) {
    this.#context = context;
    context.acks.onChange(() => this.#checkIn(MESSAGE_GATHER_MS));
  }

  open(): void {
    this.#isOpen = true;
    if (this.#context.acks.isEmpty) this.#changes = new Map();
    else this.#checkIn(MESSAGE_CHECK_MS);
  }

  close(): void {
    this.#isOpen = false;
    this.#timer?.cancel();
  }

  #checkIn(ms: number): void {
    const { clock } = this.#context;
    const atMs = clock.monoMs() + ms;
    if (!this.#isOpen || (this.#timer !== undefined && this.#timer.atMs <= atMs)) return;
    this.#timer?.cancel();
    this.#timer = { atMs, cancel: clock.after(ms, () => this.#check()) };
  }

  /** Polls, because nothing announces an expiry, or the message ID of a request in flight. */
  #check(): void {
    const { acks, registry, routing } = this.#context;
    this.#timer = undefined;
    const handlers = registry.all().filter(({ updatesMessages }) => updatesMessages);
    if (handlers.length > 0 && !acks.isEmpty) this.#checkIn(MESSAGE_CHECK_MS);
    const shown = handlers.flatMap((handler) => this.#shownAlerts(handler));
    for (const alert of this.#outdated([...shown, ...(routing.turns?.shownAlerts() ?? [])])) {
      const delivery = alert.delivery();
      if (delivery !== undefined) alert.handler.updateMessage(delivery);
    }
  }

  /** Returns one alert of each message that this member has to edit now. */
  #outdated(shown: readonly ShownAlert[]): Iterable<ShownAlert> {
    const nowMs = this.#context.clock.now().ms;
    const changes = new Map<string, Change>();
    const outdated = new Map<string, ShownAlert>();
    for (const alert of shown) {
      const times = this.#ackTimes(alert);
      if (times === undefined) continue;
      const key = JSON.stringify([alert.messageId, alert.topic, alert.id, times]);
      const seenMs = this.#changes === undefined ? Math.max(...times) : nowMs;
      const change = this.#changes?.get(key) ?? { seenMs, isShown: false };
      changes.set(key, change);
      if (change.isShown || nowMs - change.seenMs > MESSAGE_UPDATE_KEPT_MS) continue;
      change.isShown = this.#isEditor(alert.handler.log.topic);
      if (change.isShown) outdated.set(alert.messageId, alert);
    }
    this.#changes = changes;
    return outdated.values();
  }

  #isEditor(topic: string): boolean {
    const { ownership, silences } = this.#context;
    return ownership.isFirstOwner(topic) && ownership.isReady(topic) && !silences.suspends({});
  }

  #shownAlerts(handler: ActiveHandler): readonly ShownAlert[] {
    const { records, topic } = handler.log;
    return [...records.values()].flatMap((record) => {
      const { id, sent } = record;
      if (sent?.messageId === undefined || sent.level === OK) return [];
      const delivery = (): Delivery | undefined => {
        const state = this.#context.topics.event(topic, id);
        const own = state && { event: eventOf(topic, state), previousLevel: state.level };
        return own && (handler.groups?.withGroup(record, own) ?? own);
      };
      return { handler, messageId: sent.messageId, topic, id, delivery };
    });
  }

  /** Returns when a firing alert was acknowledged and reassigned, and when that ended. */
  #ackTimes({ id, topic }: ShownAlert): readonly number[] | undefined {
    const { acks, topics } = this.#context;
    const { level = OK, shownIn = topic } = topics.event(topic, id) ?? {};
    const ack = level === OK ? undefined : acks.ofIncident(shownIn, id);
    return ack && [ack.at.ms, ack.asked?.at.ms ?? 0, acks.lapsed(shownIn, id)?.atMs ?? 0];
  }
}

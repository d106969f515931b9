/**
 * The notifications that `Ownership` has started here, by their tickets, until they end or are not wanted any more.
 *
 * Each ends in exactly one `sendFinished`, and never within the call that started it: the caller is still in the middle of that.
 */

import type { AlertEvent } from "#alert/event.ts";
import type { Delivery } from "#alert/handler.ts";
import type { Level } from "#alert/level.ts";
import { type Outcome, SENT } from "#alert/outcome.ts";
import type { Ownership, ReceiverRate } from "#alert/ports.ts";
import type { Trace, TraceStep } from "#alert/trace.ts";
import type { Clock } from "#lib/clock.ts";
import type { Time } from "#lib/time.ts";
import type { ActiveHandler } from "./active-handler.ts";
import { type EndReason, type Notification, notificationOf } from "./notification.ts";

export interface RunningSendsHost {
  readonly clock: Clock;
  readonly trace: Trace;
  find(topic: string, handlerId: string): ActiveHandler | undefined;
  previousLevel(event: AlertEvent): Level;
  /** Is it the recovery of an alert that the handler never sent? Then there is nothing to send. */
  isUnheard(event: AlertEvent, handlerId: string): boolean;
  /** Does it have to wait with what the handler is owed of its ID? */
  isBehind(event: AlertEvent, handlerId: string): boolean;
  /** See `Delivery`. */
  standing(event: AlertEvent, handler: ActiveHandler): AlertEvent | undefined;
  finished(...end: Parameters<Ownership["sendFinished"]>): void;
}

interface RunningSend {
  handler: ActiveHandler;
  readonly event: AlertEvent;
  readonly notification: Notification;
}

/** Pages and the API know it by its first words. */
export const TOLD_ELSEWHERE = "another owner has sent it";

export const BEHIND = "waits until earlier events of its ID are sent";

export class RunningSends {
  readonly #host: RunningSendsHost;
  readonly #sends = new Map<number, RunningSend>();

  constructor(host: RunningSendsHost) {
    this.#host = host;
  }

  /** See `EventReceiver`. */
  send(ticket: number, event: AlertEvent, handlerId: string): void {
    const { topic } = event;
    const handler = this.#host.find(topic, handlerId);
    if (handler === undefined) {
      const error = `no handler ${JSON.stringify(handlerId)} in topic ${JSON.stringify(topic)}`;
      this.#finish(ticket, { kind: "rejected", error });
      return;
    }
    if (this.#host.isUnheard(event, handlerId)) {
      const reason = "the handler never sent the alert, so it does not send the recovery";
      this.#trace(event, { stage: "send", handler: handlerId, verdict: "stopped", reason });
      this.#finish(ticket, SENT);
      return;
    }
    if (this.#host.isBehind(event, handlerId)) {
      this.#trace(event, { stage: "order", handler: handlerId, verdict: "passed", reason: BEHIND });
      this.#finish(ticket, { kind: "retry", error: BEHIND }, "kept");
      return;
    }
    const standing = this.#host.standing(event, handler);
    const previousLevel = this.#host.previousLevel(event);
    const delivery =
      standing === undefined ? { event, previousLevel } : { event, previousLevel, standing };
    const notification = this.notify(handler, delivery, (outcome) => {
      this.#sends.delete(ticket);
      this.#finish(ticket, outcome);
    });
    this.#sends.set(ticket, { handler, event, notification });
    handler.enqueue(notification);
    const dueMs = handler.groups?.dueMs(notification);
    if (dueMs === undefined) return;
    const reason = `waits for others of its group, sent in ${Math.ceil(dueMs / 1000)} s`;
    this.#trace(event, { stage: "send", handler: handlerId, verdict: "passed", reason });
  }

  /** A notification whose end the event's trace knows. */
  notify(
    { identity: { id: handler } }: ActiveHandler,
    delivery: Delivery,
    ended: Notification["ended"] = () => {},
  ): Notification {
    return notificationOf(delivery, (outcome, why) => {
      const { clock, trace } = this.#host;
      trace.step(delivery.event, endOf(outcome, why, handler, clock.now()));
      ended(outcome, why);
    });
  }

  /** A handler was defined anew: what the one before it had not begun with goes on there. */
  goOn(handler: ActiveHandler, waiting: readonly Notification[]): void {
    const moved = new Set(waiting);
    for (const send of this.#sends.values())
      if (moved.has(send.notification)) send.handler = handler;
    for (const notification of waiting) handler.enqueue(notification);
  }

  /** See `EventReceiver`. */
  waitOf(ticket: number): ReceiverRate | undefined {
    const send = this.#sends.get(ticket);
    return send?.handler.waitOf(send.notification);
  }

  /** See `EventReceiver`. Another owner sends what the receiver has not begun with. */
  cancel(ticket: number): void {
    const send = this.#sends.get(ticket);
    if (send === undefined) return;
    this.#sends.delete(ticket);
    const { handler, event, notification } = send;
    const isBegun = handler.waitOf(notification) === undefined;
    const reason = isBegun ? TOLD_ELSEWHERE : "another owner is sending it";
    handler.cancel(notification);
    const { id } = handler.identity;
    this.#trace(event, { stage: "own", handler: id, verdict: "stopped", reason });
  }

  /** Another owner has sent the handler's notification, perhaps before it was this one's turn. */
  toldElsewhere(event: AlertEvent, handler: string): void {
    // A send that was under way has said so when it was cancelled.
    if (this.#host.trace.lastStep(event, handler)?.verdict === "stopped") return;
    this.#trace(event, { stage: "own", handler, verdict: "stopped", reason: TOLD_ELSEWHERE });
  }

  #finish(...end: Parameters<Ownership["sendFinished"]>): void {
    queueMicrotask(() => this.#host.finished(...end));
  }

  #trace(event: AlertEvent, step: Omit<TraceStep, "at">): void {
    this.#host.trace.step(event, { ...step, at: this.#host.clock.now() });
  }
}

function endOf(outcome: Outcome, why: EndReason, handler: string, at: Time): TraceStep {
  const said = outcome.kind === "sent" ? (outcome.note ?? "") : outcome.error;
  const isStopped = why === "left out" || why === "silenced";
  return {
    stage: why === "silenced" ? "silence" : "send",
    handler,
    verdict: why === "sent" ? "sent" : isStopped ? "stopped" : "failed",
    reason: said === "" ? why : `${why}: ${said}`,
    at,
  };
}

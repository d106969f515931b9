/** A notification: the message of one handler to its receiver, from when it may go until it has ended. */

import type { Delivery } from "#alert/handler.ts";
import type { Level } from "#alert/level.ts";
import type { Outcome } from "#alert/outcome.ts";

export interface Notification {
  /** Notifications of one ID go out one after the other. */
  readonly id: string;
  readonly level: Level;
  /** The message, asked for when its turn has come; `undefined`: there is nothing to say any more. */
  delivery(): Delivery | undefined;
  /** Called once, unless it was taken back. */
  ended(outcome: Outcome, why: EndReason): void;
}

/**
 * The end of a notification. `dropped`: the handler was removed or cannot run. `left out`: there was nothing left to send.
 * `silenced`: a silence began while it waited.
 */
export type EndReason = "sent" | "failed" | "dropped" | "left out" | "silenced";

/** The notification of one event. */
export function notificationOf(delivery: Delivery, ended: Notification["ended"]): Notification {
  const { id, level } = delivery.event;
  return { id, level, delivery: () => delivery, ended };
}

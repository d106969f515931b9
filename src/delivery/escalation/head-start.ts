/**
 * Decides which delays the summary of a caught-up alert skips. Its recovery follows at once, so only
 * a receiver without a remaining delay gets it. Nobody could have acknowledged the alert, so its
 * duration counts for the first line only.
 */

import type { EscalationStep } from "#alert/escalation-policy.ts";
import type { OriginalEvent } from "#alert/event.ts";
import { type Level, OK } from "#alert/level.ts";
import type { DeliveryContext } from "../context.ts";
import type { ActiveHandler } from "../handlers/active-handler.ts";
import { isForLevel } from "./plan.ts";

/** Returns the handler's delay if the incident outlasted it and no handler is ahead, or else 0. */
export function headStartMs(
  context: DeliveryContext,
  handler: ActiveHandler | undefined,
  event: OriginalEvent,
): number {
  if (handler === undefined || event.lastedMs === undefined) return 0;
  const nowMs = context.clock.now().ms;
  const delayMs = firstDelayMs(handler, event.level, nowMs);
  if (delayMs === 0 || delayMs > event.lastedMs) return 0;
  // A message in a channel does not replace a page, so only a rota can be ahead of a rota.
  const isRota = handler.escalation?.onCall !== undefined;
  const isAhead = (other: ActiveHandler): boolean =>
    (!isRota || other.escalation?.onCall !== undefined) &&
    firstDelayMs(other, event.level, nowMs) < delayMs &&
    notifiesPeople(context, other, event);
  return context.registry.of(event.topic).some(isAhead) ? 0 : delayMs;
}

function notifiesPeople(
  { routing }: DeliveryContext,
  { checked, escalation, external, match, passesTo, routed, sendsRouteGroups }: ActiveHandler,
  event: OriginalEvent,
): boolean {
  if (!external || sendsRouteGroups || passesTo.length > 0) return false;
  if (checked?.kind.isForPrograms && escalation?.onCall === undefined) return false;
  if (match(event, OK).kind !== "matches") return false;
  return routed === undefined || routing.mutingIntervals(routed, event).length === 0;
}

/** The time until the handler, or the first person of its rota, is notified of a new alert. */
function firstDelayMs({ escalation }: ActiveHandler, level: Level, nowMs: number): number {
  if (escalation === undefined) return 0;
  const steps = escalation.onCall?.chain.orderAt(nowMs).steps;
  return escalation.afterMs() + (steps === undefined ? 0 : firstMethodMs(steps, level));
}

/** As in `plan.ts`, a contact method for other levels passes its turn on. */
function firstMethodMs(steps: readonly EscalationStep[], level: Level): number {
  let delayMs = 0;
  for (const { methods } of steps) {
    const first = methods.findIndex((method) => isForLevel(method, level));
    const turns = first < 0 ? methods : methods.slice(0, first + 1);
    if (turns.length > 0) delayMs += Math.min(...turns.map(({ afterMs }) => afterMs));
    if (first >= 0) return delayMs;
  }
  return Number.POSITIVE_INFINITY;
}

/**
 * Keeps an incident that ends while its receiver is cut off from a member without peers. No other
 * member may know of it, so its recovery must not cancel the notification that was held back.
 */

import { eventOf, firingSince, type RaisedEvent } from "#alert/events/event.ts";
import { due } from "../decision/due.ts";
import { summarizeLate } from "../decision/late-data/caught-up-events.ts";
import { RecordSituation } from "../decision/situation.ts";
import { lineOf } from "../escalation/timers.ts";
import type { FullContext } from "../reconcile/context.ts";
import type { GroupTarget } from "../routes/planned-alerts.ts";
import { knownSinceMs, unseenFiring } from "./interrupted-firings.ts";

/** Call it before `end` is recorded in its topic. */
export function keepWithheld(context: FullContext, end: RaisedEvent): void {
  const { records, registry, routing, topics } = context;
  if (!registry.reachability.isWithholding || !end.recoverable || end.caughtUpFor) return;
  const before = topics.event(end.topic, end.id);
  if (before === undefined || before.level <= end.level) return;
  const firing = {
    ...unseenFiring(eventOf(end.topic, before), firingSince(before).ms, end),
    receivedMs: Math.min(knownSinceMs(before), context.clock.now().ms),
  };
  const isCutOff = ({ handler }: GroupTarget): boolean => handler.connection === "cut off";
  routing.turns?.routeGroups.keepFiring(firing.event, firing, isCutOff);

  for (const handler of registry.of(end.topic)) {
    const record = handler.log.records.get(end.id);
    if (record === undefined || handler.connection !== "cut off" || handler.keepsAll) continue;
    if ([record, ...lineOf(context, record)].some((one) => one.sentLevel >= before.level)) continue;
    if (due(new RecordSituation(context, record, handler)).action !== "send") continue;
    // Other handlers keep only an alert's newest event, as they do after a failed request.
    if (handler.escalation || handler.groups) summarizeLate(context, record, [firing]);
    else {
      record.markUnsure(firing.event);
      records.save(record, "soon");
    }
  }
}

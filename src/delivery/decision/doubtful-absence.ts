/**
 * An offline member reports missing jobs, data and members to its local receivers. If its own network
 * was the cause, those alerts resolve soon after it returns, and must not page anybody until then.
 */

import type { EventState } from "#alert/events/event.ts";
import { OK } from "#alert/level.ts";
import { HEALTH_TOPIC } from "#alert/topics/topic-table.ts";
import type { DeliveryContext } from "../context.ts";

const JOB_ALERTS: ReadonlySet<string | undefined> = new Set(["JobMissed", "JobHung"]);
/** The measurement of a `deadman` alert. */
const DEADMAN_NAME = "stats";

export function isAbsence(topic: string, { id, name, tags }: EventState): boolean {
  if (topic === HEALTH_TOPIC) return id.startsWith("member:");
  return name === DEADMAN_NAME || JOB_ALERTS.has(tags?.["alertname"]);
}

/** True while the alert's notifications wait to see whether it resolves. */
export function isDoubtfulAbsence(
  { doubtedMembers, topics }: DeliveryContext,
  { id, topic }: { readonly topic: string; readonly id: string },
): boolean {
  const doubted = doubtedMembers();
  const state = doubted.size === 0 ? undefined : topics.event(topic, id);
  if (state?.raisedBy === undefined || state.level === OK) return false;
  return doubted.has(state.raisedBy, state.name === DEADMAN_NAME) && isAbsence(topic, state);
}

/**
 * Upgrades from release 1.1.0, and rollbacks to it. That release has a record and a turn for each alert
 * of a group. While one of its members owns the topic, that member sends, and the others follow its
 * completions. A group may be repeated once, but no recovery is lost.
 */

import { eventOf, RULES_TOPIC } from "#alert/events/event.ts";
import { OK } from "#alert/level.ts";
import { addDuration } from "#lib/time.ts";
import type { Completion, EventSink, LogEntry } from "#ownership/contract.ts";
import type { DeliveryContext } from "../context.ts";
import type { LogRecord } from "../log/record.ts";
import type { ActiveHandler } from "../receivers/active-handler.ts";
import type { AlertGroup } from "./alert-groups.ts";
import { instanceOf } from "./alert-instances.ts";
import { authorOf, FIRING, hashOf, isOpen, UNSURE } from "./group-entry.ts";
import type { GroupPlan } from "./group-plan.ts";
import type { GroupRecord } from "./group-records.ts";
import type { RouteGroups } from "./route-groups.ts";

/** Replaces the stored records of single alerts with those of their groups, and keeps the timers. */
export function importRecords(context: DeliveryContext, routeGroups: RouteGroups): void {
  const { clock, records, registry, topics } = context;
  const { groups } = routeGroups;
  const epochMs = clock.now().ms - clock.monoMs();
  for (const handler of registry.of(RULES_TOPIC).filter((one) => one.sendsRouteGroups)) {
    const byGroup = Map.groupBy(
      records.takeRecords(handler.log),
      ({ id, isUnsure, pending, sentLevel }) => {
        const state = topics.event(RULES_TOPIC, id);
        if (state && (pending !== "no" || isUnsure || sentLevel !== OK))
          groups.place(instanceOf(RULES_TOPIC, id), state, 0);
        return groupOf(routeGroups, id, handler);
      },
    );
    for (const [group, alerts] of byGroup) {
      if (group === undefined) continue;
      const record = routeGroups.records.open(group.id, handler.log.id);
      const { entry } = record;
      for (const one of alerts) importEntry(record, one.id, one, one.isUnsure);
      if (record.entry === entry) continue;
      record.coveredMs = clock.now().ms;
      routeGroups.records.save(record, "now");
      group.isRunning = true;
      groups.schedule(group, nextFlushMs(group, record, alerts) - epochMs);
    }
  }
}

function nextFlushMs(
  { route }: AlertGroup,
  { coveredMs, entry }: GroupRecord,
  alerts: readonly LogRecord[],
): number {
  const { groupIntervalMs, groupWaitMs, repeatIntervalMs } = route;
  const waitingMs = alerts.reduce(
    (ms, { deferredAtMs }) => Math.min(ms, deferredAtMs || ms),
    coveredMs,
  );
  if (entry.sentMs === 0) return waitingMs + groupWaitMs;
  const dueMs = Math.min(waitingMs - entry.sentMs, repeatIntervalMs);
  return entry.sentMs + Math.max(1, Math.ceil(dueMs / groupIntervalMs)) * groupIntervalMs;
}

export function importCompletion(
  { registry }: DeliveryContext,
  routeGroups: RouteGroups,
  key: Parameters<EventSink["learned"]>[0],
  { entry }: Completion,
): void {
  const handler = registry.find(key.topic, key.handler);
  if (entry === undefined || handler?.sendsRouteGroups !== true) return;
  const id = groupOf(routeGroups, key.id, handler)?.id ?? entry.sent?.receiver;
  if (!id) return;
  const record = routeGroups.records.open(id, key.handler);
  importEntry(record, key.id, entry, false);
  routeGroups.learned(record);
}

/** In that release, `sent.receiver` is the group's ID. */
function importEntry(
  record: GroupRecord,
  id: string,
  { decided, sent }: LogEntry,
  isUnsure: boolean,
): void {
  const { entry } = record;
  const sentMs = sent?.receiver === record.id ? sent.atMs : 0;
  if (authorOf(entry) !== undefined && sentMs <= entry.endedMs) return;
  const isFiring = sentMs > 0 && sent?.level !== OK && decided.level !== OK;
  if (isUnsure || isFiring) entry.alerts.set(hashOf(id), isUnsure ? UNSURE : FIRING);
  else entry.alerts.delete(hashOf(id));
  record.entry = { ...entry, sentMs: Math.max(entry.sentMs, sentMs) };
}

function groupOf(
  { groups }: RouteGroups,
  id: string,
  { routed }: ActiveHandler,
): AlertGroup | undefined {
  return groups.alert(id)?.groups.find(({ slot }) => slot === routed?.slot);
}

/**
 * Handles a flush that an older owner sends. That member reports only the alerts that had a turn, and
 * knows nothing of what was sent before a rollback. So an alert that is still due at the second flush
 * gets a turn of its own.
 */
export function leaveToLegacyOwner(
  { ownership }: DeliveryContext,
  { coveredMs, entry, handler }: GroupRecord,
  { others, sent }: GroupPlan,
): void {
  for (const { alert } of others) if (!alert.isFiring) entry.alerts.delete(alert.hash);
  for (const { alert, isNews, state } of sent) {
    // That release does not know `route-topics`, so those alerts wait for the upgrade.
    if (!isNews || alert.level !== undefined) continue;
    if (alert.isFiring) entry.alerts.set(alert.hash, FIRING | UNSURE);
    const event = eventOf(RULES_TOPIC, state);
    if (alert.changedMs > coveredMs || ownership.isSending(event, handler)) continue;
    const { time } = event;
    const resend = alert.isFiring
      ? { time }
      : { time, unsureAfter: addDuration(time.ms, time.ns, -1) };
    ownership.resend({ ...event, resend }, handler, time);
  }
}

/** Stores the recoveries that wait at a shutdown in the older form too. */
export function exportRecoveries(
  { clock, records, topics }: DeliveryContext,
  routeGroups: RouteGroups,
): void {
  for (const { group, handler, record } of [...routeGroups.groups.all()].flatMap((one) =>
    routeGroups.targetsOf(one),
  )) {
    for (const { hash, id, isFiring, level } of group.alerts) {
      const state = isFiring || level !== undefined ? undefined : topics.event(RULES_TOPIC, id);
      if (state === undefined || !isOpen(record.entry.alerts.get(hash))) continue;
      const legacy = records.openRecord(handler.log, id, OK);
      legacy.observe(eventOf(RULES_TOPIC, state), true);
      legacy.defer(clock.now().ms);
      legacy.isUnsure = true;
      records.save(legacy, "soon");
    }
  }
}

/** Decides what one integration has to send about one group, by comparing it with its record. */

import type { Acknowledgement } from "#alert/acks/acknowledgement.ts";
import { dataTimeOf, type EventState } from "#alert/event.ts";
import { isDailySummary } from "#alert/health-alerts.ts";
import { OK } from "#alert/level.ts";
import { INHIBITOR_PREFIX, OFF_HOURS_PREFIX } from "#alert/trace-reasons.ts";
import type { Routable } from "#alertmanager/routed-topics.ts";
import { mutingIntervals } from "#alertmanager/time-intervals.ts";
import { afterDelay, type Period } from "../accept/past-muting.ts";
import type { DeliveryContext } from "../context.ts";
import { groupDue } from "../decision/due.ts";
import { type Explanation, inhibited, silencedBy, stopped } from "../decision/explain.ts";
import type { ActiveHandler } from "../handlers/active-handler.ts";
import { type AlertGroup, type GroupedAlert, rowKey } from "./alert-groups.ts";
import { isSuperseded } from "./alert-instances.ts";
import { DROPPED, FIRING, type GroupEntry, isOpen, RESOLVED, UNSURE } from "./group-entry.ts";
import type { GroupRecord } from "./group-records.ts";

/** A group at one of its integrations. */
export interface GroupTarget {
  readonly group: AlertGroup;
  readonly handler: ActiveHandler;
  readonly record: GroupRecord;
}

export interface PlannedAlert {
  readonly alert: GroupedAlert;
  readonly state: EventState;
  /** True if the receiver lacks the alert's status, or may lack it. */
  readonly isNews: boolean;
  readonly mutedBy: Explanation | undefined;
  /** The alert is muted, and its receiver gets its status once that ends. */
  readonly isPostponed: boolean;
}

export interface GroupPlan {
  /** See `groupDue`. */
  readonly reason: string | undefined;
  /** The alerts of the message. It is empty if no request is needed. */
  readonly sent: readonly PlannedAlert[];
  readonly others: readonly PlannedAlert[];
  /** True if the record has to change, with or without a request. */
  readonly isDue: boolean;
  /** Set if the request only acknowledges the incident at the receiver. */
  readonly ack?: Acknowledgement;
  /** See `Delivery`. */
  readonly reopens?: boolean;
}

/** Mutes the recovery of an alert for good. */
export const NO_RECOVERIES = stopped("match", "the script has .noRecoveries()");

/** With these flags, an alert is news whether it is firing or resolved when it is unmuted. */
const POSTPONED = FIRING | UNSURE;

type MutedState = Routable & Pick<EventState, "category">;

/** Returns the function that tells why an alert of the group is muted now. */
export function mutingOf(
  context: DeliveryContext,
  { route }: AlertGroup,
): (instance: GroupedAlert, state: MutedState, past?: Period) => Explanation | undefined {
  const now = context.clock.now();
  const intervals = mutingIntervals(route, now.ms);
  const offHours =
    intervals.length === 0
      ? undefined
      : stopped("silence", OFF_HOURS_PREFIX + intervals.join(", "));
  return (instance, state, past) => {
    const { category = "", id, level, tags = {}, taskName = "", task = taskName } = state;
    const alert = { topic: instance.topic, category, id, level, tags, task };
    const silence = context.silences.covering(alert, now);
    if (silence !== undefined) return silencedBy(silence);
    return (
      offHours ??
      inhibitionOf(context, instance, state, past && afterDelay(past, route.groupWaitMs))
    );
  };
}

export function inhibitionOf(
  { inhibition, routing }: DeliveryContext,
  instance: GroupedAlert,
  state: MutedState,
  past?: Period,
): Explanation | undefined {
  const { category = "", level, tags = {} } = state;
  // The instance of another level pages nobody, and its receiver needs its recovery.
  if ((instance.level ?? level) !== level) return undefined;
  const inhibitor = routing.inhibitorOf(instance.topic, state, past);
  if (inhibitor !== undefined) return stopped("inhibit", INHIBITOR_PREFIX + inhibitor);
  return inhibition.inhibits({ category, tags }) ? inhibited({ category }) : undefined;
}

/** `nowMs` decides whether a repeat is due. */
export function planOf(
  context: DeliveryContext,
  target: GroupTarget,
  nowMs = context.clock.now().ms,
): GroupPlan {
  const { acks } = context;
  const isIncomplete = context.importedLog?.adopt(context, target);
  const { entry } = target.record;
  const all = alertsOf(context, target);
  const unmuted = all.filter(({ mutedBy }) => mutedBy === undefined);
  const firing = unmuted.filter(({ alert }) => alert.isFiring);
  const open = target.handler.routed?.groups?.forwardsAcks
    ? all.filter(({ alert, isNews }) => alert.isFiring && !isNews)
    : [];
  const ack =
    open.length === 0 || firing.some(({ isNews }) => isNews) ? undefined : ackOfAll(context, open);
  if (ack !== undefined && ack.at.ms > (entry.ackMs ?? 0))
    return { reason: "acknowledged", sent: open, others: [], isDue: true, ack };
  // A message without the alerts that are yet to be posted could resolve their incident.
  if (isIncomplete && !firing.some(({ isNews }) => isNews))
    return { reason: undefined, sent: [], others: [], isDue: false };
  const sendsResolved = target.handler.routed?.groups?.sendsResolved === true;
  const needsRepeat = (one: PlannedAlert): boolean =>
    isRepeated(context, one, entry) && acks.of(one.alert.topic, one.state.id) === undefined;
  const { ackMs } = entry;
  const reopens =
    ackMs !== undefined &&
    firing.some(({ alert: { hash, id, topic }, isNews }) => {
      const lapsed = acks.lapsed(topic, id);
      if (lapsed !== undefined && lapsed.ack.at.ms <= ackMs) return true;
      if (!context.routing.options?.reopensGroups) return false;
      // An acknowledged incident pages nobody, and a failed reopening may have left it resolved.
      return acks.of(topic, id) === undefined || (isNews && isOpen(entry.alerts.get(hash)));
    });
  const reason = groupDue({
    sendsResolved,
    hadFiring: unmuted.length > 0 && entry.alerts.values().some((flags) => flags !== RESOLVED),
    hasFiring: firing.length > 0,
    hasNewFiring: firing.some(({ isNews }) => isNews),
    hasNewResolved: unmuted.some(({ alert, isNews }) => isNews && !alert.isFiring),
    isRepeatDue:
      reopens ||
      (nowMs - entry.sentMs > target.group.route.repeatIntervalMs && firing.some(needsRepeat)),
  });
  if (reason === undefined) {
    const isDue = all.some((one) => flagsWithoutMessage(one, entry) !== undefined);
    return { reason, sent: [], others: all, isDue };
  }
  const others = all.filter(({ alert, mutedBy }) => mutedBy || !(sendsResolved || alert.isFiring));
  return { reason, sent: sendsResolved ? unmuted : firing, others, isDue: true, reopens };
}

/** True if a firing alert gets reminders while it is unacknowledged. */
export function isRepeated(
  { confirmation }: DeliveryContext,
  { alert, state }: PlannedAlert,
  entry: GroupEntry,
): boolean {
  return (
    !isSuperseded(alert, state.level) &&
    // The summary is raised again once a day, and only that is worth a repeat.
    (!isDailySummary(alert.topic, state.id) || state.time.ms > entry.sentMs) &&
    !confirmation.isUnconfirmed(alert.topic, state)
  );
}

/** Returns the newest acknowledgement, if every alert has one. The group is one incident. */
function ackOfAll(
  { acks }: DeliveryContext,
  alerts: readonly PlannedAlert[],
): Acknowledgement | undefined {
  let newest: Acknowledgement | undefined;
  for (const { alert } of alerts) {
    const ack = acks.of(alert.topic, alert.id);
    if (ack === undefined) return undefined;
    if (ack.at.ms >= (newest?.at.ms ?? 0)) newest = ack;
  }
  return newest;
}

/** Returns the firing alerts, and the resolved ones that the integration has yet to finish. */
export function alertsOf(
  context: DeliveryContext,
  { group, record }: GroupTarget,
  among: Iterable<GroupedAlert> = group.alerts,
): PlannedAlert[] {
  const { coveredMs, entry } = record;
  const whyMuted = mutingOf(context, group);
  const isAlone = context.ownership.isAlone();
  const planned: PlannedAlert[] = [];
  for (const current of among) {
    const latest = context.topics.event(current.topic, current.id);
    if (latest === undefined) continue;
    const flags = entry.alerts.get(current.hash) ?? 0;
    // A member that was away sees changes that the others have long reported.
    const isFresh =
      current.changedMs > coveredMs && (isAlone || dataTimeOf(latest).ms >= entry.sentMs);
    // An incident that gets no recovery message is sent as firing, even if it is already over.
    const { lastFiring } = current;
    // So is a caught-up or late alert, whose data time is always old.
    const isCaughtUp = !current.isFiring && lastFiring && !lastFiring.state.noRecoveries;
    const isUnsent =
      (isCaughtUp || (isSilent(latest) && isFresh)) &&
      flags !== FIRING &&
      lastFiring &&
      (lastFiring.sinceIn?.[rowKey(group)] ?? lastFiring.sinceMs) > coveredMs;
    const alert = isUnsent ? { ...current, isFiring: true } : current;
    const state = isUnsent ? lastFiring.state : latest;
    const past = isUnsent ? lastFiring.period : undefined;
    const isOutdated =
      (alert.level ?? state.level) !== state.level || alert.formerLabels?.has(group);
    if (isOutdated && !isOpen(flags)) continue;
    if (!alert.isFiring && !isFresh && !isOpen(flags)) continue;
    const isNews = alert.isFiring ? isNewFiring(state, flags, isFresh) : flags !== RESOLVED;
    const mutedBy = isSilent(state) ? NO_RECOVERIES : whyMuted(alert, state, past);
    const isKept = mutedBy !== NO_RECOVERIES && !context.routing.options?.dropsMutedRecoveries;
    const isPostponed = mutedBy !== undefined && isKept && isOpen(flags);
    planned.push({ alert, state, isNews, mutedBy, isPostponed });
  }
  return planned;
}

function isSilent({ level, noRecoveries }: EventState): boolean {
  return level === OK && noRecoveries === true;
}

/** As in Alertmanager, an alert that returns before the receiver got its recovery is not new. */
function isNewFiring({ expiry, incident }: EventState, flags: number, isFresh: boolean): boolean {
  if (isFresh && expiry?.isAfterHold === true) return true;
  return flags === (FIRING | DROPPED) ? incident?.back === undefined : flags !== FIRING;
}

/** Returns the alert's new flags if its recovery is postponed or dropped, or if it has returned. */
function flagsWithoutMessage(
  { alert, isNews, isPostponed, mutedBy }: PlannedAlert,
  entry: GroupEntry,
): number | undefined {
  const flags = entry.alerts.get(alert.hash);
  if (alert.isFiring) return !isNews && flags !== FIRING ? FIRING : undefined;
  if (!isOpen(flags)) return undefined;
  if (isPostponed) return flags === FIRING ? POSTPONED : undefined;
  // Only the message is omitted, so the alert is new when it returns.
  if (mutedBy === NO_RECOVERIES) return RESOLVED;
  return flags === FIRING ? FIRING | DROPPED : DROPPED;
}

/**
 * Returns the record's alerts once the plan is carried out. A message replaces the previous one, so
 * an alert that it omits is new when it returns.
 */
export function alertsAfter(
  { others, reason, sent }: GroupPlan,
  entry: GroupEntry,
): GroupEntry["alerts"] {
  const alerts = new Map<number, number>(reason === undefined ? entry.alerts : []);
  for (const { alert } of sent) alerts.set(alert.hash, alert.isFiring ? FIRING : RESOLVED);
  for (const one of others) {
    const omitted = one.isPostponed ? POSTPONED : undefined;
    const flags = reason === undefined ? flagsWithoutMessage(one, entry) : omitted;
    if (flags !== undefined) alerts.set(one.alert.hash, flags);
  }
  return alerts;
}

/** Returns the record's alerts if the message may or may not have arrived. */
export function alertsInDoubt(
  { reopens, sent }: GroupPlan,
  entry: GroupEntry,
): GroupEntry["alerts"] {
  const alerts = new Map(entry.alerts);
  // If the message has arrived, an alert that it omits is new when it returns.
  for (const [hash, flags] of alerts) {
    if ((flags & FIRING) !== 0) alerts.set(hash, isOpen(flags) ? FIRING | UNSURE : DROPPED);
  }
  for (const { alert, isNews } of sent) {
    // Reopening first resolves the incident, and may have got no further.
    const doubt = isNews || reopens ? UNSURE : 0;
    alerts.set(alert.hash, (alert.isFiring ? FIRING : RESOLVED) | doubt);
  }
  return alerts;
}

/** Returns the hashes of alerts that are open at the receiver, but not in this member's group. */
export function unknownHashes({ entry }: GroupRecord, group: AlertGroup | undefined): Set<number> {
  const unknown = new Set<number>();
  for (const [hash, flags] of entry.alerts) if (isOpen(flags)) unknown.add(hash);
  for (const { hash } of group?.alerts ?? []) unknown.delete(hash);
  return unknown;
}

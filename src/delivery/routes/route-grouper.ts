/**
 * Groups the notifications of one integration as Alertmanager does.
 *
 * A record gets a turn when its group is flushed and `due` finds something to report. The message
 * then describes the whole group, including the records that have no turn. Their outcome is recorded
 * here, and reaches the other owners when those ask for a turn.
 */

import { startOf } from "#alert/event.ts";
import type { Delivery } from "#alert/handler.ts";
import type { Routed } from "#alert/handler-kinds.ts";
import type { OpenGroup } from "#alert/handler-report.ts";
import { isLater } from "#alert/incident.ts";
import { OK } from "#alert/level.ts";
import { GROUP_GATHER_MS } from "#alert/limits.ts";
import { type Outcome, SENT } from "#alert/outcome.ts";
import { groupKeyOf, groupLabelsOf } from "#alertmanager/routes.ts";
import type { Cancel } from "#lib/clock.ts";
import { addDuration } from "#lib/time.ts";
import type { DeliveryContext } from "../context.ts";
import { type Decision, due, groupDue } from "../due.ts";
import type { Groups, GroupsDeps, RouteSchedule } from "../grouping/groups.ts";
import type { LogRecord } from "../log/record.ts";
import type { EndReason, Notification } from "../notification.ts";
import type { Reconciler } from "../reconciler.ts";
import { FlushSituation } from "../situation.ts";
import { groupMessage, type MessageDeps, type ReportedAlert } from "./group-message.ts";
import { RouteGroup } from "./route-group.ts";

export interface RouteGrouperDeps extends GroupsDeps, MessageDeps {
  readonly context: DeliveryContext;
  readonly reconciler: Pick<Reconciler, "succeeded" | "wake">;
  readonly routed: Routed;
}

interface Reported extends ReportedAlert {
  readonly record: LogRecord;
}

/** The next message of a group. A group has one at a time. */
interface Flush extends Notification {
  readonly group: RouteGroup;
  /** The turns that wait for the message. */
  readonly turns: Set<Notification>;
  /** The turns and alerts in the request, once it is composed. */
  parts: Set<Notification>;
  alerts: readonly Reported[];
  begunMs: number;
  /** Set until the message is queued. */
  cancelTimer: Cancel | undefined;
}

export class RouteGrouper implements Groups, RouteSchedule {
  readonly schedule: RouteSchedule = this;
  readonly #deps: RouteGrouperDeps;
  readonly #groups = new Map<string, RouteGroup>();
  readonly #groupOf = new Map<LogRecord, RouteGroup>();
  readonly #flushes = new Map<RouteGroup, Flush>();
  readonly #flushOf = new Map<Notification, Flush>();

  constructor(deps: RouteGrouperDeps) {
    this.#deps = deps;
  }

  track(record: LogRecord): void {
    const group = this.#place(record);
    group?.update(record, this.#nowMs, () => this.#startsMs(record));
  }

  untrack(record: LogRecord): void {
    const group = this.#groupOf.get(record);
    if (group === undefined) return;
    this.#groupOf.delete(record);
    group.remove(record, this.#nowMs);
    if (group.members.size === 0) this.#groups.delete(group.key);
  }

  expect(record: LogRecord): void {
    this.track(record);
  }

  unexpect(): void {}

  isStale(): boolean {
    return false;
  }

  beginReminders(): void {}

  repeatAtMs(record: LogRecord): number {
    return this.#groupOf.get(record)?.repeatAtMs ?? Number.POSITIVE_INFINITY;
  }

  receiverKeyOf(record: LogRecord): string | undefined {
    return this.#groupOf.get(record)?.receiverKey;
  }

  flushAtMs(record: LogRecord): number {
    return this.#groupOf.get(record)?.flushAtMs(record, this.#nowMs) ?? 0;
  }

  decided(record: LogRecord, { action, reason }: Decision): void {
    const isWaiting = action === "send" || reason === "flush";
    this.#groupOf.get(record)?.setWaiting(record, isWaiting, this.#nowMs);
  }

  enqueue(turn: Notification, record: LogRecord): void {
    const group = this.#place(record);
    if (group === undefined) {
      turn.delivery();
      turn.ended(SENT, "left out");
      return;
    }
    const flush = this.#flushes.get(group) ?? this.#open(group, turn);
    flush.turns.add(turn);
    this.#flushOf.set(turn, flush);
  }

  cancel(turn: Notification): void {
    const flush = this.#flushOf.get(turn);
    if (flush === undefined) return;
    this.#flushOf.delete(turn);
    flush.turns.delete(turn);
    const wasLastPart = flush.parts.delete(turn) && flush.parts.size === 0;
    if (flush.turns.size > 0 && !wasLastPart) return;
    this.#deps.queue.cancel(flush);
    this.#close(flush);
  }

  get waiting(): number {
    return this.#waitingTurns().length;
  }

  isWaiting(turn: Notification): boolean {
    const flush = this.#flushOf.get(turn);
    return flush !== undefined && (!flush.parts.has(turn) || this.#deps.queue.isWaiting(flush));
  }

  /** Records wait for their flush without a turn, so a turn has no delay to report. */
  dueMs(): undefined {
    return undefined;
  }

  dues(): Iterable<number> {
    return [];
  }

  open(): readonly OpenGroup[] {
    const nowMs = this.#nowMs;
    return [...this.#groups.values()].flatMap((group) => {
      const waiting = [...group.members].filter(([, { sinceMs }]) => sinceMs !== undefined);
      const record = waiting[0]?.[0];
      if (record === undefined) return [];
      const dueMs = Math.max(0, group.flushAtMs(record, nowMs) - nowMs);
      return { name: group.key, count: waiting.length, dueMs };
    });
  }

  release(): readonly Notification[] {
    const waiting = this.#waitingTurns();
    for (const turn of waiting) this.cancel(turn);
    return [...this.#deps.queue.release(), ...waiting];
  }

  hurry(): void {
    for (const flush of [...this.#flushes.values()]) if (flush.cancelTimer) this.#queue(flush);
  }

  get #nowMs(): number {
    return this.#deps.context.clock.now().ms;
  }

  #waitingTurns(): readonly Notification[] {
    return [...this.#flushOf.keys()].filter((turn) => this.isWaiting(turn));
  }

  /** Moves the record to the group that its labels lead to, if any. */
  #place(record: LogRecord): RouteGroup | undefined {
    const route = this.#deps.context.routing.routeOf(this.#deps.routed, record.tags);
    const known = this.#groupOf.get(record);
    if (known !== undefined && known.route === route && known.has(record.tags)) return known;
    const labels = route && groupLabelsOf(route, record.tags);
    const key = route && labels && groupKeyOf(route, labels);
    if (known?.key !== key) this.untrack(record);
    if (route === undefined || labels === undefined || key === undefined) return undefined;
    const group = this.#groups.get(key) ?? new RouteGroup(route, key, labels);
    group.route = route;
    this.#groups.set(key, group);
    this.#groupOf.set(record, group);
    return group;
  }

  /** The data time of a rule's event may lag, which is no reason to skip `group_wait`. */
  #startsMs({ id, pending, topic }: LogRecord): number {
    const state = this.#deps.context.topics.event(topic, id);
    return state === undefined || (state.task && pending !== "no")
      ? this.#nowMs
      : startOf(state).ms;
  }

  #open(group: RouteGroup, { level }: Notification): Flush {
    const flush: Flush = {
      id: group.key,
      level,
      group,
      turns: new Set(),
      parts: new Set(),
      alerts: [],
      begunMs: 0,
      // The turns of one flush arrive one at a time.
      cancelTimer: this.#deps.context.clock.after(GROUP_GATHER_MS, () => this.#queue(flush)),
      delivery: () => this.#compose(flush),
      begun: (delivery) => {
        flush.begunMs = this.#nowMs;
        for (const part of flush.parts) part.begun?.(delivery);
      },
      ended: (outcome, why) => this.#ended(flush, outcome, why),
    };
    this.#flushes.set(group, flush);
    return flush;
  }

  #queue(flush: Flush): void {
    flush.cancelTimer?.();
    flush.cancelTimer = undefined;
    this.#deps.queue.enqueue(flush);
  }

  /** Turns that were not part of the request get a message of their own. */
  #close({ cancelTimer, group, turns }: Flush): void {
    cancelTimer?.();
    this.#flushes.delete(group);
    for (const turn of turns) {
      this.#flushOf.delete(turn);
      if (turn.record !== undefined) this.enqueue(turn, turn.record);
    }
  }

  #compose(flush: Flush): Delivery | undefined {
    const { routed } = this.#deps;
    const { group } = flush;
    flush.parts = new Set();
    if (!this.#dropIdleTurns(flush)) return undefined;
    const sendsResolved = routed.groups?.sendsResolved === true;
    const { firing, resolved, ...facts } = this.#survey(group);
    const reason = groupDue({ ...facts, sendsResolved, hasFiring: firing.length > 0 });
    flush.alerts = reason === undefined ? [] : sendsResolved ? [...firing, ...resolved] : firing;
    if (flush.alerts.length === 0 || !sendsResolved)
      for (const { record } of resolved) this.#skip(record);
    if (reason === undefined) return undefined;
    if (flush.alerts.length === 0) {
      this.#forgetOthers(flush);
      return undefined;
    }
    this.#dropIdleTurns(flush);
    flush.parts = new Set(flush.turns);
    return { event: groupMessage(group, flush.alerts, reason, this.#deps), previousLevel: OK };
  }

  /** Ends the turns that have nothing to report any more. Returns true if any is left. */
  #dropIdleTurns(flush: Flush): boolean {
    for (const turn of flush.turns) {
      const isMember = turn.record !== undefined && flush.group.members.has(turn.record);
      if (turn.delivery() === undefined || !isMember) this.#endTurn(flush, turn, SENT, "left out");
    }
    return flush.turns.size > 0;
  }

  /** Returns the alerts that are not muted, and how they differ from the last notification. */
  #survey(group: RouteGroup) {
    const { context, handler } = this.#deps;
    const [firing, resolved]: [Reported[], Reported[]] = [[], []];
    const facts = {
      hadFiring: false,
      hasNewFiring: false,
      hasNewResolved: false,
      isRepeatDue: false,
    };
    for (const record of group.members.keys()) {
      facts.hadFiring ||= record.isUnsure || (group.hasSent(record) && record.sentLevel !== OK);
      const situation = new FlushSituation(context, record, handler());
      const isResolved = situation.level === OK;
      if ((isResolved && record.pending === "no") || situation.isMuted) continue;
      const state = context.topics.event(record.topic, record.id);
      (isResolved ? resolved : firing).push({ record, state, event: situation.eventFor("event") });
      const { action, reason } = due(situation);
      if (action !== "send") continue;
      if (isResolved) facts.hasNewResolved ||= record.isUnsure || !group.wasResolved(record);
      else facts[reason === "repeat" ? "isRepeatDue" : "hasNewFiring"] = true;
    }
    return { firing, resolved, ...facts };
  }

  #ended(flush: Flush, outcome: Outcome, why: EndReason): void {
    const { alerts, parts, turns } = flush;
    const hasRequest = why !== "left out";
    const withTurn = new Set([...parts].map(({ record }) => record));
    for (const alert of hasRequest ? alerts : []) {
      if (withTurn.has(alert.record) || alert.record.isRemoved) continue;
      if (outcome.kind === "sent") this.#accept(flush, alert);
      else if (outcome.kind !== "rejected") alert.record.markUnsure(alert.event);
    }
    if (hasRequest && outcome.kind === "sent") this.#forgetOthers(flush);
    const isShared = outcome.kind === "sent" && why === "sent" && alerts.length > 1;
    const note = `in a message with ${alerts.length - 1} others`;
    for (const turn of parts.size > 0 ? parts : turns) {
      if (!hasRequest) turn.delivery();
      this.#endTurn(flush, turn, isShared ? { ...outcome, note } : outcome, why);
    }
    this.#close(flush);
  }

  #endTurn(flush: Flush, turn: Notification, outcome: Outcome, why: EndReason): void {
    flush.turns.delete(turn);
    this.#flushOf.delete(turn);
    turn.ended(outcome, why);
  }

  /** Records the outcome for an alert that had no turn, unless the receiver already had it. */
  #accept({ begunMs, group }: Flush, { event, record }: Reported): void {
    const { context, reconciler } = this.#deps;
    const { level, time } = event;
    const { isUnsure, sent } = record;
    const isKnown = level !== OK && record.sentLevel !== OK && group.hasSent(record) && !isUnsure;
    if (isKnown) return;
    const key = !sent || isLater(time, sent.key) ? time : addDuration(sent.key.ms, sent.key.ns, 1);
    record.accept({ key, time, level, worst: level, atMs: begunMs, receiver: group.receiverKey });
    record.finish(event);
    reconciler.succeeded(record);
    const step = { stage: "send", verdict: "sent", reason: "sent: with its group" } as const;
    context.trace.step(event, { ...step, handler: record.log.id, at: context.clock.now() });
    this.#changed(record);
  }

  /** Finishes a recovery that the receiver does not get. */
  #skip(record: LogRecord): void {
    record.skip(record.latest);
    record.isUnsure = false;
    this.#changed(record);
  }

  /** A message replaces the previous one, so an alert that it omits is new when it returns. */
  #forgetOthers({ alerts, group }: Flush): void {
    const reported = new Set(alerts.map(({ record }) => record));
    for (const record of group.members.keys()) {
      if (reported.has(record) || record.sentLevel === OK) continue;
      record.forgetSent();
      this.#changed(record);
    }
  }

  #changed(record: LogRecord): void {
    this.#deps.context.records.save(record, "soon");
    this.#deps.reconciler.wake(record);
  }
}

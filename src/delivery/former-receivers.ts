/**
 * Resolves alerts at a receiver that their handler no longer uses. The new receiver gets an alert
 * only afterwards, because both may keep the same incident.
 */

import { type AlertEvent, BEFORE_ALL, eventOf, stateOf } from "#alert/event.ts";
import type { Delivery } from "#alert/handler.ts";
import { INFO, OK } from "#alert/level.ts";
import {
  FORMER_RECEIVER_BATCH,
  FORMER_RECEIVER_RETRY_MS,
  FORMER_RECEIVER_WAIT_MS,
} from "#alert/limits.ts";
import type { Outcome } from "#alert/outcome.ts";
import { SUSPENDED } from "#alert/silences/silence.ts";
import { isSilentRecovery, recoveryOf } from "#alert/synthetic-recovery.ts";
import type { Cancel, Clock } from "#lib/clock.ts";
import type { Time } from "#lib/time.ts";
import type { ActiveHandler } from "./active-handler.ts";
import type { DeliveryContext } from "./context.ts";
import type { HandlerDefinition } from "./handler-registry.ts";
import type { LogRecord } from "./log/record.ts";
import type { RecordUpdater } from "./log/record-updater.ts";
import { notificationOf } from "./notification.ts";

/** Options that authenticate the sender. With new credentials, the receiver is still the same. */
const CREDENTIALS = ["token", "username", "password"] as const;

/** An earlier definition of a handler. */
export class FormerReceiver {
  readonly #context: DeliveryContext;
  readonly #definition: HandlerDefinition;
  #sender: ActiveHandler | undefined;
  /** The same definition with the credentials of a current handler, for comparing receivers. */
  #comparable: { readonly to: unknown; readonly handler: ActiveHandler } | undefined;
  /** When the receiver last accepted a recovery. Monotonic, ms. */
  #acceptedAt = Number.NEGATIVE_INFINITY;
  #isSwept = false;

  constructor(context: DeliveryContext, definition: HandlerDefinition) {
    this.#context = context;
    this.#definition = definition;
  }

  /**
   * True if one of `handlers` still notifies this receiver. The comparison uses the credentials of
   * `successor`, so that new credentials do not count as a new receiver.
   */
  isReachedBy(
    handlers: readonly ActiveHandler[],
    event: AlertEvent,
    successor = handlers[0],
  ): boolean {
    if (this.#comparable === undefined || this.#comparable.to !== successor) {
      void this.#comparable?.handler.close().catch(() => {});
      const handler = this.#context.registry.openAlone(this.#withCredentialsOf(successor));
      this.#comparable = { to: successor, handler };
    }
    return isReached(this.#comparable.handler, handlers, event);
  }

  /** Sends the alert's recovery. It gives up when the receiver has accepted none for a while. */
  async resolve(alert: AlertEvent): Promise<void> {
    const { clock, log, registry } = this.#context;
    const { id, spec, topic } = this.#definition.identity;
    // A group's incident has the group's ID, so the recovery of one alert would not close it.
    if (spec?.group !== undefined) return;
    const why =
      spec === undefined
        ? "The script of this alert does not notify this receiver any more."
        : `The handler ${id} notifies somebody else now.`;
    const isFiring = alert.level !== OK;
    const event = isFiring
      ? recoveryOf(alert.topic, stateOf(alert), { at: clock.now(), why })
      : alert;
    if (isSilentRecovery(event)) return;
    const delivery: Delivery = isFiring
      ? { event, previousLevel: alert.level, standing: alert }
      : { event, previousLevel: INFO };
    this.#sender ??= registry.openAlone(this.#definition);
    const startedAt = clock.monoMs();
    const leftMs = (): number =>
      Math.max(startedAt, this.#acceptedAt) + FORMER_RECEIVER_WAIT_MS - clock.monoMs();
    while (leftMs() > 0) {
      const outcome = await sendWithin(clock, this.#sender, delivery, leftMs);
      if (outcome?.kind === "sent") {
        this.#acceptedAt = clock.monoMs();
        return;
      }
      if (outcome?.kind !== "retry") break;
      await pause(clock, FORMER_RECEIVER_RETRY_MS);
    }
    const what = "a former receiver did not accept a recovery and may keep showing the alert";
    log.warn(what, { topic, handler: id, event: alert.id });
  }

  /** Returns false on the first call only, so that an unused receiver survives one sweep. */
  isSwept(): boolean {
    const wasSwept = this.#isSwept;
    this.#isSwept = true;
    return wasSwept;
  }

  async close(): Promise<void> {
    await Promise.allSettled([this.#sender?.close(), this.#comparable?.handler.close()]);
  }

  #withCredentialsOf(successor: ActiveHandler | undefined): HandlerDefinition {
    const { checked, identity } = this.#definition;
    const { kind, options = {} } = successor?.checked ?? {};
    if (kind !== checked.kind) return this.#definition;
    const credentials = Object.fromEntries(CREDENTIALS.map((key) => [key, options[key]]));
    return { identity, checked: { ...checked, options: { ...checked.options, ...credentials } } };
  }
}

export class FormerReceivers {
  readonly #context: DeliveryContext;
  readonly #updater: RecordUpdater;

  constructor(context: DeliveryContext, updater: RecordUpdater) {
    this.#context = context;
    this.#updater = updater;
  }

  /** Called when `handler` replaces `previous`. From then on, `due` compares their receivers. */
  replaced(previous: ActiveHandler, handler: ActiveHandler): void {
    const { log, receiverKey } = handler;
    void log.formers?.get(receiverKey)?.close();
    log.formers?.delete(receiverKey);
    const former = this.#formerOf(previous);
    if (former === undefined || previous.receiverKey === receiverKey || receiverKey === "") return;
    for (const state of this.#context.topics.events(log.topic, INFO) ?? []) {
      this.#updater.assumeSent(log, previous, state);
    }
    for (const record of log.records.values()) {
      const { sent } = record;
      // A member that was down can learn of the new receiver's notifications before the edit.
      if (sent === undefined || sent.receiver === receiverKey) continue;
      if (log.formers?.has(sent.receiver) === true) continue;
      const { groupLevel: _, ...ungrouped } = sent;
      const state = this.#context.topics.event(log.topic, record.id);
      const isMoved = state && !former.isReachedBy([handler], eventOf(log.topic, state));
      // Drop the group level for a new receiver, which has had no group message to correct.
      record.sent = { ...(isMoved ? ungrouped : sent), receiver: previous.receiverKey };
      if (!isMoved) continue;
      // Former receivers are not stored. After a restart, `isUnsure` ensures that the alert is
      // still sent to the new receiver.
      if (sent.level !== OK && state.level !== OK) record.isUnsure = true;
      this.#context.records.save(record, "now");
    }
    log.formers = (log.formers ?? new Map()).set(previous.receiverKey, former);
  }

  /** Resolves the alert at its former receiver, and makes it due for the new one. */
  async resolve(record: LogRecord, handler: ActiveHandler, alert: AlertEvent, key: Time) {
    const { clock, records, registry } = this.#context;
    const { sent } = record;
    const former = sent && record.log.formers?.get(sent.receiver);
    if (sent === undefined || former === undefined) return;
    const others = registry.of(record.topic).filter((other) => other !== handler);
    if (!former.isReachedBy(others, alert, handler)) await former.resolve(alert);
    // Another member may have done all this meanwhile.
    if (record.sent !== sent) return;
    const isCovered = alert.level !== OK && isReached(handler, others, alert);
    const level = isCovered ? sent.level : OK;
    record.accept({ ...sent, key, level, worst: level, receiver: handler.receiverKey });
    if (handler.escalation === undefined && !isCovered) {
      if (alert.level === OK) record.finish(alert);
      else if (record.pending !== "no") record.decided = { time: BEFORE_ALL, level: OK };
      else if (handler.match(alert, OK).kind === "matches") record.reopen(alert, clock.now().ms);
    }
    records.save(record, "soon");
  }

  /**
   * Resolves the alerts of a handler that was removed from its script, because its receiver would
   * otherwise show them forever. Only one of the members that run the task sends the recoveries.
   */
  async removed(previous: ActiveHandler, records: readonly LogRecord[]): Promise<void> {
    const { clock, registry, silences, topics } = this.#context;
    const former = this.#formerOf(previous);
    const { topic } = previous.identity;
    const known = new Map(records.map((record) => [record.id, record]));
    const alerts = (topics.events(topic, OK) ?? []).flatMap((state) => {
      const record = known.get(state.id);
      const alert = eventOf(topic, state);
      if (record === undefined) return this.#updater.isAssumedSent(previous, state) ? [alert] : [];
      const isUnsent = state.level !== OK || record.pending !== "no" || record.deferredAtMs > 0;
      return isUnsent && (record.sentLevel !== OK || record.isUnsure) ? [alert] : [];
    });
    if (former === undefined || alerts.length === 0) return;
    if ((await this.#context.ownership.isFirst?.(topic)) === false) return;
    const sending: Promise<void>[] = [];
    for (const alert of alerts) {
      if (silences.covering(alert, clock.now()) === SUSPENDED) continue;
      if (former.isReachedBy(registry.of(topic), alert, previous)) continue;
      if (sending.push(former.resolve(alert)) % FORMER_RECEIVER_BATCH === 0) await pause(clock, 0);
    }
    await Promise.all(sending);
    await former.close();
  }

  /**
   * Returns `undefined` for internal handlers, for on-call handlers, which still reach the same
   * person after a change, and for those of routes, which send nothing for an edit.
   */
  #formerOf({ checked, escalation, identity }: ActiveHandler): FormerReceiver | undefined {
    if (checked?.kind.external !== true || escalation?.onCall || checked.routed) return undefined;
    return new FormerReceiver(this.#context, { identity, checked });
  }
}

/**
 * True if one of `others` has the same receiver as `handler`. One shared address is enough.
 * Handlers without addresses, such as programs and files, are compared by kind.
 */
function isReached(
  handler: ActiveHandler,
  others: readonly ActiveHandler[],
  event: AlertEvent,
): boolean {
  const namesOf = (one: ActiveHandler): readonly string[] => {
    const names = one.receivers({ event, previousLevel: OK });
    return names.length === 0 ? [one.identity.kind] : names;
  };
  const reached = new Set(others.flatMap(namesOf));
  return namesOf(handler).some((name) => reached.has(name));
}

/**
 * Cancels the send and resolves to `undefined` on timeout, because a recovery that arrives later
 * could close the new receiver's incident.
 */
function sendWithin(
  clock: Clock,
  handler: ActiveHandler,
  delivery: Delivery,
  leftMs: () => number,
): Promise<Outcome | undefined> {
  return new Promise((resolve) => {
    let cancelTimer: Cancel = () => {};
    const notification = notificationOf(delivery, (outcome) => {
      cancelTimer();
      resolve(outcome);
    });
    const check = (): void => {
      if (leftMs() > 0) cancelTimer = clock.after(leftMs(), check);
      else {
        handler.cancel(notification);
        resolve(undefined);
      }
    };
    check();
    handler.enqueue(notification);
  });
}

function pause(clock: Clock, ms: number): Promise<void> {
  return new Promise((resolve) => void clock.after(ms, resolve));
}

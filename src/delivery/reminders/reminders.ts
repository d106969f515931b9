/**
 * Reminds receivers that forget alerts which go on: Alertmanager takes an alert for over when it does not get it again, and knows
 * none after a start.
 *
 * Every owner of a topic keeps the last event of each ID that such a handler has sent, and raises it once more after a while,
 * through `Ownership` and under a key that all owners find: one of them sends it. The member that notified last goes first, the
 * others only when they learn of no reminder.
 */

import type { AlertEvent } from "#alert/event.ts";
import { type Level, OK } from "#alert/level.ts";
import { REMINDER_FORGET_MS, REMINDER_LOOK_MS, REMINDERS_MAX } from "#alert/limits.ts";
import type { DeferredEvent, DeferredStore, SendEnd } from "#alert/ports.ts";
import type { Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import { compareTime } from "#lib/time.ts";
import type { ActiveHandler } from "../active-handler.ts";
import { PersistentEventTable } from "../retry/persistent-event-table.ts";
import { keyOf } from "../retry/retry-store.ts";

export interface RemindersHost {
  readonly clock: Clock;
  readonly log: Log;
  /** Absent: what receivers know is forgotten with the process. */
  readonly store: DeferredStore | undefined;
  /** Is any handler attached that wants to be reminded? */
  isAnyWanted(): boolean;
  find(topic: string, handlerId: string): ActiveHandler | undefined;
  /** The level of an ID as its topic knows it. */
  levelOf(topic: string, id: string): Level | undefined;
  /** Does an event of the ID wait anyway until the handler can send it? */
  isOwed(event: AlertEvent, handlerId: string): boolean;
  /** The level of its ID before an event, as far as the handler was to send it. */
  levelBefore(event: AlertEvent, handlerId: string): Level;
  /** The last level that a topic's handler sent, on whatever member; `undefined`: not known. */
  toldLevel(event: AlertEvent, handlerId: string): Level | undefined;
  remind(event: AlertEvent, handlerId: string): void;
}

interface Entry extends DeferredEvent {
  /** When the handler is to be reminded; monotonic, ms. */
  dueAt: number;
}

/** Other owners wait so much longer than the one that sent the last notification. */
const OTHERS_WAIT = 1.5;

export class Reminders {
  readonly #host: RemindersHost;
  readonly #kept: PersistentEventTable<Entry>;

  constructor(host: RemindersHost) {
    this.#host = host;
    const { clock, log, store } = host;
    const times = { lookEveryMs: REMINDER_LOOK_MS, look: () => this.#look() };
    this.#kept = new PersistentEventTable({ clock, log, store, ...times });
    this.#kept.load((owed) => ({
      key: keyOf(owed.event, owed.handler),
      entry: { ...owed, dueAt: clock.monoMs() },
    }));
  }

  /** Starts to send reminders: handlers are attached, and what an earlier start left is taken up. */
  open(): void {
    this.#kept.open();
  }

  close(): void {
    this.#kept.close();
  }

  settled(): Promise<void> {
    return this.#kept.settled();
  }

  /** The alert of an event's ID that the handler's receiver knows to go on. Asked when it is the event's turn. */
  standing(event: AlertEvent, handler: ActiveHandler): AlertEvent | undefined {
    if (handler.remindMs === undefined) return undefined;
    const known = this.#kept.get(keyOf(event, handler.identity.id))?.event;
    return known ?? this.#standingInDoubt(event, handler);
  }

  /** An earlier release sent the alert, or members that were the topic's owners until now. */
  #standingInDoubt(event: AlertEvent, handler: ActiveHandler): AlertEvent | undefined {
    const { levelBefore, toldLevel } = this.#host;
    const { id, spec } = handler.identity;
    const isInline = spec === undefined;
    const told = isInline ? undefined : toldLevel(event, id);
    const likely = isInline || event.level === OK ? levelBefore(event, id) : OK;
    const standing = { ...event, level: told ?? likely };
    if (standing.level === OK) return undefined;
    const isWanted = told !== undefined || handler.match(standing, OK).kind === "matches";
    return isWanted ? standing : undefined;
  }

  /** Called on every owner when a notification has ended, whichever member sent it; `by`: the other member that sent it. */
  ended(event: AlertEvent, handler: string, end: SendEnd, by?: string): void {
    if (this.#kept.size === 0 && !this.#host.isAnyWanted()) return;
    const key = keyOf(event, handler);
    const known = this.#kept.get(key);
    if (end === "told") this.#told(key, event, handler, by === undefined);
    // Other members are its owners now, or something newer was sent.
    else if (end === "overtaken" && event.isReminder === true && !isNewer(known?.event, event)) {
      this.#kept.forget(key);
    }
  }

  #told(key: string, event: AlertEvent, handler: string, isOwn: boolean): void {
    const known = this.#kept.get(key);
    const everyMs = this.#everyMs(event.topic, handler);
    if (event.level === OK || everyMs === undefined) {
      this.#kept.forget(key);
      return;
    }
    const dueAt = this.#host.clock.monoMs() + everyMs * (isOwn ? 1 : OTHERS_WAIT);
    if (known !== undefined && event.isReminder === true) {
      known.dueAt = dueAt;
      return;
    }
    const { owedTo: _, isReminder: _reminder, ...told } = event;
    const since = known?.since ?? this.#host.clock.now().ms;
    this.#kept.set(key, { event: told, handler, told: event.level, since, dueAt });
    // Where a task raises an event for each point, the newest text is not worth a write.
    if (known?.event.level !== event.level) this.#kept.write(key);
    this.#kept.keepNewest(REMINDERS_MAX);
  }

  /** The other owners of topics remind their receivers; those of a task's own topic are this member's as well. */
  leaveToOthers(): void {
    const { find } = this.#host;
    this.#kept.forgetWhere(
      ({ event, handler }) => find(event.topic, handler)?.identity.spec !== undefined,
    );
  }

  forgetTopic(topic: string): void {
    this.#kept.forgetTopic(topic);
  }

  /** See `KeptEvents`. */
  renameHandlers(topic: string, ids: ReadonlyMap<string, string>): void {
    this.#kept.renameHandlers(topic, ids);
  }

  forgetHandler(topic: string, handler: string): void {
    this.#kept.forgetHandler(topic, handler);
  }

  /** `undefined`: the handler is not there, or its receiver needs no reminders. */
  #everyMs(topic: string, handler: string): number | undefined {
    const everyMs = this.#host.find(topic, handler)?.remindMs?.();
    return everyMs === undefined ? undefined : Math.max(REMINDER_LOOK_MS, everyMs);
  }

  #look(): void {
    const { clock, isOwed, levelOf, remind } = this.#host;
    const now = clock.monoMs();
    for (const entry of [...this.#kept.all()]) {
      if (entry.dueAt > now) continue;
      const { event, handler } = entry;
      const everyMs = this.#everyMs(event.topic, handler);
      if (everyMs === undefined) {
        // Its task may be started again.
        if (now - entry.dueAt > REMINDER_FORGET_MS) this.#kept.forget(keyOf(event, handler));
        continue;
      }
      // Where the level is another one by now, the handler sends that as an event of its own, or does not want it.
      if (levelOf(event.topic, event.id) !== event.level || isOwed(event, handler)) continue;
      entry.dueAt = now + everyMs;
      remind(event, handler);
    }
  }
}

function isNewer(known: AlertEvent | undefined, { time }: AlertEvent): boolean {
  if (known === undefined) return false;
  return compareTime(known.time.ms, known.time.ns, time.ms, time.ns) > 0;
}

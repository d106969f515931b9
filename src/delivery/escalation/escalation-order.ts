/**
 * People of a rota are notified of an alert one after the other, each with time to answer, also when all of them are late: the
 * handler wanted no alert before it got worse, a silence or an acknowledgement ended, or no process ran.
 */

import type { OnCallPosition } from "#alert/escalation-policy.ts";
import type { AlertEvent } from "#alert/event.ts";
import { isLater } from "#alert/incident.ts";
import { OK } from "#alert/level.ts";
import { CLOCK_JUMP_MS } from "#alert/limits.ts";
import type { EventPosition } from "#alert/ports.ts";
import type { Clock } from "#lib/clock.ts";
import type { Time } from "#lib/time.ts";
import type { ActiveHandler } from "../active-handler.ts";

/** An alert that waits for one way of a person on call, or was sent by it. */
export interface Waiting {
  readonly event: AlertEvent;
  readonly handler: string;
  readonly isOver: boolean;
  /** Absent: the person has not been notified. */
  readonly toldAt: number | undefined;
  /** By how much those before were notified late, ms. */
  lateMs: number;
}

export interface PeopleInLineHost<Entry extends Waiting> {
  readonly clock: Clock;
  /** Handlers with steps that are attached to a topic. */
  handlers(topic: string): readonly ActiveHandler[];
  lastTold(event: AlertEvent, handlerId: string): EventPosition | undefined;
  entryOf(event: AlertEvent, handlerId: string): Entry | undefined;
  /** By the wall clock, ms; 0: at once. */
  dueAt(entry: Entry): number;
  /** May it be sent now, if it is due? */
  isFree(entry: Entry): boolean;
  write(entry: Entry): void;
}

interface Place<Entry> {
  readonly entry: Entry;
  readonly isFirstWay: boolean;
}

export class PeopleInLine<Entry extends Waiting> {
  readonly #host: PeopleInLineHost<Entry>;

  constructor(host: PeopleInLineHost<Entry>) {
    this.#host = host;
  }

  /**
   * When the line began to wait for an answer: at the earliest of the last events that its people got in this incident, or at
   * this event.
   */
  beganAt(event: AlertEvent, { id }: OnCallPosition, since: Time): Time {
    let began = event.time;
    for (const handler of this.#handlers(event.topic, id)) {
      const last = this.#host.lastTold(event, handler.identity.id);
      if (last === undefined || isLater(since, last.time)) continue;
      // The alert has come back, and they were notified before that.
      if (last.level === OK) return since;
      if (isLater(began, last.time)) began = last.time;
    }
    return began;
  }

  /** Has none of them been notified since the alert began? */
  isUntold({ event }: Entry, line: OnCallPosition): boolean {
    return this.#handlers(event.topic, line.id).every(
      ({ identity }) => this.#host.entryOf(event, identity.id)?.toldAt === undefined,
    );
  }

  /** Is somebody else to be notified first, though both are due? */
  isBehind(entry: Entry, line: OnCallPosition): boolean {
    const { clock, dueAt, isFree } = this.#host;
    const due = dueAt(entry);
    const now = clock.now().ms;
    if (now - due < CLOCK_JUMP_MS) return false;
    return this.#waiting(entry, line).some(
      (other) => other.isFirstWay && dueAt(other.entry) < due && isFree(other.entry),
    );
  }

  /** A person is notified: if that is late, those behind get their time nevertheless. */
  notifies(entry: Entry, line: OnCallPosition): void {
    const { clock, dueAt, write } = this.#host;
    if (!line.isFirstMethod || entry.toldAt !== undefined) return;
    const due = dueAt(entry);
    const lateMs = Math.round(clock.now().ms - due);
    if (due === 0 || lateMs < CLOCK_JUMP_MS) return;
    const behind = this.#waiting(entry, line).filter((other) => dueAt(other.entry) >= due);
    for (const other of behind) {
      other.entry.lateMs += lateMs;
      write(other.entry);
    }
  }

  /** Ways by which nobody was notified yet, with that of the entry. */
  #waiting({ event }: Entry, { id }: OnCallPosition): readonly Place<Entry>[] {
    return this.#handlers(event.topic, id).flatMap(({ identity, escalation: steps }) => {
      const entry = this.#host.entryOf(event, identity.id);
      if (entry === undefined || entry.isOver || entry.toldAt !== undefined) return [];
      return [{ entry, isFirstWay: steps?.onCall?.isFirstMethod === true }];
    });
  }

  #handlers(topic: string, line: string): readonly ActiveHandler[] {
    return this.#host.handlers(topic).filter(({ escalation: steps }) => steps?.onCall?.id === line);
  }
}

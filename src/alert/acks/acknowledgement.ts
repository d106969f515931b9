/**
 * Acknowledgements and their in-memory table.
 *
 * An acknowledgement belongs to one incident. It ends when the incident ends, the alert gets worse,
 * its duration expires, or the assignee unacknowledges. Every member stores the latest
 * acknowledgement of each alert, and decides locally whether an event ends it.
 */

import { compareTime, type Time } from "#lib/time.ts";
import type { AlertEvent, EventState } from "../event.ts";
import { hadBegun } from "../incident.ts";
import { type Level, OK } from "../level.ts";
import { ACK_TEXT_MAX } from "../limits.ts";

export interface Acknowledgement {
  readonly topic: string;
  /** Event ID. */
  readonly id: string;
  /** The time and level of the newest event when the alert was acknowledged. */
  readonly seen: Time;
  readonly level: Level;
  /** The assignee's name. */
  readonly who: string;
  /** True if the assignee was signed in, or used a personal link. */
  readonly isVerified: boolean;
  /** This and the following times are wall-clock times. */
  readonly at: Time;
  readonly until?: Time;
  readonly comment: string;
  /** The ID of the handler whose notification the assignee responded to. */
  readonly via?: string;
  /** Distinguishes anonymous assignees who use the same link. */
  readonly browser?: string;
  /** The phone calls that have acknowledged this alert, so that a repeated request is ignored. */
  readonly calls?: readonly string[];
  /** A reassignment that nobody has acknowledged yet. */
  readonly asked?: Reassignment;
  /** Why the acknowledgement ended. Absent while it is active. */
  readonly ended?: AckEnd;
}

export interface Reassignment {
  /** The ID of the handler that the alert was reassigned to. */
  readonly handler: string;
  readonly at: Time;
}

export type AckEnd = "given back" | "worse";

/** True if the acknowledgement applies to the alert's current state. */
export function isInForce(ack: Acknowledgement, state: EventState | undefined, now: Time): boolean {
  if (ack.ended !== undefined || isOver(ack, now)) return false;
  // The acknowledgement may have been replicated before its event.
  if (state === undefined) return true;
  return state.level !== OK && state.level <= ack.level && isOfIncident(ack, state);
}

/** True if the acknowledgement belongs to the state's incident. */
export function isOfIncident({ seen }: Acknowledgement, state: EventState): boolean {
  return hadBegun(state, seen);
}

function isOver({ until }: Acknowledgement, now: Time): boolean {
  return until !== undefined && compareTime(now.ms, now.ns, until.ms, until.ns) >= 0;
}

/** Validates an acknowledgement's name and comment. Returns an error message or `undefined`. */
export function ackTextError({
  who,
  comment,
}: Pick<Acknowledgement, "who" | "comment">): string | undefined {
  if (who.trim() === "") return "an acknowledgement needs the name of who has the alert";
  const isLong = [who, comment].some(({ length }) => length > ACK_TEXT_MAX);
  return isLong ? `name and comment have at most ${ACK_TEXT_MAX} characters` : undefined;
}

export interface AcksDeps {
  now(): Time;
  /** Returns this member's state of an alert. */
  stateOf(topic: string, id: string): EventState | undefined;
}

/** The last acknowledgement of each event ID. */
export class Acknowledgements {
  readonly #deps: AcksDeps;
  readonly #listeners: ((ack: Acknowledgement) => void)[] = [];
  /** Indexed by topic and event ID, because every event needs a lookup. */
  readonly #topics = new Map<string, Map<string, Acknowledgement>>();

  /** Incremented whenever an acknowledgement is added, changed or removed. */
  version = 0;

  constructor(deps: AcksDeps) {
    this.#deps = deps;
  }

  /** Stores the acknowledgement, replacing any earlier one. */
  put(ack: Acknowledgement): void {
    const ids = this.#topics.get(ack.topic) ?? new Map<string, Acknowledgement>();
    this.#topics.set(ack.topic, ids.set(ack.id, ack));
    this.version++;
  }

  remove(topic: string, id: string): void {
    const ids = this.#topics.get(topic);
    ids?.delete(id);
    this.version++;
    if (ids?.size === 0) this.#topics.delete(topic);
  }

  /** Returns the alert's latest acknowledgement, even if it has ended. */
  last(topic: string, id: string): Acknowledgement | undefined {
    return this.#topics.get(topic)?.get(id);
  }

  /** Returns the active acknowledgement, or `undefined` if the alert is unacknowledged. */
  of(topic: string, id: string): Acknowledgement | undefined {
    if (this.#topics.size === 0) return undefined;
    const { now, stateOf } = this.#deps;
    const state = stateOf(topic, id);
    // An alert in an inline topic is acknowledged in the named topic of its script.
    const { shownIn = topic } = state ?? {};
    const acks = [this.last(topic, id), shownIn === topic ? undefined : this.last(shownIn, id)];
    return acks.find((ack) => ack !== undefined && isInForce(ack, state, now()));
  }

  all(): readonly Acknowledgement[] {
    return [...this.#topics.values()].flatMap((ids) => [...ids.values()]);
  }

  /**
   * Ends and returns the alert's acknowledgement if this event makes the alert worse. Call it
   * before the event updates the topic's state.
   */
  endBy(event: AlertEvent): Acknowledgement | undefined {
    const last = this.last(event.topic, event.id);
    if (last === undefined || event.level <= last.level) return undefined;
    if (this.of(event.topic, event.id) === undefined) return undefined;
    const ended: Acknowledgement = { ...last, ended: "worse" };
    this.put(ended);
    for (const listen of this.#listeners) listen(ended);
    return ended;
  }

  /** The listener is called when an acknowledgement ends because its alert got worse. */
  onEnded(listener: (ack: Acknowledgement) => void): void {
    this.#listeners.push(listener);
  }
}

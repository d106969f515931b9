/**
 * Acknowledgements: who has an alert.
 *
 * An acknowledgement belongs to one incident of an event ID. It ends with the incident, when the alert gets worse, after the
 * time that it was made for, and when its holder gives the alert back. All members keep the last one of each event ID; each
 * member finds by itself what an event changes about it.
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
  /** Time of the newest event that its holder knew of, and that event's level. */
  readonly seen: Time;
  readonly level: Level;
  /** Name of the holder. */
  readonly who: string;
  /** The holder had signed in, or followed an address that was sent to that person alone. */
  readonly isVerified: boolean;
  /** By the wall clock, as all that follows. */
  readonly at: Time;
  readonly until?: Time;
  readonly comment: string;
  /** ID of the handler whose notification had reached the holder. */
  readonly via?: string;
  /** Distinguishes the browser of an unknown holder from others with the same address. */
  readonly browser?: string;
  /** Calls in which a key took this alert, whoever has it since: the same request may come again. */
  readonly calls?: readonly string[];
  /** The holder has asked for somebody else, who has not answered. */
  readonly asked?: Asked;
  /** The reason why the holder no longer has the alert, though the incident may go on; absent while the holder has it. */
  readonly ended?: AckEnd;
}

export interface Asked {
  /** ID of the handler that notifies. */
  readonly handler: string;
  readonly at: Time;
}

export type AckEnd = "given back" | "worse";

/** Does it hold for an alert as it is now? */
export function isInForce(ack: Acknowledgement, state: EventState | undefined, now: Time): boolean {
  if (ack.ended !== undefined || isOver(ack, now)) return false;
  // The event itself may not have come yet.
  if (state === undefined) return true;
  return state.level !== OK && state.level <= ack.level && isOfIncident(ack, state);
}

/** Is the alert that it was made for the one of this state? */
export function isOfIncident({ seen }: Acknowledgement, state: EventState): boolean {
  return hadBegun(state, seen);
}

function isOver({ until }: Acknowledgement, now: Time): boolean {
  return until !== undefined && compareTime(now.ms, now.ns, until.ms, until.ns) >= 0;
}

/** The mistake in the name or comment of an acknowledgement; undefined when there is none. */
export function ackTextProblem({
  who,
  comment,
}: Pick<Acknowledgement, "who" | "comment">): string | undefined {
  if (who.trim() === "") return "an acknowledgement needs the name of who has the alert";
  const isLong = [who, comment].some(({ length }) => length > ACK_TEXT_MAX);
  return isLong ? `name and comment have at most ${ACK_TEXT_MAX} characters` : undefined;
}

export interface AcksHost {
  now(): Time;
  /** The state of an event ID, as it is known here. */
  stateOf(topic: string, id: string): EventState | undefined;
}

/** The last acknowledgement of each event ID. */
export class Acknowledgements {
  readonly #host: AcksHost;
  readonly #listeners: ((ack: Acknowledgement) => void)[] = [];
  /** By topic and event ID: asked for every event. */
  readonly #topics = new Map<string, Map<string, Acknowledgement>>();

  /** Changes with every acknowledgement that is made, changed or removed. */
  version = 0;

  constructor(host: AcksHost) {
    this.#host = host;
  }

  /** Takes it, whatever was known. */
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

  /** The last one of an event ID, also one that has ended. */
  last(topic: string, id: string): Acknowledgement | undefined {
    return this.#topics.get(topic)?.get(id);
  }

  /** The one in force; `undefined`: nobody has the alert. */
  of(topic: string, id: string): Acknowledgement | undefined {
    if (this.#topics.size === 0) return undefined;
    const { now, stateOf } = this.#host;
    const state = stateOf(topic, id);
    // People take an alert of a node's own topic in the one that its script names.
    const { shownIn = topic } = state ?? {};
    const acks = [this.last(topic, id), shownIn === topic ? undefined : this.last(shownIn, id)];
    return acks.find((ack) => ack !== undefined && isInForce(ack, state, now()));
  }

  all(): readonly Acknowledgement[] {
    return [...this.#topics.values()].flatMap((ids) => [...ids.values()]);
  }

  /**
   * Ends the acknowledgement of an alert that gets worse by this event, and returns it. To be called before the event changes the
   * topic's state.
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

  /** Called when an alert got worse and is nobody's any more. */
  onEnded(listener: (ack: Acknowledgement) => void): void {
    this.#listeners.push(listener);
  }
}

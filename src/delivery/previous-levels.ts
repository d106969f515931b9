/**
 * The level that a topic knew for an event's ID before the event: what handlers and `match` expressions call its change.
 *
 * Kept with the event as long as it may be sent, because a storm of one ID outruns what the trace remembers.
 */

import { type AlertEvent, eventKey } from "#alert/event.ts";
import { type Level, OK } from "#alert/level.ts";
import type { TopicTable } from "#alert/topic-table.ts";
import type { Trace } from "#alert/trace.ts";
import { compareTime } from "#lib/time.ts";

export class PreviousLevels {
  readonly #topics: TopicTable;
  readonly #trace: Trace;
  readonly #levels = new WeakMap<AlertEvent, Level>();
  /** Levels that an earlier start knew, by event key: another member may send the event before it is taken up here. */
  readonly #earlier = new Map<string, Level>();
  readonly #hadBefore = new WeakSet<AlertEvent>();

  constructor(topics: TopicTable, trace: Trace) {
    this.#topics = topics;
    this.#trace = trace;
  }

  set(event: AlertEvent, level: Level): void {
    this.#levels.set(event, level);
  }

  /** An earlier start evaluated the event. */
  recall(event: AlertEvent, level: Level): void {
    this.#levels.set(event, level);
    this.#earlier.set(eventKey(event), level);
    this.#hadBefore.add(event);
  }

  /** Other owners had the event. */
  takenOver(event: AlertEvent): void {
    this.#hadBefore.add(event);
  }

  /** Did an earlier start, or other owners, have the event before this member took it in? */
  mayBeSent(event: AlertEvent): boolean {
    return (
      this.#hadBefore.has(event) || (this.#earlier.size > 0 && this.#earlier.has(eventKey(event)))
    );
  }

  /** Events that an earlier start left are taken up. */
  recovered(): void {
    this.#earlier.clear();
  }

  /** As evaluated before, even by an earlier start; `undefined`: this is the first time. */
  evaluated(event: AlertEvent): Level | undefined {
    const known = this.#levels.get(event);
    if (known !== undefined || this.#earlier.size === 0) return known;
    return this.#earlier.get(eventKey(event));
  }

  /** As evaluated here, else what an older stored state says. */
  of(event: AlertEvent): Level {
    const known = this.evaluated(event) ?? this.#trace.previousLevel(event);
    if (known !== undefined) return known;
    const state = this.#topics.event(event.topic, event.id);
    const { ms, ns } = event.time;
    const isBefore = state !== undefined && compareTime(state.time.ms, state.time.ns, ms, ns) < 0;
    return isBefore ? state.level : OK;
  }
}

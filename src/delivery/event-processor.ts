/** An owner takes an event: its topic learns of it, and the handlers that want it are named. */

import type { Acknowledgements } from "#alert/acks/acknowledgement.ts";
import { type AlertEvent, type EventState, stateOf, stateShownBy } from "#alert/event.ts";
import type { HistoryRecorder } from "#alert/history/recorder.ts";
import { type Level, OK } from "#alert/level.ts";
import type { EventOrder } from "#alert/ports.ts";
import type { TopicTable } from "#alert/topic-table.ts";
import type { Trace } from "#alert/trace.ts";
import type { Clock } from "#lib/clock.ts";
import type { Steps } from "./escalation/escalator.ts";
import type { PreviousLevels } from "./previous-levels.ts";
import type { OwedDelivery } from "./retry/retry-service.ts";
import type { Wanted } from "./router.ts";

export interface IntakeParts {
  readonly clock: Clock;
  readonly topics: TopicTable;
  readonly levels: PreviousLevels;
  readonly acks: Acknowledgements;
  readonly steps: Steps;
  readonly owed: OwedDelivery;
  readonly wanted: Wanted;
  readonly trace: Trace;
  readonly history: HistoryRecorder | undefined;
  /** Takes over what another member knows of an ID, if that is newer. */
  mergeState(topic: string, state: EventState): void;
  /** Called once for each event, with the level before it. */
  readonly raised: ((event: AlertEvent, previousLevel: Level) => void) | undefined;
}

export class Intake {
  readonly #parts: IntakeParts;

  constructor(parts: IntakeParts) {
    this.#parts = parts;
  }

  /** See `EventReceiver`. */
  accept(
    event: AlertEvent,
    order: EventOrder = "data time",
    isShared = false,
    only?: readonly string[],
  ): readonly string[] {
    if (order === "own") return this.#acceptCopy(event, only);
    if (this.#parts.topics.isDiscarded(event.topic, event.raisedAt)) return this.#discard(event);
    this.#endAck(event);
    if (event.owedTo !== undefined && isShared) this.#learnFromLate(event);
    const previousLevel =
      event.owedTo === undefined
        ? this.#recorded(event, order, isShared)
        : this.#parts.owed.lateLevelBefore(event, event.owedTo);
    // A late event is no change.
    this.#begin(event, event.owedTo === undefined ? previousLevel : event.level);
    return this.#wantedBy(event, previousLevel, only);
  }

  /** An alert that gets worse ends its acknowledgement. The handler that had reached the holder notifies first. */
  #endAck(event: AlertEvent): void {
    const ack = this.#parts.acks.endBy(event);
    if (ack !== undefined) this.#parts.steps.restart(event.topic, event.id, ack.via);
  }

  /** A late event of another owner can show a change that this one missed. Steps must not repeat the level before it. */
  #learnFromLate(event: AlertEvent): void {
    const known = this.#parts.topics.event(event.topic, event.id);
    if (known === undefined || known.level === event.level) return;
    this.#parts.mergeState(event.topic, stateShownBy(event));
  }

  /** Stores the topic's state; returns the level before. */
  #recorded(event: AlertEvent, order: Exclude<EventOrder, "own">, isShared: boolean): Level {
    const known = this.#parts.topics.record(event, order, isShared);
    return this.#parts.levels.evaluated(event) ?? known;
  }

  #discard(event: AlertEvent): readonly string[] {
    this.#parts.trace.begin(event, OK);
    const reason = "it was raised before its topic was deleted";
    const at = this.#parts.clock.now();
    this.#parts.trace.step(event, { stage: "own", handler: "", verdict: "stopped", reason, at });
    return [];
  }

  #acceptCopy(event: AlertEvent, only?: readonly string[]): readonly string[] {
    this.#endAck(event);
    const isTraced = this.#parts.trace.previousLevel(event) !== undefined;
    const previousLevel = this.#parts.levels.of(event);
    if (!isTraced) this.#begin(event, previousLevel);
    // The member that raised it may be gone when its group is OK again, and another member has to know that it was not.
    if (event.isDivided === true) this.#parts.topics.merge(event.topic, stateOf(event));
    return this.#wantedBy(event, previousLevel, only);
  }

  record(event: AlertEvent): void {
    this.#endAck(event);
    const previousLevel = this.#parts.topics.record(event, "raised");
    this.#parts.levels.set(event, previousLevel);
    if (this.#parts.trace.previousLevel(event) === undefined) this.#begin(event, previousLevel);
  }

  #begin(event: AlertEvent, previousLevel: Level): void {
    // A reminder is no event of its own.
    if (event.isReminder === true) return;
    this.#parts.trace.begin(event, previousLevel);
    this.#parts.history?.took(event, previousLevel);
    // One of a node's own topic is raised where its script puts it, too.
    if (event.shownIn === undefined) this.#parts.raised?.(event, previousLevel);
  }

  #wantedBy(event: AlertEvent, previousLevel: Level, only?: readonly string[]): readonly string[] {
    this.#parts.levels.set(event, previousLevel);
    return this.#parts.wanted.by(event, previousLevel, only);
  }
}

/**
 * The surroundings of alert ownership: the questions it asks the alert core, its settings, and the rows that it finds on disk
 * at a start.
 *
 * The questions are answered within the call, because the state machine waits for nothing. Work that takes time goes the other
 * way, as an `Output`, and its end comes back as an input.
 */

import type { AlertEvent } from "#alert/event.ts";
import type { Level } from "#alert/level.ts";
import type { EventSink } from "#alert/ports.ts";
import type { PlantedAlertBug } from "./injected-bugs.ts";

/** Questions to the alert core, answered within the call; it must not call the core. */
export interface CorePorts
  extends Pick<
    EventSink,
    | "accept"
    | "cancel"
    | "ended"
    | "heardPace"
    | "learned"
    | "levelBefore"
    | "overruled"
    | "record"
    | "takenOver"
    | "waitOf"
  > {
  /** The owners of an event raised here have settled it. */
  settledByOwners(event: AlertEvent): void;
}

export interface CoreOptions {
  /** Distinguishes this start of the process from others. */
  readonly boot: string;
  /** `[alert] delay-per-member`, ms. */
  readonly delayMs: number;
  /** `[alert] full-sync-interval`, ms. */
  readonly fullSyncMs: number;
  /** Topics of single tasks, shared by the members that run them; none when absent. */
  readonly isInline?: (topic: string) => boolean;
  /** Deliberate faults, passed by tests only. */
  readonly planted?: ReadonlySet<PlantedAlertBug>;
}

/** An event that is not settled, as it is kept on disk. */
export interface PendingAlert {
  readonly event: AlertEvent;
  /** The event is of a topic that never leaves its member. */
  readonly local: boolean;
  /** The level of its ID before it. */
  readonly before: Level;
  /** Handlers not finished with; absent = all. */
  readonly left?: readonly string[];
}

/** One that was found there after a start, with the key of its row. */
export interface PendingRow extends PendingAlert {
  readonly row: string;
}

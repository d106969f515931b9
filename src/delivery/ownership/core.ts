/**
 * Alert ownership of one member as a state machine: who sends each event, and that it happens once.
 *
 * An input is a call of the part that it belongs to (`components.ts`), at a time (`at`); outputs are collected and taken with
 * `flush`. The machine never waits, reads a clock or touches a socket, so the simulator runs the same lines. Time is *core
 * time*: monotonic milliseconds without the stalls of this process, so that every wait is extended by a stall without being
 * touched. A stand-alone daemon is a cluster of one and takes the same path.
 */

import type { Random } from "#lib/random.ts";
import { CoreParts, type CoreStart } from "./components.ts";
import { SENDS_AHEAD_MAX } from "./limits.ts";
import type { Output } from "./outputs.ts";
import type { CoreOptions, CorePorts } from "./ports.ts";

export class OwnershipCore {
  readonly parts: CoreParts;
  #now: number;
  /** The number of the last batch or write that was put out. */
  #number = 0;
  #isClosing = false;

  constructor(ports: CorePorts, random: Random, options: CoreOptions, start: CoreStart) {
    this.#now = start.now;
    this.parts = new CoreParts(ports, random, options, { ...start, now: () => this.#now });
  }

  /** Sets the time for the inputs that follow. */
  at(now: number): CoreParts {
    this.#now = now;
    return this.parts;
  }

  /** Takes what is to be done. Call it once after a run of inputs; what they have in common travels together. */
  flush(): readonly Output[] {
    const { departure, outbox, outputs } = this.parts;
    // An alert need not wait for messages, which wake other members up. Behind many alerts the others would wait too long.
    outputs.putBehindSends(
      outbox.takeBatches(() => ++this.#number),
      SENDS_AHEAD_MAX,
    );
    this.#putWrites();
    departure.endIfHandedOver();
    return outputs.take();
  }

  /** To be called when all of `flush` is carried out: takes what is to be done for events that have to wait. */
  flushWaiting(): readonly Output[] {
    const { outputs, persistence } = this.parts;
    persistence.storeWaiting();
    this.#putWrites();
    return outputs.take();
  }

  #putWrites(): void {
    const { journal, outputs, persistence } = this.parts;
    if (!this.#isClosing && persistence.collects()) return;
    const writes = journal.take(++this.#number);
    if (writes !== undefined) outputs.push({ kind: "write", number: this.#number, writes });
  }

  /** The last `flush` follows, so nothing is kept back to be written or sent later. */
  closing(): void {
    const { journal, outbox } = this.parts;
    this.#isClosing = true;
    journal.releaseShared();
    journal.retry();
    outbox.release();
  }

  counters(): Readonly<Record<string, number>> {
    const { completions, counts, dispatch, events, kept, outbox, runners } = this.parts;
    const { lanes, sends } = dispatch;
    return {
      "notification-dropped": counts.get("notice_late"),
      ...sends.counters(),
      events_held: events.size,
      outbox_size: outbox.size,
      lanes: lanes.size,
      sends_in_flight: sends.size,
      completion_ids: completions.size,
      events_deduplicated: counts.get("duplicate_pending") + counts.get("duplicate_settled"),
      events_kept_for_lead: kept.size,
      inline_topics: runners.size,
      superseded: 0,
      heartbeats_sent: 0,
      ...counts.all(),
    };
  }
}

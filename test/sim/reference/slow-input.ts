/**
 * The input of an overloaded member. The engine takes no virtual time, so this queue stands in for its
 * slowness. The admission of writes, and the decision to skip one, are the member's own.
 */

import type { Ticket } from "#engine/overload/admission.ts";
import type { WriteOutcome } from "#engine/ports.ts";
import { serverOf } from "../histories/sim-cluster.ts";
import type { Scheduler } from "../world/scheduler.ts";
import type { SimMember } from "../world/sim-member.ts";
import { TIMEOUT_MS } from "./agent.ts";

/** A simulated line stands for many real ones, so that a few agents fill what the engine admits. */
const BYTES_PER_LINE = 8 * 1024;
const REFUSED: WriteOutcome = { kind: "overloaded" };

type Write = (ticket: Ticket) => Promise<WriteOutcome>;

export class SlowInput {
  /** Lines per second. */
  capacity = Number.POSITIVE_INFINITY;
  readonly #clock: Scheduler;
  readonly #member: SimMember;
  readonly #queue: (() => number)[] = [];
  #isBusy = false;

  constructor(clock: Scheduler, member: SimMember) {
    this.#clock = clock;
    this.#member = member;
  }

  async write(id: string, lines: number, write: Write): Promise<WriteOutcome> {
    const { admission } = serverOf(this.#member).engine;
    const sentMs = this.#clock.now;
    const sender = { id, hasLeft: () => this.#clock.now - sentMs >= TIMEOUT_MS };
    if (admission.refusesAtOnce(sender)) return REFUSED;
    const ticket = admission.enter(sender, lines * BYTES_PER_LINE);
    const outcome =
      (await ticket.admitted) === false ? REFUSED : await this.#take(lines, ticket, write);
    ticket.close();
    return outcome;
  }

  #take(lines: number, ticket: Ticket, write: Write): Promise<WriteOutcome> {
    return new Promise((resolve) => {
      this.#queue.push(() => {
        let isSkipped = false;
        const begin = () => {
          isSkipped = !ticket.begin();
          return !isSkipped;
        };
        resolve(write({ ...ticket, begin }));
        return isSkipped ? 0 : (1_000 * lines) / this.capacity;
      });
      if (!this.#isBusy) this.#work();
    });
  }

  #work(): void {
    const next = this.#queue.shift();
    this.#isBusy = next !== undefined;
    if (next) this.#clock.after(next(), () => this.#member.run(() => this.#work()));
  }
}

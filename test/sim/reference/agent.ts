/** One output of an agent that buffers, times out and resends whole batches, as Telegraf does. */

import type { WriteOutcome } from "#engine/ports.ts";
import type { Scheduler } from "../world/scheduler.ts";

export const TIMEOUT_MS = 5_000;
const BATCH_COLLECTIONS = 5;

export class Output {
  /**
   * `resend` loses every other response, `overtake` delivers batches in the wrong order, and
   * `trickle` delivers only one collection of three in time.
   */
  habit: "resend" | "overtake" | "trickle" | undefined;
  timeouts = 0;
  readonly #clock: Scheduler;
  /** Returns `undefined` if the member cannot be reached. */
  readonly #write: (text: string) => Promise<WriteOutcome> | undefined;
  readonly #buffer: string[] = [];
  #isBusy = false;
  #requests = 0;
  #collections = 0;

  constructor(clock, write) {
    this.#clock = clock;
    this.#write = write;
  }

  collect(lines: string): void {
    if (lines !== "") this.#buffer.push(lines);
    if (this.habit === "trickle" && ++this.#collections % 3 !== 0) return;
    if (this.habit !== "overtake") this.#flush();
    else if (!this.#isBusy && this.#buffer.length >= 4) {
      for (const batch of [this.#buffer.splice(2), this.#buffer.splice(0)])
        void this.#write(batch.join(""));
    }
  }

  #flush(): void {
    const isSlow = this.habit === "trickle";
    const batch = this.#buffer.slice(0, isSlow ? 1 : BATCH_COLLECTIONS);
    const response = this.#isBusy || batch.length === 0 ? undefined : this.#write(batch.join(""));
    if (response === undefined) return;
    const request = ++this.#requests;
    const isLost = this.habit === "resend" && request % 2 === 0;
    const isOpen = () => this.#isBusy && this.#requests === request;
    this.#isBusy = true;
    this.#clock.after(TIMEOUT_MS, () => {
      if (!isOpen()) return;
      this.#isBusy = false;
      if (!isLost) this.timeouts++;
    });
    void response.then(({ kind }) => {
      if (isLost || !isOpen()) return;
      this.#isBusy = false;
      if (kind === "overloaded") return;
      this.#buffer.splice(0, batch.length);
      if (this.#buffer.length > 0 && !isSlow) this.#clock.after(20, () => this.#flush());
    });
  }
}

/** Sends the samples of one rule group to its store, in order. A slow write delays no other group. */

import { PROM_WRITE_SERIES_MAX } from "#clients/prometheus/limits.ts";
import { isConflict, rejectionOf } from "#clients/prometheus/prometheus.ts";
import { encodeWriteRequest, type WrittenSample } from "#clients/prometheus/remote-write.ts";
import { isRetryable } from "#engine/batches/query-report.ts";
import { backoffMs } from "#lib/backoff.ts";
import { type Clock, sleep } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import { RECORDING_BUFFER_MAX, RECORDING_RETRY_MAX_MS, RECORDING_SPLITS_MAX } from "../limits.ts";

/** Samples of one rule at one time. */
type Part = readonly WrittenSample[];

export interface WriteQueueDeps {
  readonly clock: Clock;
  /** Counts the waiting samples of all queues. */
  readonly buffer: { samples: number };
  /** Ends the retries. */
  readonly signal: AbortSignal;
  send(body: Uint8Array<ArrayBuffer>): Promise<void>;
}

const RETRY_FIRST_MS = 250;
const SLOW = "the store responds too slowly";

export class WriteQueue {
  readonly counts = { samples_written: 0, samples_dropped: 0, ticks_skipped: 0 };
  /** The time of the newest evaluation. Another member may have written the earlier ones. */
  presentMs = 0;
  /** Set while a request is in flight or waits for its retry. Never rejects. */
  sending: Promise<void> | undefined;
  readonly #deps: WriteQueueDeps;
  readonly #parts: Part[] = [];
  #retriedError = "";
  #loss = "";

  constructor(deps: WriteQueueDeps) {
    this.#deps = deps;
  }

  /** Returns why samples are still waiting, or were lost since the last call, or else "". */
  takeProblem(): string {
    const problem = this.#loss || this.#retriedError || (this.sending ? SLOW : "");
    this.#loss = "";
    return problem;
  }

  /** If the buffer is full, this group's oldest samples are dropped. */
  add(samples: Part): void {
    const { buffer } = this.#deps;
    for (let i = 0; i < samples.length; i += PROM_WRITE_SERIES_MAX)
      this.#parts.push(samples.slice(i, i + PROM_WRITE_SERIES_MAX));
    buffer.samples += samples.length;
    while (this.sending && buffer.samples > RECORDING_BUFFER_MAX && this.#parts.length > 0)
      this.#drop(this.#parts.shift() ?? [], `the buffer is full: ${this.#retriedError || SLOW}`);
  }

  flush(): void {
    if (this.#parts.length > 0) this.sending ??= this.#drain();
  }

  async #drain(): Promise<void> {
    while (this.#parts.length > 0) {
      let size = 0;
      const end = this.#parts.findIndex(({ length }) => {
        size += length;
        return size > PROM_WRITE_SERIES_MAX;
      });
      await this.#write(this.#parts.splice(0, end < 0 ? Infinity : end));
      this.#retriedError = "";
    }
    this.sending = undefined;
  }

  /**
   * Prometheus rejects a whole request for one sample. So the request is repeated rule by rule, and
   * then in halves, until only the samples that the store already has are left to drop.
   */
  async #write(parts: readonly Part[], splits = { left: RECORDING_SPLITS_MAX }): Promise<void> {
    const samples = parts.flat();
    try {
      await this.#sendWithRetries(encodeWriteRequest(samples));
      this.#deps.buffer.samples -= samples.length;
      this.counts.samples_written += samples.length;
    } catch (error) {
      if (parts.length > 1 && (isConflict(error) || rejectionOf(error) !== undefined))
        for (const part of parts) await this.#write([part]);
      else if (!isConflict(error)) this.#drop(samples, errorMessage(error));
      else if (samples.length === 1 || samples[0]?.ms !== this.presentMs) this.#drop(samples, "");
      else if (splits.left-- > 0)
        for (const half of [samples.splice(0, samples.length >> 1), samples])
          await this.#write([half], splits);
      else this.#drop(samples, samples[0].value === undefined ? "" : errorMessage(error));
    }
  }

  /** As the protocol requires, a 4xx status other than 429 is final. */
  async #sendWithRetries(body: Uint8Array<ArrayBuffer>): Promise<void> {
    const { clock, send, signal } = this.#deps;
    for (let retry = 0; ; retry++) {
      try {
        return await send(body);
      } catch (error) {
        if (!isRetryable(error) || signal.aborted) throw error;
        this.#retriedError = errorMessage(error);
        await sleep(clock, backoffMs(retry, RETRY_FIRST_MS, RECORDING_RETRY_MAX_MS), signal);
      }
    }
  }

  #drop({ length }: Part, problem: string): void {
    this.#deps.buffer.samples -= length;
    this.counts.samples_dropped += length;
    this.#loss ||= problem;
  }
}

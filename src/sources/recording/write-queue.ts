/**
 * Sends the samples of one rule group to its store, in order. Each group has its own queue, so a
 * slow write delays no other group.
 */

import { PROM_WRITE_SERIES_MAX } from "#clients/prometheus/limits.ts";
import { isConflict, rejectionOf } from "#clients/prometheus/prometheus.ts";
import { encodeWriteRequest, type WrittenSample } from "#clients/prometheus/remote-write.ts";
import { isRetryable } from "#engine/batches/query-report.ts";
import { type Clock, sleep } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import {
  RECORDING_BUFFER_SAMPLES_MAX,
  RECORDING_RETRY_FIRST_MS,
  RECORDING_RETRY_MAX_MS,
  RECORDING_SPLITS_MAX,
} from "../limits.ts";

/** The samples of one rule at one time. */
type Samples = readonly WrittenSample[];

interface Part {
  readonly samples: Samples;
  /** Set once the store has rejected a request with this part, which is then sent alone. */
  readonly splits?: { left: number };
}

export interface WriteQueueDeps {
  readonly clock: Clock;
  /** Counts the waiting samples of all queues. */
  readonly buffer: { samples: number };
  /** Ends the retries. */
  readonly signal: AbortSignal;
  send(body: Uint8Array<ArrayBuffer>): Promise<void>;
}

export class WriteQueue {
  readonly counts = { samples_written: 0, samples_dropped: 0, ticks_skipped: 0 };
  /** The time of the newest evaluation. Another member may have written the earlier ones. */
  presentMs = 0;
  readonly #deps: WriteQueueDeps;
  #parts: Part[] = [];
  #sending: Promise<void> | undefined;
  #retriedError = "";
  #loss = "";

  constructor(deps: WriteQueueDeps) {
    this.#deps = deps;
  }

  /** True while a request is in flight or waits for its retry. */
  get isBusy(): boolean {
    return this.#sending !== undefined;
  }

  /** Returns why samples are still waiting, or were lost since the last call, or else "". */
  takeProblem(): string {
    const loss = this.#loss;
    this.#loss = "";
    return loss || this.#retriedError || (this.isBusy ? "the store responds too slowly" : "");
  }

  /** If the buffer is full, this group's oldest samples make room. */
  add(samples: Samples): void {
    const { buffer } = this.#deps;
    for (let i = 0; i < samples.length; i += PROM_WRITE_SERIES_MAX)
      this.#parts.push({ samples: samples.slice(i, i + PROM_WRITE_SERIES_MAX) });
    buffer.samples += samples.length;
    while (this.isBusy && buffer.samples > RECORDING_BUFFER_SAMPLES_MAX) {
      const oldest = this.#parts.shift();
      if (oldest === undefined) return;
      const why = this.#retriedError || "the store responds too slowly";
      this.#drop(oldest.samples, `the buffer is full, so samples are dropped: ${why}`);
    }
  }

  /** Resolves when the queue is empty. Never rejects. */
  flush(): Promise<void> {
    if (this.#parts.length > 0) this.#sending ??= this.#drain();
    return this.#sending ?? Promise.resolve();
  }

  async #drain(): Promise<void> {
    while (this.#parts.length > 0) {
      const parts = this.#nextParts();
      const samples = parts.flatMap((part) => part.samples);
      try {
        await this.#sendWithRetries(encodeWriteRequest(samples));
        this.#deps.buffer.samples -= samples.length;
        this.counts.samples_written += samples.length;
      } catch (error) {
        this.#handleRejection(parts, samples, error);
      }
      this.#retriedError = "";
    }
    this.#sending = undefined;
  }

  #nextParts(): readonly Part[] {
    let size = 0;
    const end = this.#parts.findIndex(({ samples, splits }) => {
      size += splits === undefined ? samples.length : Infinity;
      return size > PROM_WRITE_SERIES_MAX;
    });
    return this.#parts.splice(0, end < 0 ? Infinity : Math.max(1, end));
  }

  /** As the protocol requires, a 4xx status other than 429 is final. */
  async #sendWithRetries(body: Uint8Array<ArrayBuffer>): Promise<void> {
    const { clock, send, signal } = this.#deps;
    for (let waitMs = RECORDING_RETRY_FIRST_MS; ; waitMs *= 2) {
      try {
        return await send(body);
      } catch (error) {
        if (!isRetryable(error) || signal.aborted) throw error;
        this.#retriedError = errorMessage(error);
        await sleep(clock, Math.min(waitMs, RECORDING_RETRY_MAX_MS), signal);
      }
    }
  }

  /**
   * Prometheus rejects a whole request for one sample. So the request is repeated rule by rule, and
   * then in halves, until only the samples that the store already has are left to drop.
   */
  #handleRejection(parts: readonly Part[], samples: Samples, error: unknown): void {
    const isDuplicate = isConflict(error);
    const splits = parts[0]?.splits ?? { left: RECORDING_SPLITS_MAX };
    if (parts.length > 1 && (isDuplicate || rejectionOf(error) !== undefined)) {
      const alone = parts.map((part) => ({ ...part, splits: { left: RECORDING_SPLITS_MAX } }));
      this.#parts.unshift(...alone);
    } else if (!isDuplicate) this.#drop(samples, errorMessage(error));
    else if (samples.length === 1 || samples[0]?.ms !== this.presentMs) this.#drop(samples, "");
    else if (splits.left-- <= 0) {
      this.#drop(samples, samples.some(hasValue) ? errorMessage(error) : "");
    } else {
      const half = samples.length >> 1;
      const halves = [samples.slice(0, half), samples.slice(half)];
      // Large parts go first, so that few samples are lost if the splits run out.
      const after = this.#parts.findIndex((part) => part.splits !== splits);
      const at = after < 0 ? this.#parts.length : after;
      this.#parts.splice(at, 0, ...halves.map((one) => ({ samples: one, splits })));
    }
  }

  #drop({ length }: Samples, problem: string): void {
    this.#deps.buffer.samples -= length;
    this.counts.samples_dropped += length;
    this.#loss ||= problem;
  }
}

const hasValue = ({ value }: WrittenSample): boolean => value !== undefined;

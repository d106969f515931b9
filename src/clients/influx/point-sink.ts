/**
 * Where an influxDBOut node puts its lines: a write buffer that makes the database first when it is asked to.
 *
 * While the database cannot be made because InfluxDB does not answer, writes count as failed and are tried again
 * like any other; when InfluxDB refuses to make it, that is logged once and the writes go on.
 */

import type { PointSink, PointSinkSpec, PointTarget } from "#engine/io-ports.ts";
import type { Clock } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import type { Log } from "#lib/log.ts";
import type { Random } from "#lib/random.ts";
import type { Dbrp } from "#model/dbrp.ts";
import type { InfluxClient } from "./client.ts";
import { InfluxError } from "./influx-http.ts";
import { WriteBuffer, type WriteBufferCounters } from "./write-buffer.ts";

export interface InfluxSinkServices {
  /** The client as it is configured now. Throws when the InfluxDB is gone. */
  client(): Pick<InfluxClient, "createDatabase" | "write">;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

export class InfluxSink implements PointSink {
  readonly counters: WriteBufferCounters;
  readonly #services: InfluxSinkServices;
  readonly #buffer: WriteBuffer;
  /** The database that still has to be created. */
  #wanted: Dbrp | undefined;
  #creating: Promise<void> | undefined;

  constructor(spec: PointSinkSpec, services: InfluxSinkServices) {
    this.#services = services;
    const { buffer, flushIntervalMs, create } = spec;
    const { clock, random, log } = services;
    this.#buffer = new WriteBuffer({
      client: {
        write: async (target, lines, signal) => {
          await this.#create(signal);
          await this.#client().write(target, lines, signal);
        },
      },
      clock,
      random,
      log,
      buffer,
      flushIntervalMs,
    });
    this.counters = this.#buffer.counters;
    if (create === undefined) return;
    this.#wanted = create;
    // An error is logged in `#run`, and the first write tries again.
    this.#create(undefined).catch(() => {});
  }

  add(target: PointTarget, line: string): boolean {
    return this.#buffer.add(target, line);
  }

  close(): Promise<void> {
    return this.#buffer.close();
  }

  #client(): Pick<InfluxClient, "createDatabase" | "write"> {
    try {
      return this.#services.client();
    } catch (error) {
      // The configuration may name it again.
      throw new InfluxError(errorMessage(error), undefined, { cause: error });
    }
  }

  #create(signal: AbortSignal | undefined): Promise<void> {
    const wanted = this.#wanted;
    if (wanted === undefined) return Promise.resolve();
    this.#creating ??= this.#run(wanted, signal).finally(() => {
      this.#creating = undefined;
    });
    return this.#creating;
  }

  /** Rejects when another attempt may succeed. */
  async #run(wanted: Dbrp, signal: AbortSignal | undefined): Promise<void> {
    try {
      await this.#client().createDatabase(wanted, signal);
    } catch (error) {
      const { log } = this.#services;
      log.error("failed to create database", { ...wanted, err: errorMessage(error) });
      if (error instanceof InfluxError && error.retryable) throw error;
    }
    this.#wanted = undefined;
  }
}

/** The clients of the `[[influxdb]]` elements. An API override applies to their next use. */

import type { InfluxClient } from "#clients/influx/client.ts";
import { influxClientOf } from "#clients/influx/section-client.ts";
import type { DaemonConfig } from "#config/daemon-config.ts";
import { defaultInfluxdb, type InfluxdbConfig } from "#config/sections/influxdb.ts";
import { UnknownInfluxdb } from "#engine/io-ports.ts";
import type { Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import type { Random } from "#lib/random.ts";

export interface SourceOptions {
  /** Returns the current configuration. A changed section is a new object. */
  config(): DaemonConfig;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

/** One lazily created client per `[[influxdb]]` element. */
export class InfluxClients {
  readonly #options: SourceOptions;
  readonly #known = new WeakMap<InfluxdbConfig, InfluxClient>();

  constructor(options: SourceOptions) {
    this.#options = options;
  }

  /**
   * "" selects the default InfluxDB. Throws if it does not exist or its TLS files are unreadable.
   */
  get(name: string): InfluxClient {
    const element = this.#element(name);
    let client = this.#known.get(element);
    if (client === undefined) {
      client = this.#make(element);
      this.#known.set(element, client);
    }
    return client;
  }

  #element(name: string): InfluxdbConfig {
    const elements = this.#options.config().influxdb;
    if (name === "") {
      const element = defaultInfluxdb(elements);
      if (element === undefined) throw new UnknownInfluxdb(name);
      return element;
    }
    const element = elements.find((one) => one.name === name && one.enabled);
    if (element === undefined) throw new UnknownInfluxdb(name);
    return element;
  }

  #make(element: InfluxdbConfig): InfluxClient {
    const { clock, config } = this.#options;
    return influxClientOf(element, clock, config().http["shared-secret"]);
  }
}

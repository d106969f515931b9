/**
 * Manages the configured user-defined functions and their running instances.
 *
 * At startup, each UDF is queried for its edge types and options, which are needed to validate
 * scripts. Every node gets its own process or socket connection.
 */

import type { OpenUdf, UdfInfo, UdfReceiver, UdfSource, UdfSpec } from "#engine/io-ports.ts";
import { type Clock, sleep } from "#lib/clock.ts";
import { errorCode, errorMessage } from "#lib/errors.ts";
import type { Log } from "#lib/log.ts";
import type { Address } from "./channel.ts";
import { UdfConnection } from "./connection.ts";
import { SOCKET_RETRY_MS, SOCKET_WAIT_MS } from "./limits.ts";
import { infoRequest } from "./requests.ts";
import { RunningUdf } from "./running-udf.ts";

/** A configured UDF: either a program or a socket. */
export interface UdfSettings {
  readonly prog: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly socket: string;
  readonly timeoutMs: number;
}

export interface UdfsOptions {
  readonly functions: ReadonlyMap<string, UdfSettings>;
  /** The base environment of all UDF processes. */
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly clock: Clock;
  readonly log: Log;
}

export class Udfs implements UdfSource {
  readonly #options: UdfsOptions;
  readonly #running = new Set<RunningUdf>();
  /** Resolved when no UDF applies backpressure any more. */
  #behind: PromiseWithResolvers<void> | undefined;

  constructor(options: UdfsOptions) {
    this.#options = options;
  }

  /** Queries every UDF for its edge types and options. Rejects if any of them fails to respond. */
  async infos(): Promise<ReadonlyMap<string, UdfInfo>> {
    const infos = new Map<string, UdfInfo>();
    for (const name of this.#options.functions.keys()) {
      try {
        infos.set(name, await this.#info(name));
      } catch (error) {
        const why = errorMessage(error);
        throw new Error(`udf: failed to load process info for ${JSON.stringify(name)}: ${why}`, {
          cause: error,
        });
      }
    }
    return infos;
  }

  open(spec: UdfSpec, receiver: UdfReceiver): OpenUdf {
    const { clock, log } = this.#options;
    const { timeoutMs } = this.#settings(spec.name);
    const address = this.#address(spec.name, log.with({ task: spec.task, node: spec.node }));
    const udf = new RunningUdf(address, { clock, timeoutMs }, spec, {
      receiver,
      moved: () => this.#checkBehind(),
      gone: () => {
        this.#running.delete(udf);
        this.#checkBehind();
      },
    });
    this.#running.add(udf);
    return udf;
  }

  caughtUp(): Promise<void> | undefined {
    if (!this.#isBehind()) return undefined;
    this.#behind ??= Promise.withResolvers();
    return this.#behind.promise;
  }

  #isBehind(): boolean {
    return this.#running.values().some(({ isBehind }) => isBehind);
  }

  #checkBehind(): void {
    if (this.#behind === undefined || this.#isBehind()) return;
    this.#behind.resolve();
    this.#behind = undefined;
  }

  /** Waits for a missing socket, because the UDF's service may be starting at the same time. */
  async #info(name: string): Promise<UdfInfo> {
    const { clock, log } = this.#options;
    const untilMs = clock.monoMs() + SOCKET_WAIT_MS;
    for (let isFirst = true; ; isFirst = false) {
      try {
        return await this.#requestInfo(name);
      } catch (error) {
        const { socket } = this.#settings(name);
        if (socket === "" || !isAbsent(error) || clock.monoMs() >= untilMs) throw error;
        if (isFirst) log.warn("waiting for the socket of a UDF", { udf: name, socket });
        await sleep(clock, SOCKET_RETRY_MS);
      }
    }
  }

  async #requestInfo(name: string): Promise<UdfInfo> {
    const { clock, log } = this.#options;
    const { timeoutMs } = this.#settings(name);
    const options = { clock, timeoutMs };
    const connection = new UdfConnection(
      this.#address(name, log.with({ udf: name })),
      options,
      NO_EVENTS,
    );
    try {
      const { info } = await connection.call("info", infoRequest());
      return info;
    } finally {
      void connection.close();
    }
  }

  #address(name: string, log: Log): Address {
    const { prog, args, env, socket } = this.#settings(name);
    if (socket !== "") return { kind: "socket", path: socket };
    return {
      kind: "program",
      command: [prog, ...args],
      env: { ...this.#options.env, ...env },
      onStderr: (text) => log.info("UDF log", { text }),
    };
  }

  #settings(name: string): UdfSettings {
    const settings = this.#options.functions.get(name);
    if (settings === undefined) throw new Error(`no such UDF ${name}`);
    return settings;
  }
}

const NO_EVENTS = { output() {}, ended() {}, failed() {}, drained() {} };

/** True if nothing is listening on the socket. */
function isAbsent(error: unknown): boolean {
  const { cause } = error as Error;
  const code = errorCode(cause);
  return code === "ENOENT" || code === "ECONNREFUSED";
}

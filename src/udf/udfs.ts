/**
 * The user-defined functions of the configuration: their descriptions, and running ones for the nodes that use them.
 *
 * The daemon asks each function at its start for its input, output and options, because scripts are checked against them. Each
 * node has a program of its own, or a connection of its own to the socket.
 */

import type { OpenUdf, UdfInfo, UdfReceiver, UdfSource, UdfSpec } from "#engine/io-ports.ts";
import type { Clock } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import type { Log } from "#lib/log.ts";
import type { Address } from "./channel.ts";
import { SOCKET_RETRY_MS, SOCKET_WAIT_MS } from "./limits.ts";
import { Link } from "./link.ts";
import { infoRequest } from "./requests.ts";
import { RunningUdf } from "./running-udf.ts";

/** A function as the configuration has it; either a program or a socket. */
export interface UdfSettings {
  readonly prog: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly socket: string;
  readonly timeoutMs: number;
}

export interface UdfsOptions {
  readonly functions: ReadonlyMap<string, UdfSettings>;
  /** Environment variables of all programs, besides their own. */
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly clock: Clock;
  readonly log: Log;
}

export class Udfs implements UdfSource {
  readonly #options: UdfsOptions;
  readonly #running = new Set<RunningUdf>();
  /** Resolves for waiting callers when no function is far behind any more. */
  #behind: PromiseWithResolvers<void> | undefined;

  constructor(options: UdfsOptions) {
    this.#options = options;
  }

  /** Asks every function what it is. Rejects with one line when one does not say. */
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

  /** A service that starts at the same time may take a moment until it listens. */
  async #info(name: string): Promise<UdfInfo> {
    const { clock, log } = this.#options;
    const untilMs = clock.monoMs() + SOCKET_WAIT_MS;
    for (let isFirst = true; ; isFirst = false) {
      try {
        return await this.#askInfo(name);
      } catch (error) {
        const { socket } = this.#settings(name);
        if (socket === "" || !isAbsent(error) || clock.monoMs() >= untilMs) throw error;
        if (isFirst) log.warn("waiting for the socket of a UDF", { udf: name, socket });
        await new Promise<void>((resolve) => void clock.after(SOCKET_RETRY_MS, resolve));
      }
    }
  }

  async #askInfo(name: string): Promise<UdfInfo> {
    const { clock, log } = this.#options;
    const { timeoutMs } = this.#settings(name);
    const options = { clock, timeoutMs };
    const link = new Link(this.#address(name, log.with({ udf: name })), options, NO_EVENTS);
    try {
      const { info } = await link.ask("info", infoRequest());
      return info;
    } finally {
      void link.close();
    }
  }

  #address(name: string, log: Log): Address {
    const { prog, args, env, socket } = this.#settings(name);
    if (socket !== "") return { kind: "socket", path: socket };
    return {
      kind: "program",
      command: [prog, ...args],
      env: { ...this.#options.env, ...env },
      said: (text) => log.info("UDF log", { text }),
    };
  }

  #settings(name: string): UdfSettings {
    const settings = this.#options.functions.get(name);
    if (settings === undefined) throw new Error(`no such UDF ${name}`);
    return settings;
  }
}

const NO_EVENTS = { output() {}, ended() {}, failed() {}, drained() {} };

/** Nobody listens on the socket. */
function isAbsent(error: unknown): boolean {
  const { cause } = error as Error;
  const code = cause instanceof Error && "code" in cause ? cause.code : undefined;
  return code === "ENOENT" || code === "ECONNREFUSED";
}

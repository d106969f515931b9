/** The clients of a story. They write through the HTTP handler, which filters their resends. */

import { administrator } from "#auth/permissions.ts";
import { handleWrite } from "#http/middleware/write-handler.ts";
import { silentLog } from "#lib/log.ts";
import { DBRP } from "../histories/definitions.ts";
import { serverOf } from "../histories/sim-cluster.ts";

const TIMEOUT_MS = 4_500;
const BATCH_LINES = 6;
const PROTOCOL = { target: () => ({ ...DBRP, precision: "ms" }), formatError: (error) => error };
const SHARED = { log: silentLog, settings: {}, subscriptions: { doubled: { isOpen: false } } };
const servicesOf = new WeakMap();

/**
 * Sends lines to one member, and keeps them until they are acknowledged. An agent appends newer lines
 * to a batch that it resends, and a script repeats its request unchanged.
 */
export class Sender {
  /** The number of further requests that the network lets through. */
  allowance = Infinity;
  readonly #options;
  readonly #buffer: string[] = [];
  #port = 1;
  #isBusy = false;

  constructor(options: { clock; member; addresses: string[]; isScript: boolean }) {
    this.#options = options;
  }

  add(lines: string[]): void {
    this.#buffer.push(...lines);
    this.flush();
  }

  flush(): void {
    const { clock, isScript, member } = this.#options;
    if (this.#isBusy || this.#buffer.length === 0 || this.allowance === 0) return;
    if (member.state !== "up" || !serverOf(member)?.isReady) return;
    const lines = this.#buffer.slice(0, isScript ? 1 : BATCH_LINES);
    const signal = { aborted: false };
    let isAnswered = false;
    this.allowance--;
    this.#isBusy = true;
    clock.after(TIMEOUT_MS, () => {
      if (isAnswered) return;
      signal.aborted = true;
      this.#isBusy = false;
      this.#port++;
    });
    this.#post(lines.join("\n") + (isScript ? "" : "\n"), signal, (status) => {
      if (signal.aborted) return;
      isAnswered = true;
      this.#isBusy = false;
      if (status !== 204) return;
      this.#buffer.splice(0, lines.length);
      clock.after(5, () => this.flush());
    });
  }

  #post(text: string, signal, answered: (status: number) => void): void {
    const { addresses, isScript, member } = this.#options;
    const port = this.#port;
    const headers = new Map([
      ["user-agent", isScript ? "curl/8.5.0" : "Telegraf/1.39.0"],
      ["content-length", String(text.length)],
    ]);
    const arrayBuffer = async () => new TextEncoder().encode(text).buffer;
    const call = {
      request: { headers, signal, arrayBuffer },
      user: administrator("-"),
      peer: { port },
      sender: () => addresses[port % addresses.length],
    };
    member.run(async () => {
      const { clock, engine } = serverOf(member);
      if (!servicesOf.has(engine)) servicesOf.set(engine, { ...SHARED, clock, engine });
      const response = await handleWrite(call, servicesOf.get(engine), PROTOCOL).catch((e) => e);
      answered(response.status);
    });
  }
}

/**
 * One Alertmanager or a cluster of them, as the baseline for a member's cost. Absolute cost varies
 * too much between machines for a fixed limit.
 */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort, until } from "../lab/lab.ts";
import { atExit } from "./bench-process.ts";
import { missingPeer, peerPath } from "./peers/programs.ts";

const HOST = "127.0.0.1";
const START_BOUND_MS = 15_000;

export interface AlertmanagerOptions {
  readonly members: number;
  readonly webhookUrl: string;
  /** The number of webhooks of the only receiver. Defaults to 1. */
  readonly integrations?: number;
  readonly sendsResolved?: boolean;
  /** The grouping settings of the only route. */
  readonly route: Readonly<Record<string, unknown>>;
}

export function configuration(options: AlertmanagerOptions): string {
  const { integrations: length = 1, route, sendsResolved = false, webhookUrl } = options;
  const webhooks = Array.from({ length }, (_, i) => ({
    url: i === 0 ? webhookUrl : `${webhookUrl}?${i}`,
    send_resolved: sendsResolved,
  }));
  const receivers = [{ name: "hook", webhook_configs: webhooks }];
  return JSON.stringify({ route: { receiver: "hook", ...route }, receivers });
}

export class Alertmanagers implements AsyncDisposable {
  readonly #directory = mkdtempSync(join(tmpdir(), "alertmanager-"));
  readonly #processes: Bun.Subprocess[] = [];
  readonly urls: string[] = [];
  readonly #keep = atExit(() => {
    for (const one of this.#processes) one.kill("SIGKILL");
    rmSync(this.#directory, { recursive: true, force: true });
  });

  static isInstalled(): boolean {
    return missingPeer("alertmanager") === undefined;
  }

  /** Starts the Alertmanagers, and waits until they have formed a cluster. */
  static async open(options: AlertmanagerOptions): Promise<Alertmanagers> {
    const cluster = new Alertmanagers();
    try {
      await cluster.#start(options);
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  get pids(): readonly number[] {
    return this.#processes.map(({ pid }) => pid);
  }

  /** Posts alerts with unique labels to every Alertmanager. */
  async raise(...names: readonly string[]): Promise<void> {
    const body = JSON.stringify(names.map((alertname) => ({ labels: { alertname } })));
    const headers = { "content-type": "application/json" };
    await Promise.all(
      this.urls.map((url) => fetch(`${url}/api/v2/alerts`, { method: "POST", headers, body })),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#keep();
    for (const one of this.#processes) one.kill("SIGKILL");
    await Promise.all(this.#processes.map(({ exited }) => exited));
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #start(options: AlertmanagerOptions): Promise<void> {
    const file = join(this.#directory, "alertmanager.yml");
    writeFileSync(file, configuration(options));
    const gossip: string[] = [];
    for (let place = 0; place < options.members; place++) {
      const [api, peer] = [await freePort(HOST), `${HOST}:${await freePort(HOST)}`];
      this.#processes.push(
        Bun.spawn(
          [
            peerPath("alertmanager"),
            `--config.file=${file}`,
            `--storage.path=${join(this.#directory, String(place))}`,
            `--web.listen-address=${HOST}:${api}`,
            `--cluster.listen-address=${peer}`,
            ...gossip.map((address) => `--cluster.peer=${address}`),
          ],
          { stdin: "ignore", stdout: "ignore", stderr: "ignore" },
        ),
      );
      gossip.push(peer);
      this.urls.push(`http://${HOST}:${api}`);
    }
    await until(
      "the Alertmanagers see each other",
      async () => {
        const seen = await Promise.all(this.urls.map(peersSeen));
        return seen.every((peers) => peers === this.urls.length);
      },
      START_BOUND_MS,
    );
  }
}

async function peersSeen(url: string): Promise<number> {
  try {
    const status = (await (await fetch(`${url}/api/v2/status`)).json()) as {
      readonly cluster: { readonly status: string; readonly peers?: readonly unknown[] };
    };
    // Alertmanager delays notifications until its status is "ready".
    return status.cluster.status === "ready" ? (status.cluster.peers?.length ?? 0) : 0;
  } catch {
    return 0;
  }
}

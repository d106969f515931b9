/**
 * A cluster of three Alertmanagers, as the baseline for a member's CPU cost.
 *
 * Absolute cost varies too much between machines for a fixed limit. The reference figures are from
 * Debian's `prometheus-alertmanager`.
 */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort, until, type Webhook } from "../../lab/lab.ts";

const PROGRAM = "prometheus-alertmanager";
const HOST = "127.0.0.1";
const START_BOUND_MS = 15_000;

/**
 * Each alert forms its own group, and so causes one notification, like an event with a unique ID.
 */
const configuration = (webhookUrl: string): string => `route:
  receiver: hook
  group_by: ['...']
  group_wait: 1s
receivers:
  - name: hook
    webhook_configs:
      - url: ${webhookUrl}
        send_resolved: false
`;

export class Alertmanagers {
  readonly #directory = mkdtempSync(join(tmpdir(), "alertmanager-"));
  readonly #processes: Bun.Subprocess[] = [];
  readonly #urls: string[] = [];

  static isInstalled(): boolean {
    return Bun.which(PROGRAM) !== null;
  }

  /** Starts the Alertmanagers, and waits until they have formed a cluster. */
  static async open(webhook: Webhook): Promise<Alertmanagers> {
    const cluster = new Alertmanagers();
    try {
      await cluster.#start(webhook.url);
      return cluster;
    } catch (error) {
      await cluster.close();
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
      this.#urls.map((url) => fetch(`${url}/alerts`, { method: "POST", headers, body })),
    );
  }

  async close(): Promise<void> {
    for (const one of this.#processes) one.kill("SIGKILL");
    await Promise.all(this.#processes.map(({ exited }) => exited));
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #start(webhookUrl: string): Promise<void> {
    const file = join(this.#directory, "alertmanager.yml");
    writeFileSync(file, configuration(webhookUrl));
    const gossip: string[] = [];
    for (const place of [0, 1, 2]) {
      const [api, peer] = [await freePort(HOST), `${HOST}:${await freePort(HOST)}`];
      this.#processes.push(
        Bun.spawn(
          [
            PROGRAM,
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
      this.#urls.push(`http://${HOST}:${api}/api/v2`);
    }
    await until(
      "three Alertmanagers see each other",
      async () => {
        const seen = await Promise.all(this.#urls.map(peersSeen));
        return seen.every((peers) => peers === this.#urls.length);
      },
      START_BOUND_MS,
    );
  }
}

async function peersSeen(url: string): Promise<number> {
  try {
    const status = (await (await fetch(`${url}/status`)).json()) as {
      readonly cluster: { readonly status: string; readonly peers?: readonly unknown[] };
    };
    // Alertmanager delays notifications until its status is "ready".
    return status.cluster.status === "ready" ? (status.cluster.peers?.length ?? 0) : 0;
  } catch {
    return 0;
  }
}

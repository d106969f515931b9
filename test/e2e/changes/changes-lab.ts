/**
 * Clusters of one and three members, with recording receivers and definitions applied from files.
 */

import { expect } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { TestCluster, writeTo } from "../../../scripts/lab/cluster-lab.ts";
import { runWhileServing, until } from "../../../scripts/lab/lab.ts";

/** The files of a directory for `apply`: the text of each path. */
export type Files = Readonly<Record<string, string>>;

export class ChangesLab {
  /** The notifications that receivers got, by path. */
  readonly told = new Map<string, string[]>();
  /** The details of the last notification, by path. */
  readonly details = new Map<string, string>();
  clusters: readonly TestCluster[] = [];
  readonly #hanging = new Set<string>();
  readonly #directory = mkdtempSync(join(tmpdir(), "kapacitor-changes-"));
  readonly #server = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    fetch: async (request) => {
      const { pathname } = new URL(request.url);
      if (this.#hanging.has(pathname)) await new Promise(() => {});
      const event = (await request.json()) as Readonly<Record<"id" | "level" | "details", string>>;
      const known = this.told.get(pathname) ?? [];
      this.told.set(pathname, [...known, `${event.id} ${event.level}`]);
      this.details.set(pathname, event.details);
      return new Response("");
    },
  });

  async open(): Promise<void> {
    this.clusters = await Promise.all([1, 3].map((members) => TestCluster.open({ members })));
  }

  async close(): Promise<void> {
    await this.#server.stop(true);
    for (const cluster of this.clusters) await cluster.close();
    rmSync(this.#directory, { recursive: true });
  }

  /** Makes the receiver stop responding. */
  hang(receiver: string): void {
    this.#hanging.add(receiver);
  }

  addressOf(receiver: string): string {
    return `http://127.0.0.1:${this.#server.port}${receiver}`;
  }

  handlerFor(topic: string, receiver: string, more: object = {}): Files {
    const options = { url: this.addressOf(receiver) };
    const text = JSON.stringify({ topic, id: "hook", kind: "post", options, ...more });
    return { [`handlers/${topic}.yaml`]: text };
  }

  /** Applies the files to the cluster, and deletes all other definitions. */
  async apply(cluster: TestCluster, files: Files): Promise<void> {
    const place = mkdtempSync(join(this.#directory, "files-"));
    for (const folder of ["tasks", "handlers"]) mkdirSync(join(place, folder));
    for (const [path, text] of Object.entries(files)) writeFileSync(join(place, path), text);
    const { url } = cluster.at(0).process;
    await runWhileServing("kapacitor", "-url", url, "apply", place, "-prune", "-yes", "-cluster");
  }

  async heard(path: string, expected: readonly string[]): Promise<void> {
    await until(`${path} heard ${expected}`, () => {
      const now = this.told.get(path) ?? [];
      return now.length >= expected.length || now;
    });
    expect(this.told.get(path)).toEqual([...expected]);
  }
}

export const taskFor = (name: string, topic: string): Files => ({
  [`tasks/${name}.tick`]: scriptFor(name, `.topic('${topic}')`),
});

export const scriptFor = (name: string, to: string): string => `dbrp "telegraf"."autogen"
stream
    |from()
        .measurement('${name}')
    |alert()
        .id('${name}')
        .crit(lambda: "v" > 2)
        .stateChangesOnly()
        ${to}
`;

export async function write(cluster: TestCluster, name: string, value: number): Promise<void> {
  const line = `${name} v=${value} ${Date.now()}000000\n`;
  await Promise.all(cluster.members.map(({ process }) => writeTo(process, line)));
}

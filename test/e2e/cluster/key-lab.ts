/** Alert load and observations for tests that change the keys of a running cluster. */

import { readFileSync } from "node:fs";
import {
  type ClusterMember,
  expected,
  getJson,
  point,
  statistics,
  type TestCluster,
} from "../../../scripts/lab/cluster-lab.ts";
import { until } from "../../../scripts/lab/lab.ts";

interface KeyJson {
  readonly fingerprint: string;
  readonly seals: boolean;
  readonly "seen-last-minute": boolean;
}

interface EncryptionJson {
  readonly "accept-plain": boolean;
  readonly "plain-seen-last-minute": boolean;
  readonly keys: readonly KeyJson[];
}

export async function encryption({ process }: ClusterMember): Promise<EncryptionJson> {
  return ((await getJson(process, "cluster")) as { readonly encryption: EncryptionJson })
    .encryption;
}

/** Lines of a member's log that contain the text. */
export function logged({ process }: ClusterMember, text: string): readonly string[] {
  return readFileSync(process.logPath, "utf8")
    .split("\n")
    .filter((line) => line.includes(text));
}

/**
 * The log lines in which a member declares another one dead; there must be none. Deaths by silence do not count, because a busy
 * machine causes them, too. The simulator checks that changes of keys silence no member.
 */
export function deaths(members: readonly ClusterMember[]): readonly string[] {
  return members.flatMap((member) =>
    logged(member, "member changed").filter(
      (line) => line.includes("status=dead") && !line.includes("reason=silent"),
    ),
  );
}

/** All are alive in every view, and each has a connection to every other one. */
export async function united(lab: TestCluster): Promise<void> {
  await lab.settled();
  await until("all are connected", async () => {
    const links = await Promise.all(
      lab.members.map(async ({ process }) => (await statistics(process, "rpc"))["rpc_links_up"]),
    );
    return links.every((up) => up === lab.members.length - 1) || links;
  });
}

/** Points that change a level every time, to all members that are up, until stopped. */
export class Load {
  readonly keys: string[] = [];
  up: readonly ClusterMember[];
  readonly #cluster: TestCluster;
  readonly #hosts: readonly string[];
  readonly #running: Promise<void>;
  #on = true;
  #second = 0;

  constructor(lab: TestCluster, name: string) {
    this.#cluster = lab;
    this.up = lab.members;
    this.#hosts = Array.from({ length: 4 }, (_, i) => `${name}${i}`);
    this.#running = this.#feed();
  }

  get rounds(): number {
    return this.#second;
  }

  /** So many more rounds were written. */
  async more(rounds: number): Promise<void> {
    const goal = this.#second + rounds;
    await until(`${rounds} rounds of load`, () => this.#second >= goal);
  }

  async stop(): Promise<void> {
    this.#on = false;
    await this.#running;
  }

  async #feed(): Promise<void> {
    while (this.#on) {
      const second = this.#second;
      const level = second % 2 === 0 ? "CRITICAL" : "OK";
      const body = this.#hosts.map((host) => point(host, level, second)).join("");
      const taken = await Promise.allSettled(
        this.up.map((member) => this.#cluster.write(body, [member])),
      );
      if (taken.some(({ status }) => status === "fulfilled")) {
        this.keys.push(...this.#hosts.map((host) => expected(host, level, second)));
      }
      this.#second++;
      await Bun.sleep(20);
    }
  }
}

/**
 * A cluster of real members with one task and one webhook, for end-to-end tests and benchmarks.
 *
 * Each point of `m` changes the level, so a test controls exactly which events are raised and when.
 */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { score } from "#cluster/placement/ranking.ts";
import type { MemberId } from "#cluster/ports.ts";
import {
  type CommandResult,
  cli,
  Member,
  mustRun,
  type Notification,
  until,
  Webhook,
} from "./lab.ts";
import type { NetLab } from "./net-lab.ts";

/** `delay-per-member` for tests that wait for a takeover. */
export const DELAY_MS = 2_000;
/** `delay-per-member` for other tests. It is long, so that a busy machine causes no takeover. */
const LONG_DELAY_MS = 20_000;

const HOSTS = ["127.0.0.1", "127.0.0.2", "127.0.0.3", "127.0.0.4", "127.0.0.5"];
/** The data time of second 0. */
export const BASE_SECONDS = 1_700_000_000;
export const VALUES = { OK: 0, WARNING: 2, CRITICAL: 3 } as const;

export type LevelName = keyof typeof VALUES;

export interface ClusterMember {
  readonly process: Member;
  readonly id: MemberId;
}

export interface ClusterOptions {
  readonly members?: number;
  /** The URL of an InfluxDB that every member subscribes to. */
  readonly influxUrl?: string;
  /** The `[alert]` settings; empty for the defaults. */
  readonly alert?: string;
  /** Extra `[cluster]` settings for every member. */
  readonly cluster?: string;
  /** Extra `[rpc]` settings for every member. */
  readonly rpc?: string;
  /** Extra sections for every member, optionally built from the member's host. */
  readonly sections?: string | ((host: string) => string);
  /**
   * Gives each member its own network namespace. Otherwise members share the loopback interface.
   */
  readonly lab?: NetLab;
  /** Gives the task's alert a reset condition, so that members compare their data for each change. */
  readonly hasState?: boolean;
  /** Returns the command prefix for a member's binary. */
  readonly launch?: (index: number) => readonly string[];
}

type Locations = Pick<ClusterOptions, "influxUrl" | "lab" | "launch" | "rpc">;

/** A member in its own network namespace uses the default ports. */
const USUAL_PORTS = [9090, 9091, 9092] as const;

/** Returns `[alert]` settings that give each topic two owners, and run each cluster task twice. */
export function sharing(delayMs = LONG_DELAY_MS): string {
  return `redundancy = 2
  task-redundancy = 2
  delay-per-member = "${delayMs}ms"
  full-sync-interval = "2s"`;
}

/** The fields of the `GET cluster` response that tests use. */
export interface ClusterJson {
  readonly id: string;
  readonly state: string;
  readonly "sends-alerts"?: boolean;
  readonly members: readonly { readonly id: string; readonly status: string }[];
}

const task = (topic: string, hasState: boolean): string => `dbrp "telegraf"."autogen"

stream
    |from()
        .measurement('m')
        .groupBy('host')
    |alert()
        .id('{{ index .Tags "host" }}')
        .message('{{ .ID }} is {{ .Level }}')
        .warn(lambda: "v" > 1)
        .crit(lambda: "v" > 2)${hasState ? '.critReset(lambda: "v" <= 2)' : ""}
        .stateChangesOnly()
        .topic('${topic}')
`;

/**
 * Returns the line protocol of a point that raises this level for a host, at a data time in
 * seconds.
 */
export function point(host: string, level: LevelName, second: number): string {
  return `m,host=${host} v=${VALUES[level]} ${BASE_SECONDS + second}000000000\n`;
}

/** The key of the notification that such a point raises. */
export function expected(host: string, level: LevelName, second: number): string {
  const time = new Date((BASE_SECONDS + second) * 1000).toISOString().replace(".000Z", "Z");
  return `${host} ${time} ${level}`;
}

export class TestCluster {
  readonly members: ClusterMember[] = [];
  readonly webhook: Webhook;
  /** The topics whose alerts the webhook gets. */
  readonly topics = new Set<string>();
  readonly #directory = mkdtempSync(join(tmpdir(), "kapacitor-cluster-"));
  readonly #alert: string;
  readonly #cluster: string;
  readonly #sections: NonNullable<ClusterOptions["sections"]>;
  readonly #places: Locations;

  private constructor(
    alert: string,
    cluster: string,
    sections: NonNullable<ClusterOptions["sections"]>,
    places: Locations,
  ) {
    this.webhook = new Webhook(places.lab?.gateway ?? "127.0.0.1");
    this.#places = places;
    this.#alert = alert;
    this.#cluster = cluster;
    this.#sections = sections;
  }

  /**
   * Starts and joins the members, and runs the task for topic `t` on each. The topic's handler
   * `hook` posts to the webhook.
   */
  static async open({
    members = 3,
    alert = sharing(),
    cluster: clusterKeys = "",
    sections = "",
    hasState = false,
    ...places
  }: ClusterOptions = {}): Promise<TestCluster> {
    const cluster = new TestCluster(alert, clusterKeys, sections, places);
    try {
      for (let i = 0; i < members; i++) await cluster.startMember(i);
      for (const member of cluster.members.slice(1)) cluster.join(member);
      await cluster.defineTask("t", cluster.members, hasState);
      cluster.defineHandler(cluster.at(0), "t", "hook");
      await cluster.settled();
      return cluster;
    } catch (error) {
      await cluster.close();
      throw error;
    }
  }

  async startMember(index: number): Promise<ClusterMember> {
    const { influxUrl, lab, launch = () => [] } = this.#places;
    const host = lab?.host(index) ?? HOSTS[index] ?? "127.0.0.9";
    const sections = typeof this.#sections === "string" ? this.#sections : this.#sections(host);
    const process = await Member.create({
      name: `member${index}`,
      host,
      ...(lab === undefined ? {} : { ports: USUAL_PORTS }),
      launch: [...(lab?.launch(index) ?? []), ...launch(index)],
      directory: join(this.#directory, `member${index}`),
      ...(influxUrl && { influxUrl, influx: 'subscription-mode = "server"' }),
      cluster: this.#cluster,
      rpc: this.#places.rpc ?? "",
      config: `[alert]\n  ${this.#alert}\n${sections}`,
    });
    const known = { process, id: "" as MemberId };
    this.members.push(known);
    const { "local-member-id": id } = (await getJson(process, "cluster")) as Record<
      string,
      unknown
    >;
    const member = { process, id: String(id) as MemberId };
    this.members[this.members.indexOf(known)] = member;
    return member;
  }

  /** Adds a member through the first one that is running, with a token if it is no longer new. */
  join(member: ClusterMember): void {
    const { url } = (this.members.find(({ process }) => process.pid > 0) ?? this.at(0)).process;
    const add = ["kapacitorctl", "member", "add", "-url", url, member.process.rpcAddress];
    cli("kapacitorctl", "member", "list", "-url", member.process.url);
    const { code, stderr } = cli(...add);
    if (code === 0) return;
    if (!stderr.includes("its owner's consent")) throw new Error(`${add.join(" ")}: ${stderr}`);
    const token = mustRun("kapacitorctl", "member", "token", "-url", member.process.url).trim();
    mustRun(...add, "-token", token);
  }

  at(index: number): ClusterMember {
    const member = this.members[index];
    if (member === undefined) throw new Error(`there is no member ${index}`);
    return member;
  }

  /** Members in the order in which they own the topic; the first `redundancy` are its owners. */
  ranking(topic = "t"): readonly ClusterMember[] {
    return [...this.members].sort((a, b) => (score(topic, a.id) > score(topic, b.id) ? -1 : 1));
  }

  /** Defines a local task on each of these members. */
  async defineTask(
    topic: string,
    members: readonly ClusterMember[] = this.members,
    hasState = false,
  ): Promise<void> {
    this.topics.add(topic);
    for (const { process } of members) {
      const body = {
        id: `task-${topic}`,
        type: "stream",
        script: task(topic, hasState),
        status: "enabled",
        cluster: false,
      };
      const answer = await fetch(`${process.url}/kapacitor/v1/tasks`, {
        method: "POST",
        body: JSON.stringify(body),
      });
      if (!answer.ok) throw new Error(`task: ${answer.status} ${await answer.text()}`);
    }
  }

  /** Defines a stream task of the cluster, which every member that reads Kafka runs. */
  async defineClusterTask(id: string, script: string): Promise<void> {
    const body = JSON.stringify({ id, type: "stream", script, status: "enabled", cluster: true });
    const url = `${this.at(0).process.url}/kapacitor/v1/tasks`;
    const answer = await fetch(url, { method: "POST", body });
    if (!answer.ok) throw new Error(`task: ${answer.status} ${await answer.text()}`);
  }

  /** Runs `define-topic-handler` on a member; throws unless it succeeds. */
  defineHandler(member: ClusterMember, topic: string, id: string, more: object = {}): void {
    const { code, stderr } = this.tryDefineHandler(member, topic, id, more);
    if (code !== 0) throw new Error(`define-topic-handler: ${stderr}`);
  }

  tryDefineHandler(
    { process }: ClusterMember,
    topic: string,
    id: string,
    more: object = {},
  ): CommandResult {
    const file = join(this.#directory, `${topic}-${id}.json`);
    const options = { url: this.webhook.url };
    writeFileSync(file, JSON.stringify({ topic, id, kind: "post", options, ...more }));
    return cli("kapacitor", "-url", process.url, "define-topic-handler", file);
  }

  /**
   * Waits until all members see each other as alive, and none delays sends after a membership
   * change.
   */
  async settled(members: readonly ClusterMember[] = this.members): Promise<void> {
    await until("all members alive in every view", async () => {
      const views = await Promise.all(members.map((member) => this.view(member)));
      const alive = (view: ClusterJson): number =>
        view.members.filter(({ status }) => status === "alive").length;
      return views.every((view) => alive(view) >= members.length) || views;
    });
    await Bun.sleep(600);
  }

  async view({ process }: ClusterMember): Promise<ClusterJson> {
    return (await getJson(process, "cluster")) as ClusterJson;
  }

  /** Returns a member's response, or `undefined` for a 404. */
  async tryRead({ process }: ClusterMember, path: string): Promise<unknown> {
    const answer = await fetch(`${process.url}/kapacitor/v1/${path}`);
    if (answer.status === 404) return undefined;
    if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
    return await answer.json();
  }

  /** Writes the same points to the members, as a client that feeds all of them does. */
  async write(body: string, members: readonly ClusterMember[] = this.members): Promise<void> {
    await Promise.all(members.map(({ process }) => writeTo(process, body)));
  }

  /**
   * Waits until the expected notifications have arrived and the queues are empty, then allows time
   * for duplicates.
   */
  async arrivals(keys: readonly string[], quietMs = 500): Promise<readonly string[]> {
    const { received } = this.webhook;
    const wanted = new Set(keys);
    await until(`${keys.length} notifications`, () => {
      const seen = new Set(received.map(keyOf));
      const missing = [...wanted.difference(seen)];
      return missing.length === 0 || { missing, received: received.map(keyOf) };
    });
    for (const topic of this.topics) await this.allSent(topic);
    let count = received.length;
    let since = performance.now();
    await until("quiet", () => {
      if (received.length !== count) [count, since] = [received.length, performance.now()];
      return performance.now() - since > quietMs;
    });
    return received.map(keyOf).sort();
  }

  /** Waits until no member has pending events for the topic, so no duplicate can follow. */
  async allSent(topic = "t"): Promise<void> {
    await until(`nothing of ${topic} waits anywhere`, async () => {
      const { members } = (await this.#anyAnswer(`cluster/owners/${topic}`)) as {
        readonly members: readonly { readonly pending: number | null; readonly status: string }[];
      };
      const isDone = members.every(
        ({ pending, status }) => pending === 0 || (pending === null && status !== "alive"),
      );
      return isDone || members;
    });
  }

  /** Returns the first successful response. Some members may have been killed. */
  async #anyAnswer(path: string): Promise<unknown> {
    const errors: unknown[] = [];
    for (const { process } of this.members) {
      if (process.pid === 0) continue;
      try {
        return await getJson(process, path);
      } catch (error) {
        errors.push(error);
      }
    }
    throw new AggregateError(errors, `no member answers ${path}`);
  }

  /** Reads an ownership counter from every member. */
  async counters(name: string): Promise<readonly number[]> {
    return Promise.all(
      this.members.map(async ({ process }) => (await statistics(process, "alert"))[name] ?? 0),
    );
  }

  async close(): Promise<void> {
    for (const { process } of this.members) {
      await process.kill("SIGCONT");
      await process.kill("SIGKILL");
    }
    await this.webhook.close();
    rmSync(this.#directory, { recursive: true, force: true });
  }
}

export function keyOf({ id, time, level }: Notification): string {
  return `${id} ${time} ${level}`;
}

export async function getJson(member: Member, path: string): Promise<unknown> {
  const answer = await fetch(`${member.url}/kapacitor/v1/${path}`);
  if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
  return await answer.json();
}

export async function writeTo(member: Member, body: string): Promise<void> {
  const url = `${member.url}/kapacitor/v1/write?db=telegraf&rp=autogen`;
  const answer = await fetch(url, { method: "POST", body, signal: AbortSignal.timeout(30_000) });
  if (answer.status !== 204) throw new Error(`write: ${answer.status} ${await answer.text()}`);
}

/** Returns the counters of one component, by its name in `debug/vars`. */
export async function statistics(
  member: Member,
  name: string,
): Promise<Readonly<Record<string, number>>> {
  const { kapacitor } = (await getJson(member, "debug/vars")) as {
    readonly kapacitor: Readonly<
      Record<string, { readonly name: string; readonly values: Record<string, number> }>
    >;
  };
  return Object.values(kapacitor).find((one) => one.name === name)?.values ?? {};
}

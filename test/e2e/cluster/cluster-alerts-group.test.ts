/**
 * 500 alerts at once to a handler that sends them together: a few messages name all of them, also where the owner that
 * collects them is killed. CI waits for seconds; KAPACITOR_TEST_FULL=1 takes the times that a handler has by default.
 */

import { afterEach, expect, test } from "bun:test";
import { FULL } from "#test/support/full.ts";
import { HANG_MS, until } from "#test/support/until.ts";
import { type ClusterMember, point, TestCluster } from "../../../scripts/lab/cluster-lab.ts";
import { mustRun } from "../../../scripts/lab/lab.ts";

const ALERTS = 500;
const MESSAGES_MAX = 12;
/** In one message, where the handler does not say otherwise. */
const EVENTS_MAX = 50;
const BOUND_MS = HANG_MS + (FULL ? 60_000 : 0);
const GROUP = FULL ? {} : { wait: "6s", interval: "5s" };

interface Digest {
  readonly id: string;
  readonly message: string;
  readonly level: string;
  readonly events: readonly { readonly id: string; readonly level: string }[];
}

class Receiver {
  readonly digests: Digest[] = [];
  readonly #server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: async (request) => {
      this.digests.push((await request.json()) as Digest);
      return new Response("ok");
    },
  });

  get url(): string {
    return `http://127.0.0.1:${this.#server.port}/`;
  }

  /** Every event that a message named. */
  get named(): readonly string[] {
    return this.digests.flatMap(({ events }) => events.map(({ id }) => id));
  }

  close(): Promise<void> {
    return this.#server.stop(true);
  }
}

const opened: { close(): Promise<void> }[] = [];
afterEach(async () => {
  for (const one of opened.splice(0)) await one.close();
});

const KILLED = ", and the one that collects them is killed";
const CASES: readonly (readonly [number, string])[] = [
  [1, ""],
  [3, KILLED],
];
const MORE: typeof CASES = [
  [1, KILLED],
  [3, ""],
];

test.each(FULL ? [...CASES, ...MORE] : CASES)(
  "%i members tell 500 alerts in a few messages%s",
  async (members, killed) => {
    const receiver = new Receiver();
    opened.push(receiver);
    const cluster = await TestCluster.open({ members, ...(FULL ? { alert: "" } : {}) });
    opened.push(cluster);
    const options = { url: receiver.url };
    cluster.defineHandler(cluster.at(0), "t", "digest", { options, group: GROUP });
    const hosts = Array.from({ length: ALERTS }, (_, i) => `host${i}`);
    await cluster.write(hosts.map((host) => point(host, "CRITICAL", 0)).join(""));
    const first = cluster.ranking()[0] ?? cluster.at(0);
    await until("the group holds all", async () => {
      const open = await openGroups(cluster, first);
      // A starved machine may still write when it is due.
      return open[0]?.count === ALERTS || receiver.digests.length > 0 || open;
    });
    const shown = mustRun("kapacitor", "-url", first.process.url, "alert", "queue", "t", "digest");
    if (receiver.digests.length === 0)
      expect(shown).toMatch(/^t +500 +\d\d \w+ \d\d \d\d:\d\d:\d\d/m);
    if (killed !== "") await first.process.kill("SIGKILL");
    // Messages of a group go out one after the other.
    const inFlight = receiver.digests.length === 0 ? 0 : EVENTS_MAX;
    if (killed !== "" && members === 1) await first.process.start();
    await until(
      "all are named",
      () => new Set(receiver.named).size === ALERTS || receiver.named.length,
      BOUND_MS,
    );
    await cluster.allSent();
    const { digests, named } = receiver;
    if (FULL) console.log(`${members} members${killed}: ${digests.length} messages`);
    expect(digests.length).toBeLessThanOrEqual(MESSAGES_MAX);
    expect(named.length).toBeLessThanOrEqual(ALERTS + inFlight);
    expect(digests[0]).toMatchObject({ id: "t/digest", level: "CRITICAL" });
    expect(digests[0]?.message).toContain("\nCRITICAL host");
  },
  3 * BOUND_MS,
);

async function openGroups(
  cluster: TestCluster,
  member: ClusterMember,
): Promise<readonly { readonly count: number }[]> {
  const queue = await cluster.tryRead(member, "alerts/topics/t/handlers/digest/queue");
  return (queue as { readonly groups: readonly { readonly count: number }[] }).groups;
}

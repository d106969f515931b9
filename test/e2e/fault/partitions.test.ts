/**
 * Members on hosts of their own, and networks that break between them.
 *
 * Packets are dropped where they arrive. The endpoint and whoever writes reach every member all the time, as in the
 * table of guarantees: what is cut is the way between members. KAPACITOR_TEST_FULL=1 takes the default delays.
 */

import { afterAll, afterEach, beforeAll, describe, expect, test } from "bun:test";
import { FULL } from "#test/support/full.ts";
import { LoadFeed, outcomeOf } from "../../../scripts/benches/load-feed.ts";
import {
  type ClusterMember,
  expected,
  getJson,
  point,
  TestCluster,
} from "../../../scripts/lab/cluster-lab.ts";
import { until } from "../../../scripts/lab/lab.ts";
import { NetLab, netLabProblem } from "../../../scripts/lab/net-lab.ts";

const problem = netLabProblem();
const title = (text: string): string =>
  problem === undefined ? text : `${text} (skipped: ${problem})`;

/** Short for CI. What was on its way when a cut began comes up to twice the cut later: TCP repeats it ever more rarely. */
const DELAY_MS = FULL ? 10_000 : 2_500;
const SHORT_CUT_MS = FULL ? 5_000 : 800;
const LONG_CUT_MS = FULL ? 20_000 : 3_500;
const ONE_WAY_CUTS = [2_000, 10_000, 20_000].flatMap((cutMs) =>
  [
    [0, 1],
    [1, 0],
    [0, 2],
    [2, 0],
    [1, 2],
    [2, 1],
  ].map(([from = 0, to = 0]) => [from, to, cutMs] as const),
);
const sharing = (delay: string): string => `redundancy = 2
  delay-per-member = "${delay}"
  full-sync-interval = "2s"`;

let lab: NetLab;
let cluster: TestCluster;

function openWith(delay: string): void {
  beforeAll(async () => {
    lab = await NetLab.open(3);
    cluster = await TestCluster.open({ lab, alert: sharing(delay) });
  });
  afterEach(async () => {
    lab.heal();
    cluster.webhook.received.length = 0;
    await cluster.settled();
  });
  afterAll(async () => {
    await cluster?.close();
    await lab?.close();
  });
}

const place = (member: ClusterMember | undefined): number =>
  member === undefined ? -1 : cluster.members.indexOf(member);

/** Cuts the first owner off from the others while alerts are written, and heals. */
async function cutFirstOwner(cutMs: number, name: string) {
  const [first, ...others] = cluster.ranking();
  const perSecond = 50;
  const alerts = Math.ceil(((cutMs + 2_000) / 1_000) * perSecond);
  const feed = new LoadFeed(cluster, { alerts, perSecond, name });
  await feed.reached(perSecond);
  lab.cut([place(first)], others.map(place));
  await Bun.sleep(cutMs);
  lab.heal();
  await cluster.settled();
  const unitedAt = performance.now();
  await feed.settled();
  await cluster.allSent();
  const told = cluster.webhook.received.length;
  // Longer than it takes until members compare all they know.
  const outcome = await outcomeOf(cluster, feed, { quietMs: 2_500 });
  expect(cluster.webhook.received.length).toBe(told);
  return { outcome, unitedAt };
}

// A starved member may need seconds for what takes milliseconds elsewhere: the others wait long enough for it.
describe.skipIf(problem !== undefined)(
  title("a network that breaks for less than the delay"),
  () => {
    openWith("30s");

    test("the first owner cut off for less than the delay under load: nothing lost, nothing sent twice", async () => {
      const { outcome } = await cutFirstOwner(SHORT_CUT_MS, "short");
      expect(outcome).toMatchObject({ lost: 0, extra: 0 });
    });

    test("packets of one owner that do not arrive at the other: all are alive, nothing is lost", async () => {
      const [first, second] = cluster.ranking();
      lab.cutOneWay(place(first), place(second));
      const feed = new LoadFeed(cluster, { alerts: 100, perSecond: 50, name: "oneway" });
      await feed.done;
      await cluster.settled();
      const outcome = await outcomeOf(cluster, feed, { quietMs: 1_000 });
      expect(outcome.lost).toBe(0);
      expect(outcome.most).toBeLessThanOrEqual(2);
    });

    test("no datagram passes: all are alive, and each event arrives once", async () => {
      lab.dropUdp();
      const feed = new LoadFeed(cluster, { alerts: 250, perSecond: 50, name: "tcp" });
      await feed.done;
      // By now members that need datagrams would have given each other up.
      await cluster.settled();
      const outcome = await outcomeOf(cluster, feed, { quietMs: 1_000 });
      expect(outcome).toMatchObject({ lost: 0, extra: 0 });
    });

    test("a fifth of all packets lost: nobody stays failed, and nothing is lost", async () => {
      lab.lose(20);
      const alerts = FULL ? 1_500 : 200;
      const feed = new LoadFeed(cluster, { alerts, perSecond: 50, name: "lossy" });
      await feed.done;
      // Packets are still being lost.
      await cluster.settled();
      const outcome = await outcomeOf(cluster, feed, { quietMs: 1_500 });
      expect(outcome.lost).toBe(0);
    });
  },
);

describe.skipIf(problem !== undefined)(
  title("a network that breaks for longer than the delay"),
  () => {
    openWith(`${DELAY_MS}ms`);

    test("the first owner cut off for longer than the delay under load: at most once per side, nothing again", async () => {
      const { outcome, unitedAt } = await cutFirstOwner(LONG_CUT_MS, "long");
      expect(outcome.lost).toBe(0);
      expect(outcome.most).toBeLessThanOrEqual(2);
      // With the short delay of CI a wait may end before the members have found each other again.
      const after = outcome.repeats.filter((times) => (times.at(-1) ?? 0) > unitedAt);
      if (FULL) expect(after).toEqual([]);
    });

    // With the short delay of CI a busy machine alone looks like a cut.
    if (FULL) {
      test.each(ONE_WAY_CUTS)(
        "nothing of member %i reaches member %i for %i ms: each alert is sent once",
        async (from, to, cutMs) => {
          const perSecond = 20;
          const name = `oneway${from}${to}${cutMs}`;
          const alerts = (cutMs / 1_000 + 4) * perSecond;
          const feed = new LoadFeed(cluster, { alerts, perSecond, name });
          await feed.reached(perSecond);
          lab.cutOneWay(from, to);
          await Bun.sleep(cutMs);
          lab.heal();
          await cluster.settled();
          await feed.settled();
          await cluster.allSent();
          const outcome = await outcomeOf(cluster, feed, { quietMs: 2_500 });
          expect(outcome).toMatchObject({ lost: 0, extra: 0 });
        },
      );
    }

    test("one side of a partition changes a state: it is sent at most once per side, and equal everywhere afterwards", async () => {
      const [first, second, third] = cluster.ranking();
      if (first === undefined || second === undefined || third === undefined) throw new Error("3");
      lab.cut([place(first)], [place(second), place(third)]);
      await until("both sides have seen it", async () => {
        const [a, b] = [await cluster.view(first), await cluster.view(second)];
        const failed = (view: typeof a, id: string) =>
          view.members.some((member) => member.id === id && member.status === "failed");
        return failed(a, second.id) && failed(a, third.id) && failed(b, first.id);
      });
      await cluster.write(point("seven", "CRITICAL", 0));
      await cluster.write(point("seven", "WARNING", 10), [second, third]);
      const [critical, warning] = [
        expected("seven", "CRITICAL", 0),
        expected("seven", "WARNING", 10),
      ];
      expect(await cluster.arrivals([critical, warning])).toEqual([critical, critical, warning]);
      lab.heal();
      await cluster.settled();
      await until("the same states everywhere", async () => {
        const states = await Promise.all(
          cluster.members.map(({ process }) => getJson(process, "alerts/topics/t/events/seven")),
        );
        return states.every((state) => JSON.stringify(state).includes('"WARNING"')) || states;
      });
      // The first member's CRITICAL may have arrived last, so its side sends WARNING too.
      await until("the correction", () => cluster.webhook.received.length > 3);
      const all = [critical, critical, warning, warning];
      expect(await cluster.arrivals([critical, warning], 1_000)).toEqual(all);
      expect(cluster.webhook.received.at(-1)?.level).toBe("WARNING");
    });
  },
);

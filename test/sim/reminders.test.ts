/** A receiver that forgets alerts is reminded by one member, whichever of them dies, comes or goes. */

import { expect, test } from "bun:test";
import { seeds } from "#test/support/seeds.ts";
import { AlertCluster } from "./world/alert-cluster.ts";

const SEEDS = seeds(1, 20);
const EVERY_MS = 60_000;

function formed(seed: number, members = 3): AlertCluster {
  const cluster = new AlertCluster(seed, { members });
  cluster.form();
  const options = { name: "h", remind: "1m" };
  expect(cluster.define(cluster.handler("t", "h", { options }))).toBeUndefined();
  cluster.run(1_000);
  return cluster;
}

/** The number of notifications of the alert from `since` on, and the longest pause between them, ms. */
function heard(
  cluster: AlertCluster,
  since: number,
): { readonly count: number; readonly pauseMs: number } {
  const times = cluster
    .arrivals({ id: "a" })
    .map(({ acceptedAt = 0 }) => acceptedAt)
    .filter((at) => at >= since);
  const pauses = [...times, cluster.clock.now].map((at, i) => at - (times[i - 1] ?? since));
  return { count: times.length, pauseMs: Math.max(...pauses) };
}

test("a healthy cluster sends as many reminders as a single server", () => {
  for (const seed of SEEDS) {
    const cluster = formed(seed);
    const since = cluster.clock.now;
    cluster.raise({ id: "a" });
    cluster.run(10.5 * EVERY_MS);
    expect([seed, heard(cluster, since).count]).toEqual([seed, 11]);
    cluster.raise({ id: "a", level: 0 });
    cluster.run(10 * EVERY_MS);
    expect([seed, heard(cluster, since).count]).toEqual([seed, 12]);
    expect(cluster.wrong).toEqual([]);
  }
});

test.each(["killed", "stopped", "killed and started", "removed"] as const)(
  "reminders continue when the member that sent the alert is %s",
  (how) => {
    for (const seed of SEEDS) {
      const cluster = formed(seed);
      const since = cluster.clock.now;
      cluster.raise({ id: "a" });
      cluster.run(2.5 * EVERY_MS);
      const teller = cluster.at(cluster.arrivals({ id: "a" }).at(-1)?.member ?? 0);
      if (how === "stopped") cluster.stop(teller);
      else if (how === "removed")
        cluster.remove(cluster.members.find((m) => m !== teller) ?? teller, teller);
      else teller.crash(false);
      cluster.run(1_000);
      if (how === "killed and started") teller.start();
      cluster.run(10 * EVERY_MS);
      const { count, pauseMs } = heard(cluster, since);
      expect([seed, pauseMs < 2.5 * EVERY_MS]).toEqual([seed, true]);
      expect([seed, count >= 10 && count <= 14]).toEqual([seed, true]);
    }
  },
);

test("reminders continue after all members restart, and after the original owners are removed", () => {
  for (const seed of SEEDS) {
    const cluster = formed(seed);
    cluster.raise({ id: "a" });
    cluster.run(EVERY_MS);
    for (const member of cluster.members) member.crash(false);
    cluster.run(1_000);
    for (const member of cluster.members) member.start();
    const since = cluster.clock.now;
    cluster.run(5 * EVERY_MS);
    expect([seed, heard(cluster, since).pauseMs < 2.5 * EVERY_MS]).toEqual([seed, true]);
    const owners = cluster.ranked("t").slice(0, 2);
    for (const owner of owners) {
      const other = cluster.members.find((member) => !owners.includes(member)) ?? owner;
      cluster.remove(other, owner);
      cluster.run(3 * EVERY_MS);
    }
    const later = cluster.clock.now;
    cluster.run(5 * EVERY_MS);
    expect([seed, heard(cluster, later).pauseMs < 2.5 * EVERY_MS]).toEqual([seed, true]);
  }
});

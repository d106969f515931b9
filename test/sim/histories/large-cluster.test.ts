/** What the size of a cluster may and may not change. */

import { describe, expect, test } from "bun:test";
import {
  CLOCK_AFTER_MS,
  PING_AFTER_MS,
  SILENCE_MAX_MS,
  TICK_MS,
  UNUSED_PINGS_MAX,
} from "#cluster/rpc/limits.ts";
import { MeteredCluster } from "./alert-costs.ts";
import { serverOf } from "./sim-cluster.ts";

const SIZE = 64;
const ALERTS = 10;
const atOnce = (_rank: number, random: number): number => random;

describe("redundancy 3", () => {
  test("in a cluster of 64, an alert involves at most six members", () => {
    const cluster = new MeteredCluster(SIZE, 3);
    // A receiver's first success changes its health record, which all members share.
    cluster.write(atOnce);
    cluster.sim.run(15_000);
    const { members, frames, commits } = cluster.costsOf(() => {
      for (let i = 0; i < ALERTS; i++) cluster.write(atOnce);
    });
    expect(cluster.receivers.notifications).toHaveLength(1 + ALERTS);
    expect(members.size).toBeLessThanOrEqual(6);
    // Nine copies, nine `settled` messages and two `done` messages, each with a response.
    expect(frames / ALERTS).toBeLessThanOrEqual(40);
    expect(commits / ALERTS).toBeLessThan(20);
  });

  test("all members of a large cluster quickly disconnect from a host that goes silent", () => {
    const cluster = new MeteredCluster(SIZE, 3);
    const { sim, ranking } = cluster;
    const { pings } = cluster.costsOf(() => sim.run(CLOCK_AFTER_MS));
    expect(pings / SIZE / (CLOCK_AFTER_MS / 1_000)).toBeCloseTo(UNUSED_PINGS_MAX, -1);

    const owner = sim.members.find(({ id }) => id === ranking[0]);
    owner.crash(true);
    const crashedAt = sim.clock.now;
    const others = sim.members.filter((member) => member !== owner).map(serverOf);
    const isDoubted = ({ membership }) =>
      membership.view().members.some(({ status }) => status !== "alive");
    sim.runUntil(() => others.every(isDoubted));
    // As in a small cluster, a connection is never closed before the full silence has passed.
    const silenceLeftMs = crashedAt + SILENCE_MAX_MS - sim.clock.now;
    sim.run(TICK_MS + Math.max(silenceLeftMs, SILENCE_MAX_MS - PING_AFTER_MS));
    const links = others.map(({ membership }) => membership.rpc.counters()["rpc_links_up"]);
    expect(new Set(links)).toEqual(new Set([SIZE - 2]));

    cluster.write(atOnce, ALERTS);
    sim.run(15_000);
    expect(cluster.receivers.notifications).toHaveLength(ALERTS);
  });
});

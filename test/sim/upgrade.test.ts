/** Every member learns that the cluster is upgraded, in any order of restarts and gossip. */

import { expect, test } from "bun:test";
import { memberView } from "#cluster/member-view.ts";
import { isUpgraded, PROTOCOL } from "#cluster/protocol.ts";
import { shuffle } from "#lib/random.ts";
import { seeds } from "#test/support/seeds.ts";
import { GossipCluster } from "./world/gossip-cluster.ts";
import { CALM } from "./world/network.ts";

/** At 0, all members restart at once. After a short pause, nobody has noticed the restart. */
const PAUSES_MS = [0, 0, 5, 300, 20_000];

test.each(seeds(8, 200))(
  "a change of the view announces the upgrade everywhere (seed %i)",
  (seed) => {
    const cluster = new GossipCluster(3, { seed });
    const { members, random, world } = cluster;
    for (const member of members) member.protocol = PROTOCOL - 1;
    cluster.form();
    // A member that has not stored the others yet would start with a smaller cluster.
    cluster.run(10_000);
    // Like a feature, this looks only at the start, and when `membership.onChange` would call it.
    const known = new Map();
    const look = (member) => {
      const view = { members: [...member.swim.entries()].flatMap((one) => memberView(one) ?? []) };
      known.set(member, isUpgraded(view));
    };
    cluster.onStep = (member, _, actions) => {
      if (actions.some(({ kind }) => kind === "view")) look(member);
    };
    const pause = () => cluster.run(PAUSES_MS[random.below(PAUSES_MS.length)]);
    const restart = (member, protocol, useOldDisk = false) => {
      member.crash(false);
      pause();
      member.protocol = protocol;
      member.start(useOldDisk);
      look(member);
      pause();
    };
    const settled = () => {
      cluster.run(60_000);
      return members.map((member) => known.get(member));
    };
    world.network.faults = { ...CALM, loss: 0.3, duplicate: 0.2, reorder: 0.3, delayMean: 50 };
    const order = [...members];
    shuffle(random, order);
    const [first, second, last] = order;
    first.keepOldDisk();

    for (const member of [first, second]) restart(member, PROTOCOL);
    expect([...known.values()]).not.toContain(true);
    restart(last, PROTOCOL);
    expect(settled()).toEqual([true, true, true]);
    restart(first, PROTOCOL - 1, true);
    expect(settled()).toEqual([false, false, false]);
    restart(first, PROTOCOL);
    expect(settled()).toEqual([true, true, true]);
  },
);

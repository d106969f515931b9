/** A member is removed and added again, while a slow receiver makes an alert's notifications queue up. */

import { expect, test } from "bun:test";
import { CRITICAL, OK } from "#alert/level.ts";
import { silentLog } from "#lib/log.ts";
import { repeats } from "#test/support/tier.ts";
import { Client } from "./client.ts";
import { DBRP, scriptOf, specOf } from "./definitions.ts";
import { Receivers, SLOW_RESPONSE_MS } from "./receivers.ts";
import { SimCluster, serverOf } from "./sim-cluster.ts";

const TICK_MS = 100;
const REVISION = { moves: 0, edits: 0 };
const HANDLER = { id: "h", task: "changes", match: "" };

/** Three members with the same local task. `first` is its topic's first owner, and the others may lag. */
function open({ seed = 1, latencyMs = 1, keep = undefined, lagMs = 0 } = {}) {
  let fault = "slow";
  const receivers = new Receivers(
    () => cluster.clock.now,
    (name) => (name.startsWith("h") ? fault : undefined),
  );
  const cluster = new SimCluster(seed, 3, () => ({
    receivers,
    log: silentLog,
    onStorageOperation() {},
  }));
  const { clock, members, network } = cluster;
  cluster.form();
  const script = scriptOf({ ...HANDLER, id: "inline" }, REVISION);
  const task = {
    id: "changes",
    script,
    templateId: "",
    dbrps: [DBRP],
    status: "enabled",
    vars: {},
    cluster: false,
  };
  for (const member of members) cluster.call(({ tasks }) => tasks.tasks.create(task), member);
  cluster.call(({ tasks }) => tasks.handlers.create(specOf({ ...HANDLER, keep }, REVISION), true));
  cluster.run(3_000);
  network.faults = { ...network.faults, delayMean: latencyMs };
  const { ranking } = serverOf(members[0]).cluster.ownership.owners("changes");
  const [first, second] = ranking.map((id) => members.find((member) => member.id === id));
  const writers = new Map(members.map((member) => [member, new Client(cluster, () => member)]));
  const ticks = [];

  function write(host, level, to = members) {
    const time = Math.round(members[0].wallOffsetMs + clock.now);
    const line = `changes,dc=x,host=${host} level=${level}i,tick=${ticks.length}i ${time}`;
    const request = { ...DBRP, precision: "ms", body: new TextEncoder().encode(line) };
    ticks.push(ticks.length);
    for (const member of to) {
      const send = () =>
        writers.get(member).enqueue(async ({ engine }) => Boolean(await engine.write(request)));
      if (lagMs === 0 || member === first) send();
      else clock.after(lagMs, send);
    }
  }

  return {
    cluster,
    first,
    ticks,
    write,
    /** Changes the alert's level at every tick, until the returned function is called. */
    flap() {
      let isOn = true;
      const next = () => {
        if (!isOn) return;
        write("a", ticks.length % 2 === 0 ? CRITICAL : OK);
        clock.after(TICK_MS, next);
      };
      next();
      return () => {
        isOn = false;
      };
    },
    remove() {
      cluster.call(({ membership }) => membership.remove(first), second);
      cluster.runUntil(() => serverOf(first).membership.view().members.length === 1);
    },
    add: () => cluster.call(({ membership }) => membership.add(first), second),
    /** Lets the receiver respond quickly, and returns what it has got in the end. */
    drain(receiver = "h") {
      cluster.run(2 * SLOW_RESPONSE_MS);
      fault = undefined;
      cluster.run(15_000);
      return receivers.notifications.filter((one) => one.receiver.startsWith(receiver));
    },
  };
}

test.each([
  { seed: 1, latencyMs: 1, keep: undefined },
  { seed: 2, latencyMs: 1, keep: "all" },
  { seed: 3, latencyMs: 20, keep: undefined },
  { seed: 4, latencyMs: 20, keep: "all" },
])(
  "the receiver gets every level once and in order while a member is removed and re-added (seed $seed)",
  (given) => {
    const site = open(given);
    const stop = site.flap();
    site.cluster.run(1_000);
    site.remove();
    site.cluster.run(1_000);
    site.add();
    site.cluster.run(1_000);
    stop();
    const history = site.drain();
    expect(history.map(({ tick }) => tick)).toEqual(site.ticks);
    const gaps = history.slice(1).map(({ atMs }, i) => atMs - history[i].atMs);
    expect(Math.max(...gaps)).toBeLessThan(2 * SLOW_RESPONSE_MS);
  },
);

test.each(["h", "inline"])(
  "level changes that only a removed member saw are sent once it is added again (handler: %s)",
  (receiver) => {
    const site = open();
    site.write("resolved", CRITICAL);
    site.cluster.run(3_000);
    site.remove();
    site.write("raised", CRITICAL, [site.first]);
    site.write("resolved", OK, [site.first]);
    site.cluster.run(1_000);
    site.add();
    const history = site.drain(receiver).map(({ host, level }) => [host, level]);
    expect(history.slice(1).sort()).toEqual([
      ["raised", CRITICAL],
      ["resolved", OK],
    ]);
  },
);

test.each([
  { seed: 4, latencyMs: 20 },
  ...repeats([
    { seed: 1, latencyMs: 1 },
    { seed: 1, latencyMs: 20 },
  ]),
])(
  "lagging members lose no event while the first owner is removed and added again (seed $seed, $latencyMs ms)",
  (given) => {
    const lagMs = 3 * TICK_MS;
    const site = open({ ...given, lagMs });
    const stop = site.flap();
    site.cluster.run(1_000);
    site.remove();
    site.cluster.run(1_500);
    const raised = site.ticks.slice(0, -2 - lagMs / TICK_MS);
    site.add();
    site.cluster.run(1_000);
    stop();
    const history = site.drain().map(({ tick }) => tick);
    expect(history.slice(0, raised.length)).toEqual(raised);
    expect(history.at(-1)).toBe(site.ticks.at(-1));
  },
);

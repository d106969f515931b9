/** The reminders of a rule that does not run on the member that sends them. */

import { afterEach, expect, test } from "bun:test";
import { serverOf } from "../histories/sim-cluster.ts";
import { Chain, SQL_PORT } from "./chain.ts";

const { fetch } = globalThis;
afterEach(() => {
  globalThis.fetch = fetch;
});

test("reminders stop while Prometheus is down, and resume when it is back", () => {
  const chain = new Chain({ kind: "promql", members: 3, seed: 1, hasHealthRoute: true });
  globalThis.fetch = (url, init) => chain.respond(url, init);
  for (const member of chain.sim.members) member.taskRedundancy = 1;
  chain.start();
  chain.route("receiver: pager, repeat_interval: 1m");
  const reminders = (minutes) => {
    const { length } = chain.story;
    chain.run(minutes);
    return chain.story.slice(length).filter((line) => line.includes("firing rule")).length;
  };
  chain.fleet.hasIncident = true;
  expect(reminders(4)).toBeGreaterThan(1);
  const [sender] = chain.call(async ({ cluster }) =>
    cluster.ownership.owners("prometheus"),
  ).ranking;
  const runners = chain.sim.members.filter((one) => serverOf(one).engine.isRunning("rule"));
  expect(runners.map(({ id }) => id === sender)).toEqual([false]);

  chain.fleet.server = "down";
  chain.run(2);
  expect(reminders(4)).toBe(0);
  chain.fleet.server = "up";
  expect(reminders(4)).toBeGreaterThan(1);
  expect(chain.recoveries.filter((text) => !text.includes("Prometheus"))).toEqual([]);
});

test("reminders continue while one of the members that run the rule can query Prometheus", () => {
  const chain = new Chain({ kind: "promql", members: 3, seed: 1, hasHealthRoute: true });
  let cutOff = -1;
  globalThis.fetch = async (url, init) => {
    const { hostname, port } = new URL(url);
    if (hostname === "prom.test" && Number(port) === SQL_PORT + cutOff) throw new Error("refused");
    return chain.respond(url, init);
  };
  for (const member of chain.sim.members) member.taskRedundancy = 2;
  chain.start();
  chain.route("receiver: pager, repeat_interval: 1m");
  chain.fleet.hasIncident = true;
  chain.run(2);
  const [sender] = chain.call(async ({ cluster }) =>
    cluster.ownership.owners("prometheus"),
  ).ranking;
  const runners = chain.sim.members.filter((one) => serverOf(one).engine.isRunning("rule"));
  expect(runners.map(({ id }) => id === sender)).toEqual([false, false]);
  cutOff = runners[0].index;
  chain.run(2);
  const { length } = chain.story;
  chain.run(4);
  const reminders = chain.story.slice(length).filter((line) => line.includes("firing rule"));
  expect(reminders.length).toBeGreaterThan(1);
});

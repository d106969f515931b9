/** What receivers get when only some members can query a source, and when trouble is brief. */

import { afterEach, expect, test } from "bun:test";
import { serverOf } from "../histories/sim-cluster.ts";
import { Chain, RULES, SQL_PORT } from "./chain.ts";
import { HOSTS, reply } from "./sources.ts";

const { fetch } = globalThis;
afterEach(() => {
  globalThis.fetch = fetch;
});

const sent = (chain: Chain, text: string) => chain.story.filter((line) => line.includes(text));

/** All members lose the database for 20 s, during which it gets one row. */
function afterOutage() {
  const chain = new Chain({ kind: "posted", members: 3, seed: 1, hasHealthRoute: true });
  const db = { cutOff: new Set(), readers: [], pastQueryMs: 0, rowMs: Infinity };
  globalThis.fetch = async (address, init) => {
    const url = new URL(address);
    if (url.hostname !== "sql.test") return chain.respond(address, init);
    const member = Number(url.port) - SQL_PORT;
    if (db.cutOff.has(member)) throw new Error("connection refused");
    if (!url.searchParams.get("query").includes("payments")) return chain.respond(address, init);
    const [startMs, stopMs] = ["start", "stop"].map((name) =>
      Date.parse(`${url.searchParams.get(`param_${name}`)}Z`),
    );
    if (!(startMs <= db.rowMs && db.rowMs < stopMs)) return reply("");
    db.readers.push(member);
    await new Promise((resolve) => chain.sim.clock.after(db.pastQueryMs, resolve));
    return reply('{"n":1}\n');
  };
  chain.start();
  const script = `batch|querySQL('SELECT n FROM payments WHERE t >= $start AND t < $stop')
    .every(5s)|alert().message('declined').crit(lambda: "n" > 0)`;
  const task = { id: "pay", script, templateId: "", vars: {}, status: "enabled", cluster: true };
  chain.call(({ tasks }) => tasks.tasks.create({ ...task, dbrps: [{ db: "db", rp: "rp" }] }));
  chain.run(0.25);
  db.cutOff = new Set([0, 1, 2]);
  db.rowMs = chain.nowMs + 7_000;
  chain.run(1 / 3);
  return { chain, db };
}

test.each([0, 1, 2])(
  "an alert missed during a database outage is sent once, even if member %i cannot reconnect yet",
  (member) => {
    const { chain, db } = afterOutage();
    db.cutOff = new Set([member]);
    chain.run(1);
    expect([db.readers.length, sent(chain, "firing pay").length]).toEqual([1, 1]);

    chain.run(0.75);
    const { members, localId } = serverOf(chain.sim.members[member]).membership.view();
    const { apiAddress } = members.find(({ id }) => id === localId);
    expect(sent(chain, "cannot be queried")).toEqual([
      expect.stringContaining(`from the member ${apiAddress}, and possibly from others`),
    ]);

    db.cutOff.clear();
    chain.run(2.5);
    expect([db.readers.length, sent(chain, "firing pay").length]).toEqual([1, 1]);
  },
);

test("if no member can query a data source, a health alert says that its rules are not being evaluated", () => {
  const { chain } = afterOutage();
  chain.run(1.75);
  expect(sent(chain, "cannot be queried")).toEqual([
    expect.stringContaining("are not evaluated unless another member can query it"),
  ]);
});

test("after a database outage, only the first member to reconnect queries the missed period", () => {
  const { chain, db } = afterOutage();
  db.pastQueryMs = 25_000;
  for (const member of [2, 1, 0]) {
    db.cutOff.delete(member);
    chain.run(0.1);
  }
  chain.run(1.5);
  expect([db.readers, sent(chain, "firing pay").length]).toEqual([[2], 1]);
});

test("if a member is killed while it queries a missed period, another member takes over within seconds", () => {
  const { chain, db } = afterOutage();
  db.pastQueryMs = 25_000;
  db.cutOff.clear();
  while (db.readers.length === 0 && chain.nowMs < db.rowMs + 90_000) chain.run(0.05);
  db.pastQueryMs = 0;
  chain.restart(db.readers[0], true, 600_000);
  chain.run(0.2);
  expect(db.readers).toHaveLength(2);
  chain.run(1);
  expect(sent(chain, "firing pay")).toHaveLength(1);
});

test("a rule that briefly exceeds its alert limit raises a health alert, which then resolves", () => {
  const chain = new Chain({ kind: "promql", members: 1, seed: 1, hasHealthRoute: true });
  globalThis.fetch = (url, init) => chain.respond(url, init);
  chain.fleet.hosts = [];
  chain.start();
  chain.edit({ script: `${RULES.promql.rule.replace("(1m)", "(5s)")}.limit(2)` });
  const state = () =>
    serverOf(chain.sim.ready()[0]).tasks.inputWatch.query({ tasks: ["rule"], examples: 0 })[0].input
      .state;
  chain.run(1);
  expect(state()).toBe("never-had-data");
  Object.assign(chain.fleet, { hosts: HOSTS, valueOf: () => 99 });
  chain.run(0.25);
  chain.fleet.hosts = [];
  chain.run(1.5);
  expect(sent(chain, "exceeded limit of 2")).toEqual([
    expect.stringContaining("firing"),
    expect.stringContaining("resolved"),
  ]);
  expect(state()).toBe("working");
});

function duringOutage(members: number): Chain {
  const chain = new Chain({ kind: "sql", members, seed: 1, hasHealthRoute: true });
  globalThis.fetch = (url, init) => chain.respond(url, init);
  chain.start();
  chain.run(2);
  chain.fleet.server = "down";
  chain.run(4);
  return chain;
}

const outageStates = (chain: Chain) =>
  sent(chain, "cannot be queried").map((line) => line.split(" ")[1]);

test.each([1, 3])(
  "a database's health alert resolves when its last rule is deleted (%i members)",
  (members) => {
    const chain = duringOutage(members);
    chain.call(({ tasks }) => tasks.tasks.delete("watch"));
    chain.run(4);
    expect(outageStates(chain)).toEqual(["firing"]);
    chain.call(({ tasks }) => tasks.tasks.delete("rule"));
    chain.run(4);
    expect(outageStates(chain)).toEqual(["firing", "resolved"]);
    expect(chain.failedBeats).toBeEmpty();
  },
);

test("a database's health alert keeps firing while its last rule is reloaded", () => {
  const chain = duringOutage(1);
  chain.call(({ tasks }) => tasks.tasks.delete("watch"));
  chain.edit({ status: "disabled" });
  chain.run(2 / 3);
  chain.edit({ status: "enabled" });
  chain.run(4);
  expect(outageStates(chain)).toEqual(["firing"]);
});

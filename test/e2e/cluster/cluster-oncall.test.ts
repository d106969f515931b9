/**
 * Three members whose clocks differ by a minute agree on who is on call, and each person is notified once of an alert, of a turn
 * and of a swap, also where the owner is killed.
 */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { DISTANT_HANDOFF } from "#test/support/distant-handoff.ts";
import { until } from "#test/support/until.ts";
import { point, TestCluster } from "../../../scripts/lab/cluster-lab.ts";
import { fakeClock, fakeClockProblem } from "../../../scripts/lab/fake-clock.ts";
import { mustRun } from "../../../scripts/lab/lab.ts";

const ALERTS = 20;
const hosts = Array.from({ length: ALERTS }, (_, i) => `host${i}`);

/** Levels by person and alert. */
const heard = new Map<string, string[]>();
const server = Bun.serve({
  hostname: "127.0.0.1",
  port: 0,
  async fetch(request) {
    const { id, level } = (await request.json()) as { readonly id: string; readonly level: string };
    const key = `${new URL(request.url).pathname.slice(1)} ${id}`;
    heard.set(key, [...(heard.get(key) ?? []), level]);
    return new Response("ok");
  },
});

const CLOCKS = [fakeClock("+0s"), fakeClock("+60s"), fakeClock("-60s")];

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.open({
    members: 3,
    launch: (place) => (fakeClockProblem() === undefined ? (CLOCKS[place] ?? []) : []),
  });
});
afterAll(async () => {
  await cluster.close();
  await server.stop(true);
});

const zone = "Europe/Berlin";

async function send(method: "PUT" | "POST", path: string, value: object): Promise<void> {
  const { url } = cluster.at(0).process;
  const body = JSON.stringify(value);
  const answer = await fetch(`${url}/kapacitor/v1/${path}`, { method, body });
  if (!answer.ok) throw new Error(`${path}: ${await answer.text()}`);
}
const put = (path: string, value: object) => send("PUT", path, value);

async function people(...ids: readonly string[]): Promise<void> {
  for (const id of ids) {
    const options = { url: `http://127.0.0.1:${server.port}/${id}` };
    await put(`people/${id}`, { zone, ways: [{ kind: "post", options }] });
  }
}

test("people are notified once of their shift and of a swap, and members that die or return agree", async () => {
  await people("chris", "dana");
  const [now, minute] = [Date.now(), 60_000];
  // Dana's turn begins in half an hour.
  const at = new Date(now + 30 * minute).toISOString().slice(11, 16);
  await put("rotas/web", { zone: "UTC", people: ["chris", "dana"], turn: `daily ${at}` });
  const heardOf = (person: string, what: string): readonly string[] =>
    [...heard].flatMap(([key, levels]) => (key.startsWith(`${person} ${what}:`) ? levels : []));
  await until("dana has heard of the turn", () => heardOf("dana", "hour").length > 0);

  const span = `from=${new Date(now).toISOString()}&until=${new Date(now + 9e8).toISOString()}`;
  const turnsOn = async (member: (typeof cluster.members)[number]) => {
    const said = (await cluster.tryRead(member, `oncall?rota=web&${span}`)) as {
      readonly rotas: readonly { readonly turns: readonly object[] }[];
    };
    return said.rotas[0]?.turns;
  };
  const [owner, ...others] = cluster.ranking("kapacitor:oncall");
  if (owner === undefined) throw new Error("an owner");
  // A notification that is under way at a kill may come twice, so all must have ended before.
  await cluster.allSent("kapacitor:oncall");
  await owner.process.kill("SIGKILL");
  const [from, end] = [5, 9].map((hours) => new Date(now + hours * 60 * minute).toISOString());
  const { url } = (others[0] ?? owner).process;
  mustRun("kapacitor", "-url", url, "oncall", "give", "web", "dana", "-user", "chris");
  mustRun(
    "kapacitor",
    "-url",
    url,
    "oncall",
    "take",
    "web",
    "-user",
    "chris",
    "-from",
    from ?? "",
    "-until",
    end ?? "",
  );
  await until("dana is asked, and has lost some hours", () => heardOf("dana", "swap").length >= 2);
  const [first, second] = await Promise.all(others.map(turnsOn));
  expect(first?.length).toBeGreaterThan(10);
  expect(second).toEqual(first ?? []);
  await owner.process.start();
  await until(
    "it says the same",
    async () => JSON.stringify(await turnsOn(owner)) === JSON.stringify(first),
  );
  mustRun("kapacitor", "-url", owner.process.url, "oncall", "take", "web", "-user", "dana");
  await until("chris hears that dana has it", () => heardOf("chris", "swap").length > 0);
  expect(heardOf("dana", "swap")).toHaveLength(2);
  expect(heardOf("dana", "hour")).toHaveLength(1);
  expect(heardOf("chris", "swap")).toHaveLength(1);
});

test("who is on call is notified, then the next person, once each", async () => {
  await people("anna", "ben");
  await put("rotas/storage", { zone, people: ["anna", "ben"], turn: DISTANT_HANDOFF });
  const options = { rota: "storage", next: "15s" };
  cluster.defineHandler(cluster.at(0), "t", "night", { kind: "oncall", options });
  const says = await Promise.all(
    cluster.members.map((member) => cluster.tryRead(member, "oncall")),
  );
  const firsts = says.map(
    (said) => /"now":\s*\{[^}]*?"who":\s*"(\w+)"/.exec(JSON.stringify(said))?.[1],
  );
  expect(new Set(firsts).size).toBe(1);
  const [first = ""] = firsts;
  const second = first === "anna" ? "ben" : "anna";

  const raise = (level: "CRITICAL" | "OK", at: number, members = cluster.members) =>
    cluster.write(hosts.map((host) => point(host, level, at)).join(""), members);
  await raise("CRITICAL", 0);
  const told = (person = "") => hosts.map((host) => heard.get(`${person} ${host}`) ?? []);
  await until("the first has heard", () => told(first).every(({ length }) => length > 0));
  expect(told(second).flat()).toEqual([]);
  const { url } = cluster.at(1).process;
  mustRun("kapacitor", "-url", url, "alert", "ack", "t", "host7", "-user", first);
  const [owner] = cluster.ranking();
  // A notification that is in flight at the kill may come twice.
  await until("no member has an event", async () => {
    return (await cluster.counters("events_held")).every((count) => count === 0);
  });
  await owner?.process.kill("SIGKILL");
  const left = cluster.members.filter((member) => member !== owner);
  await until("the second has heard", () => told(second).flat().length >= ALERTS - 1);
  await cluster.allSent();
  await raise("OK", 5, left);
  await until("all is over", () =>
    [...told(first), ...told(second)].every((levels) => levels.at(-1) !== "CRITICAL"),
  );
  await cluster.allSent();
  const both = ["CRITICAL", "OK"];
  expect(told(first)).toEqual(hosts.map(() => both));
  expect(told(second)).toEqual(hosts.map((host) => (host === "host7" ? [] : both)));
});

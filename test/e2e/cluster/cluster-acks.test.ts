/**
 * Handlers with `after` send, once, the alerts that nobody has acknowledged, also where the owner that counted is killed; whoever
 * was notified gets the recovery. KAPACITOR_TEST_FULL=1 takes 1,000 alerts, and members that are paused and added meanwhile.
 */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { FULL } from "#test/support/full.ts";
import { until } from "#test/support/until.ts";
import { point, TestCluster } from "../../../scripts/lab/cluster-lab.ts";
import { mustRun } from "../../../scripts/lab/lab.ts";

const ALERTS = FULL ? 1_000 : 60;

/** Levels by path and alert, in the order in which they came. */
const heard = new Map<string, string[]>();
const server = Bun.serve({
  hostname: "127.0.0.1",
  port: 0,
  async fetch(request) {
    const { id, level } = (await request.json()) as { readonly id: string; readonly level: string };
    const key = `${new URL(request.url).pathname} ${id}`;
    heard.set(key, [...(heard.get(key) ?? []), level]);
    return new Response("ok");
  },
});
afterAll(() => server.stop(true));

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.open({ members: 3 });
});
afterAll(() => cluster.close());

function defineEscalation(after) {
  const options = { url: `http://127.0.0.1:${server.port}/second` };
  const spec = { options, match: "level() == CRITICAL", after };
  cluster.defineHandler(cluster.at(0), "t", "second", spec);
}

const hosts = Array.from({ length: ALERTS }, (_, i) => `host${i}`);
const isTaken = (host: string): boolean => host.endsWith("7");
const levelsOf = (path: string) => hosts.map((host) => heard.get(`${path} ${host}`) ?? []);
const client = (place: number) => ["kapacitor", "-url", cluster.at(place).process.url] as const;

test("a second person is notified once of unacknowledged alerts, and of their recovery", async () => {
  const write = (level: "CRITICAL" | "OK", second: number, members = cluster.members) =>
    cluster.write(hosts.map((host) => point(host, level, second)).join(""), members);
  // The acknowledgement and the kill must come first, also on a busy machine.
  defineEscalation("20s");
  await write("CRITICAL", 0);
  const said = mustRun(...client(1), "alert", "ack", "t", "*7", "-user", "anna");
  expect(said).toContain("host7: acknowledged by anna");
  expect(said).not.toContain("may still send notifications");
  expect(mustRun(...client(2), "alert", "list")).toMatch(/host7 .* anna +host7 is CRITICAL/);

  const [first] = cluster.ranking();
  if (first === undefined) throw new Error("the topic has an owner");
  await first.process.kill("SIGKILL");
  if (FULL) await cluster.startMember(3).then((member) => cluster.join(member));
  const left = cluster.members.filter((member) => member !== first);
  await until("everybody's second has heard", () => {
    const count = levelsOf("/second").filter((levels) => levels.length > 0).length;
    return count >= hosts.filter((host) => !isTaken(host)).length || count;
  });
  await cluster.allSent();
  await write("OK", 5, left);
  await until("all is over", () =>
    levelsOf("/second").every((levels) => levels.at(-1) !== "CRITICAL"),
  );
  await cluster.allSent();
  const expected = hosts.map((host) => (isTaken(host) ? [] : ["CRITICAL", "OK"]));
  expect(levelsOf("/second")).toEqual(expected);
});

test.each([
  ["the clock of the host was set back meanwhile", [3_600, 60, 120, 180]],
  ["the times are whole minutes", [7_200, 7_200, 7_200, 7_200]],
])("a second person hears that it is over, also where %s", async (_, times) => {
  for (const { process } of cluster.members) if (process.pid === 0) await process.start();
  await cluster.settled();
  defineEscalation("5s");
  const ids = [1, 2, 3].map((i) => `of${times[0]}-${i}`);
  const second = () => ids.map((id) => heard.get(`/second ${id}`) ?? []);
  const levels = ["CRITICAL", "OK", "CRITICAL", "OK"] as const;
  for (const [i, level] of levels.entries()) {
    await cluster.write(ids.map((id) => point(id, level, times[i] ?? 0)).join(""));
    await until(
      `the second has heard of ${i + 1} events`,
      () => second().flat().length >= (i + 1) * ids.length || second(),
    );
  }
  expect(second()).toEqual(ids.map(() => [...levels]));
});

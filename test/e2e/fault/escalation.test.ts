/**
 * A handler with `after` notifies of alerts that nobody has taken, and again after `repeat`, each time once, even if one member
 * is stopped and another one is cut off meanwhile. KAPACITOR_TEST_FULL=1 takes 1,000 alerts.
 */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { FULL } from "#test/support/full.ts";
import { until } from "#test/support/until.ts";
import { point, sharing, TestCluster } from "../../../scripts/lab/cluster-lab.ts";
import { mustRun } from "../../../scripts/lab/lab.ts";
import { NetLab, netLabProblem } from "../../../scripts/lab/net-lab.ts";

const problem = netLabProblem();
const ALERTS = FULL ? 1_000 : 40;
const AWAY_MS = FULL ? 8_000 : 2_000;
const [AFTER_S, REPEAT_S] = FULL ? [30, 30] : [8, 12];
const HOSTS = Array.from({ length: ALERTS }, (_, i) => `host${i}`);
const isTaken = (host: string): boolean => host.endsWith("7");

const heard = new Map<string, string[]>();
let server: ReturnType<typeof Bun.serve>;
let lab: NetLab;
let cluster: TestCluster;

if (problem === undefined) {
  beforeAll(async () => {
    lab = await NetLab.open(3);
    cluster = await TestCluster.open({ lab, alert: sharing(FULL ? 10_000 : 3_000) });
    server = Bun.serve({
      hostname: lab.gateway,
      port: 0,
      async fetch(request) {
        const { id, level } = (await request.json()) as Readonly<Record<"id" | "level", string>>;
        heard.set(id, [...(heard.get(id) ?? []), level]);
        return new Response("ok");
      },
    });
  });
  afterAll(async () => {
    await cluster?.close();
    await lab?.close();
    await server?.stop(true);
  });
}

test.skipIf(problem !== undefined)("a stop and a cut cost no step, and add none", async () => {
  const options = { url: `http://${lab.gateway}:${server.port}/` };
  const steps = { after: `${AFTER_S}s`, repeat: `${REPEAT_S}s` };
  const match = "level() == CRITICAL";
  cluster.defineHandler(cluster.at(0), "t", "second", { options, match, ...steps });
  await cluster.write(HOSTS.map((host) => point(host, "CRITICAL", 0)).join(""), cluster.members);
  mustRun("kapacitor", "-url", cluster.at(1).process.url, "alert", "ack", "t", "*7");

  const [first, ...others] = cluster.ranking();
  await first?.process.kill("SIGSTOP");
  await Bun.sleep(AWAY_MS);
  await first?.process.kill("SIGCONT");
  const [second = cluster.at(1), third = cluster.at(2)] = others;
  const place = (member: typeof second): number => cluster.members.indexOf(member);
  lab.cut([place(second)], [place(first ?? third), place(third)]);
  await Bun.sleep(AWAY_MS);
  lab.heal();

  const waiting = HOSTS.filter((host) => !isTaken(host));
  await until("everybody's second heard twice", () => {
    const count = waiting.filter((host) => (heard.get(host)?.length ?? 0) >= 2).length;
    return count === waiting.length || count;
  });
  await cluster.write(HOSTS.map((host) => point(host, "OK", 5)).join(""), cluster.members);
  await until("all is over", () => {
    const count = waiting.filter((host) => heard.get(host)?.at(-1) === "OK").length;
    return count === waiting.length || count;
  });
  await cluster.allSent();
  const expected = HOSTS.map((host) => (isTaken(host) ? [] : ["CRITICAL", "CRITICAL", "OK"]));
  expect(HOSTS.map((host) => heard.get(host) ?? [])).toEqual(expected);
});

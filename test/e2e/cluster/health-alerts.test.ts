/** Each trouble of alerting itself is one alert of the cluster, at a receiver that works, and is over when it is mended. */

import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { point, TestCluster } from "../../../scripts/lab/cluster-lab.ts";
import { fakeClockFile, fakeClockProblem } from "../../../scripts/lab/fake-clock.ts";
import { until } from "../../../scripts/lab/lab.ts";

const scratch = mkdtempSync(join(tmpdir(), "kapacitor-self-alerts-"));
const clock = join(scratch, "clock");
let cluster: TestCluster | undefined;

/** The notifications that the second receiver got: `id LEVEL`. */
const received: string[] = [];
const receiver = Bun.serve({
  port: 0,
  hostname: "127.0.0.1",
  async fetch(request) {
    const { id, level } = (await request.json()) as Readonly<Record<string, string>>;
    received.push(`${id} ${level}`);
    return new Response();
  },
});

afterAll(async () => {
  await cluster?.close();
  await receiver.stop(true);
  rmSync(scratch, { recursive: true });
});

/** No machine has so much room. */
const FULL = [
  "env",
  "KAPACITOR_ALERT_DISK_FREE_MIN=9000000g",
  "KAPACITOR_ALERT_MEMORY_FREE_MIN=9000g",
];

const told = test.skipIf(fakeClockProblem() !== undefined);

told("every trouble is told once, and its end", async () => {
  writeFileSync(clock, "+0\n");
  cluster = await TestCluster.open({
    alert: `redundancy = 2
  trouble-after = "4s"
  silent-after = "6s"
  alerts-per-hour-max = 3`,
    launch: (place) => (place === 1 ? fakeClockFile(clock) : []),
  });
  const [first, second, third] = [0, 1, 2].map((place) => cluster?.at(place).process);
  if (first === undefined || second === undefined || third === undefined) throw new Error("three");
  const api = `${first.url}/kapacitor/v1`;
  const post = (path: string, body: unknown) =>
    fetch(`${api}${path}`, { method: "POST", body: JSON.stringify(body) });
  const options = { url: `http://127.0.0.1:${receiver.port}/` };
  await post("/alerts/topics/kapacitor/handlers", { id: "ops", kind: "post", options });

  // Its troubles begin when somebody listens.
  third.launch = FULL;
  await third.kill("SIGKILL");
  await third.start();

  const nameOf = ({ host, apiPort }: typeof first): string => `${host}:${apiPort}`;
  const machines = [`clock:${nameOf(second)}`, `disk:${nameOf(third)}`, `memory:${nameOf(third)}`];
  const all = [
    "handler:t:hook",
    "task:broken",
    'input:"quiet"."r"',
    ...machines,
    `member:${nameOf(third)}`,
  ];
  const raised = (ids: readonly string[]) => () =>
    ids.every((id) => received.some((one) => one.startsWith(`${id} `))) || received;
  const ended = (ids: readonly string[]) => () =>
    ids.every((id) => received.includes(`${id} OK`)) || received;

  // Everything breaks.
  cluster.webhook.status = 400;
  writeFileSync(clock, "+2m\n");
  const script = "stream|from()|alert().id('{{ .Nothing }}').crit(lambda: TRUE)";
  const dbrps = [{ db: "d", rp: "r" }];
  await post("/tasks", { id: "broken", type: "stream", dbrps, script, status: "enabled" });
  const reader = { id: "reader", type: "stream", dbrps: [{ db: "quiet", rp: "r" }] };
  // Only the first member gets its points.
  await post("/tasks", { ...reader, script: "stream|from()", status: "enabled", cluster: false });
  const quiet = (): Promise<unknown> =>
    fetch(`${api}/write?db=quiet&rp=r`, { method: "POST", body: "m v=1" });
  await quiet();
  await cluster.write(["a", "b", "c", "d"].map((host) => point(host, "CRITICAL", 1)).join(""));
  await until("alerts for the machines", raised(machines));
  // A notification that is under way at a kill may come twice, so all must have ended before.
  await cluster.allSent("kapacitor");
  // Of two clocks nobody could say which one is wrong.
  writeFileSync(clock, "+0\n");
  await third.kill("SIGKILL");
  await until("an alert for each trouble", raised([...all, "rule:task-t"]));

  // Everything is mended.
  cluster.webhook.status = 200;
  await fetch(`${api}/tasks/broken`, { method: "DELETE" });
  third.launch = [];
  await third.start();
  await cluster.write(point("a", "OK", 2));
  const writes = [];
  const writing = setInterval(() => writes.push(quiet()), 1_000);
  try {
    await until("the end of each trouble", ended(all));
  } finally {
    clearInterval(writing);
    // The end of the test would cut off a write that is under way.
    await Promise.all(writes);
  }
  for (const id of all) {
    const told = received.filter((one) => one.startsWith(`${id} `));
    const ends = told.map((one) => one === `${id} OK`);
    // A starved machine may miss a member more than once.
    expect([id, ends]).toEqual([id, ends.map((_, place) => place % 2 === 1)]);
    expect([id, ends.at(-1)]).toEqual([id, true]);
  }
});

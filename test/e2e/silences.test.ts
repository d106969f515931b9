/** Silences, marks and the history of alerts on three real members: known to all, and to one that was away. */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { expected, getJson, point, TestCluster } from "../../scripts/lab/cluster-lab.ts";
import { mustRun, until } from "../../scripts/lab/lab.ts";

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.open();
});
afterAll(() => cluster?.close());

const idsOn = async (place: number): Promise<readonly string[]> => {
  const { silences } = (await getJson(
    cluster.at(place).process,
    "alerts/silences?status=active",
  )) as {
    readonly silences: readonly { readonly id: string }[];
  };
  return silences.map(({ id }) => id);
};

/** The client on a member. */
const run = (place: number, ...words: readonly string[]): string =>
  mustRun("kapacitor", "-url", cluster.at(place).process.url, ...words);

test("a silence holds on every member, ends on every member, and survives absence", async () => {
  run(0, "silence", "add", "-for", "1h", "-user", "me", "-comment", "x", "tag:host=quiet");
  const [id = ""] = await idsOn(0);
  expect(await idsOn(1)).toEqual([id]);
  expect(await idsOn(2)).toEqual([id]);

  await cluster.write(point("quiet", "CRITICAL", 0) + point("loud", "CRITICAL", 0));
  const loud = expected("loud", "CRITICAL", 0);
  expect(await cluster.arrivals([loud], 3_000)).toEqual([loud]);

  // Ended while a member is away; it learns that when it returns.
  const { process: away } = cluster.at(2);
  await away.kill("SIGKILL");
  run(1, "silence", "expire", id);
  expect(await idsOn(0)).toEqual([]);
  await away.start();
  await until("the silence has ended there too", async () => (await idsOn(2)).length === 0);
});

test("a plan makes one silence for all members, and takes it along when it goes", async () => {
  const zone = ["-zone", "UTC", "-user", "me"];
  run(0, "silence", "plan", "days", "-hours", "00:00-24:00", ...zone, "tag:host=planned");
  const [id = "", ...more] = await idsOn(0);
  expect(more).toEqual([]);
  expect(id).toStartWith("plan-days-");
  for (const place of [1, 2]) {
    await until("the others have the same", async () => (await idsOn(place)).join() === id);
  }
  // A member that was away has neither missed the plan nor makes another silence.
  const { process: away } = cluster.at(2);
  await away.kill("SIGKILL");
  run(1, "silence", "plan", "days", "-hours", "00:00-24:00", ...zone, "tag:host=~plan.*");
  const [next = ""] = await idsOn(1);
  expect(next).not.toBe(id);
  await away.start();
  for (const place of [0, 1, 2]) {
    await until("all have the next one alone", async () => (await idsOn(place)).join() === next);
  }
  run(2, "silence", "remove-plan", "days");
  for (const place of [0, 1, 2]) {
    await until("none is left", async () => (await idsOn(place)).length === 0);
  }
});

interface Past {
  readonly id: string;
  readonly level: string;
  readonly handlers: readonly { readonly handler: string; readonly outcome: string }[];
}

/** `loud CRITICAL post0:told`, the latest first. */
const historyOn = async (place: number): Promise<string> => {
  const { events } = (await getJson(cluster.at(place).process, "alerts/history")) as {
    readonly events: readonly Past[];
  };
  const told = ({ handlers }: Past): readonly string[] => [
    ...new Set(handlers.map(({ handler, outcome }) => `${handler}:${outcome}`)),
  ];
  return events.map((one) => [one.id, one.level, ...told(one).toSorted()].join(" ")).join("\n");
};

test("every member shows the same history, also of what happened while it was away", async () => {
  const { process: away } = cluster.at(2);
  await away.kill("SIGKILL");
  const rest = [cluster.at(0), cluster.at(1)];
  await cluster.write(point("loud", "OK", 1) + point("late", "CRITICAL", 2), rest);
  const news = [expected("loud", "OK", 1), expected("late", "CRITICAL", 2)];
  await cluster.arrivals(news);
  run(0, "alert", "mark", "outage", "-at", "1m");
  await away.start();
  await until("the marks are there, too", async () => run(2, "alert", "marks").includes("outage"));
  const first = await historyOn(0);
  expect(first.split("\n").length).toBeGreaterThanOrEqual(4);
  expect(first).toContain("late CRITICAL");
  expect(first).toContain(":told");
  await until("all tell the same", async () => {
    const all = await Promise.all([0, 1, 2].map(historyOn));
    return new Set(all).size === 1 ? true : all.join("\n\n");
  });
});

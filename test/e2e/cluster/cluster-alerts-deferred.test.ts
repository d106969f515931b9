/**
 * Notifications that a handler could not send are sent later, by a member alone and by three, even if all are killed meanwhile:
 * the last one of each ID has the current level. A handler that keeps all events sends all of them, in order.
 */

import { Database } from "bun:sqlite";
import { afterAll, beforeAll, expect, test } from "bun:test";
import { CRITICAL, WARNING } from "#alert/level.ts";
import { type ClusterMember, point, TestCluster } from "../../../scripts/lab/cluster-lab.ts";
import { mustRun, until } from "../../../scripts/lab/lab.ts";

/** Receivers by path, what each answers, and what each took. */
const answers = new Map<string, number>();
const told = new Map<string, string[]>();
const server = Bun.serve({
  port: 0,
  hostname: "127.0.0.1",
  async fetch(request) {
    const { pathname } = new URL(request.url);
    const { level } = (await request.json()) as { readonly level: string };
    const status = answers.get(pathname) ?? 200;
    if (status === 200) told.set(pathname, [...(told.get(pathname) ?? []), level]);
    return new Response("", { status });
  },
});
afterAll(() => server.stop(true));

/** The obstacle of each topic, and the status that the receiver answers meanwhile. */
const OBSTACLES = { silenced: 200, off: 503, unauthorized: 401, kept: 401 } as const;

let clusters: readonly TestCluster[];
beforeAll(async () => {
  clusters = await Promise.all([1, 3].map((members) => TestCluster.open({ members })));
});
afterAll(async () => {
  for (const cluster of clusters) await cluster.close();
});

test.each([
  ["the state is told when the way is free", false],
  ["the state is told when the way is free and all members were killed meanwhile", true],
])("%s", async (_, isKilled) => {
  await Promise.all(clusters.map((cluster) => checkObstacles(cluster, isKilled)));
});

async function checkObstacles(cluster: TestCluster, isKilled: boolean): Promise<void> {
  const { members } = cluster;
  const topics = Object.entries(OBSTACLES).map(([obstacle, status]) => {
    const topic = `${obstacle}${isKilled ? "-killed" : ""}`;
    return { topic, status, path: `/${members.length}/${topic}` };
  });
  for (const { topic, path, status } of topics) {
    answers.set(path, status);
    await cluster.defineTask(topic);
    const options = { url: `http://127.0.0.1:${server.port}${path}` };
    const keep = topic.startsWith("kept") ? { keep: "all" } : {};
    cluster.defineHandler(cluster.at(0), topic, "hook", { options, ...keep });
  }
  const client = ["kapacitor", "-url", cluster.at(0).process.url] as const;
  const silence = mustRun(...client, "silence", "add", "-for", "1h", "topic=~silenced.*").trim();
  await cluster.write(point("h", "WARNING", 0));
  await cluster.write(point("h", "CRITICAL", 1));
  const owners = Math.min(2, members.length);
  await until("every owner has it on its disk", async () => {
    const disks = await Promise.all(members.map(owedOnDisk));
    const lacking = topics.filter(({ topic }) => {
      const levels = topic.startsWith("kept") ? [WARNING, CRITICAL] : [CRITICAL];
      const having = disks.filter((owed) => levels.every((one) => owed.get(topic)?.includes(one)));
      return having.length < owners;
    });
    return lacking.length === 0 || lacking.map(({ topic }) => topic);
  });
  if (isKilled) {
    await Promise.all(members.map(({ process }) => process.kill("SIGKILL")));
    await Promise.all(members.map(({ process }) => process.start()));
    await cluster.settled();
  }
  const last = () => topics.map(({ path }) => told.get(path)?.at(-1));
  expect(last()).toEqual([undefined, undefined, undefined, undefined]);
  mustRun(...client, "silence", "expire", silence);
  for (const { path } of topics) answers.set(path, 200);
  for (const [second, level] of [
    [1, "CRITICAL"],
    [2, "OK"],
  ] as const) {
    if (level === "OK") await cluster.write(point("h", level, second));
    await until(`every receiver knows that it is ${level}`, () => {
      return last().every((one) => one === level) || JSON.stringify(last());
    });
  }
  expect(heard(topics[0]?.path)).toEqual(["CRITICAL", "OK"]);
  expect(heard(topics[3]?.path)).toEqual(["WARNING", "CRITICAL", "OK"]);
  for (const { topic } of topics) {
    for (const { process } of members) {
      await fetch(`${process.url}/kapacitor/v1/tasks/task-${topic}`, { method: "DELETE" });
    }
  }
}

/** The levels that a receiver accepted, without repeats: a member that was short of processor time may send one twice. */
function heard(path = ""): readonly string[] {
  return (told.get(path) ?? []).filter((level, at, all) => level !== all[at - 1]);
}

/** Levels of the events that are owed to the handler of each topic, as they are in the member's database. */
async function owedOnDisk({ process }: ClusterMember): Promise<Map<string, number[]>> {
  const backup = await fetch(`${process.url}/kapacitor/v1/storage/backup`);
  const bytes = new Uint8Array(await backup.arrayBuffer());
  // Without the mark "has a log beside it", which a database in memory cannot have.
  bytes.fill(1, 18, 20);
  const database = Database.deserialize(bytes);
  try {
    const rows = database
      .query<{ topic: string; level: number }, []>(
        `SELECT value ->> '$.event.topic' AS topic, value ->> '$.event.level' AS level FROM owed_events`,
      )
      .all();
    const levels = Map.groupBy(rows, ({ topic }) => topic);
    return new Map([...levels].map(([topic, all]) => [topic, all.map(({ level }) => level)]));
  } finally {
    database.close();
  }
}

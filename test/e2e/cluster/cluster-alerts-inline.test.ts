/**
 * Handlers written in scripts on three real members: each alert is sent once, also when a member dies or its task is reloaded.
 */

import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import {
  type ClusterMember,
  expected,
  getJson,
  point,
  sharing,
  TestCluster,
} from "../../../scripts/lab/cluster-lab.ts";
import { until } from "../../../scripts/lab/lab.ts";

let cluster: TestCluster;
beforeEach(async () => {
  cluster = await TestCluster.open();
});
afterEach(() => cluster?.close());

const script = (url: string, measurement: string, more: string): string => `
stream
    |from()
        .measurement('${measurement}')
        .groupBy('host')
    |alert()
        .id('{{ index .Tags "host" }}')
        .message('{{ .ID }} is {{ .Level }}')
        .warn(lambda: "v" > 1)
        .crit(lambda: "v" > 2)
        .stateChangesOnly()
        .post('${url}')${more}
`;

/** Runs the task with an inline `post` on some members, one after the other. */
async function defineInline(
  id: string,
  members: readonly ClusterMember[] = cluster.members,
  more = "",
): Promise<void> {
  cluster.topics.add(topicOf(id));
  for (const { process } of members) {
    const answer = await fetch(`${process.url}/kapacitor/v1/tasks`, {
      method: "POST",
      body: JSON.stringify({
        id,
        cluster: false,
        type: "stream",
        status: "enabled",
        dbrps: [{ db: "telegraf", rp: "autogen" }],
        script: script(cluster.webhook.url, id, more),
      }),
    });
    if (!answer.ok) throw new Error(`task: ${answer.status} ${await answer.text()}`);
  }
}

async function patch(members: readonly ClusterMember[], id: string, body: object): Promise<void> {
  for (const { process } of members) {
    const url = `${process.url}/kapacitor/v1/tasks/${id}`;
    const answer = await fetch(url, { method: "PATCH", body: JSON.stringify(body) });
    expect(answer.status).toBe(200);
  }
}

const topicOf = (id: string): string => `main:${id}:alert2`;

const lines = (id: string, hosts: readonly string[], level: "OK" | "CRITICAL", second: number) =>
  hosts.map((host) => point(host, level, second).replace(/^m,/, `${id},`)).join("");

interface Owners {
  readonly members: readonly {
    readonly id: string;
    readonly acting: boolean;
    readonly home: boolean;
    readonly answered: boolean;
    readonly handlers: number | null;
  }[];
}

/** Every member knows that so many of them share the topic. */
async function shared(id: string, count: number, by = cluster.members): Promise<void> {
  await until(`${count} members share ${id}`, async () => {
    const seen = await Promise.all(
      by.map(({ process }) => getJson(process, `cluster/owners/${topicOf(id)}`) as Promise<Owners>),
    );
    return seen.every(({ members }) => members.length === count) || seen;
  });
}

describe("a script with a handler of its own", () => {
  test("on all members sends each change once, and every member remembers it for itself", async () => {
    await defineInline("once");
    await shared("once", 3);
    const hosts = Array.from({ length: 50 }, (_, i) => `h${i}`);
    const keys: string[] = [];
    for (let round = 0; round < 6; round++) {
      const level = round % 2 === 0 ? "CRITICAL" : "OK";
      keys.push(...hosts.map((host) => expected(host, level, round)));
      await cluster.write(lines("once", hosts, level, round));
    }
    expect(await cluster.arrivals(keys)).toEqual([...keys].sort());
    for (const { process } of cluster.members) {
      const topic = await getJson(process, `alerts/topics/${topicOf("once")}`);
      expect(topic).toMatchObject({ level: "OK", collected: 300 });
    }
  });

  test("on one member, or with other handlers on another one, is sent by each", async () => {
    await defineInline("alone", [cluster.at(0)]);
    await cluster.write(lines("alone", ["a"], "CRITICAL", 0));
    const key = expected("a", "CRITICAL", 0);
    expect(await cluster.arrivals([key])).toEqual([key]);
    await defineInline("alone", [cluster.at(1)], "\n        .log('/dev/null')");
    await cluster.write(lines("alone", ["b"], "CRITICAL", 1));
    const other = expected("b", "CRITICAL", 1);
    expect(await cluster.arrivals([other])).toEqual([key, other, other]);
  });

  test("continues when the member that sends it is killed, restarted, and its task reloaded", async () => {
    await defineInline("on");
    await shared("on", 3);
    const [first, ...others] = cluster.ranking(topicOf("on"));
    if (first === undefined) throw new Error("three members");
    const keys: string[] = [];
    const raise = async (host: string, members: readonly ClusterMember[]): Promise<void> => {
      keys.push(expected(host, "CRITICAL", keys.length));
      await cluster.write(lines("on", [host], "CRITICAL", keys.length - 1), members);
    };
    await first.process.kill("SIGKILL");
    for (let i = 0; i < 10; i++) await raise(`killed${i}`, others);
    expect(await cluster.arrivals(keys)).toEqual([...keys].sort());
    await first.process.start();
    await cluster.settled();
    for (let i = 0; i < 10; i++) await raise(`back${i}`, cluster.members);
    expect(await cluster.arrivals(keys)).toEqual([...keys].sort());
    await patch([first], "on", { status: "disabled" });
    for (let i = 0; i < 10; i++) await raise(`stopped${i}`, cluster.members);
    await patch([first], "on", { status: "enabled" });
    for (let i = 0; i < 10; i++) await raise(`again${i}`, cluster.members);
    expect(await cluster.arrivals(keys)).toEqual([...keys].sort());
  });
});

describe("a member that shares nothing", () => {
  test("sends its alerts by itself, like those of the others", async () => {
    await cluster.close();
    cluster = await TestCluster.open({
      members: 2,
      alert: `${sharing()}\n  deduplicate-inline = false`,
    });
    await defineInline("apart");
    await cluster.write(lines("apart", ["a"], "CRITICAL", 0));
    const key = expected("a", "CRITICAL", 0);
    expect(await cluster.arrivals([key])).toEqual([key, key]);
  });
});

describe("a receiver of all alerts that a handler notifies, too", () => {
  test("gets each change once, whichever member sends it", async () => {
    await cluster.close();
    const got: string[] = [];
    const slack = Bun.serve({
      hostname: "127.0.0.1",
      port: 0,
      async fetch(request) {
        const { attachments } = (await request.json()) as {
          readonly attachments: readonly { readonly text: string }[];
        };
        got.push(...attachments.map(({ text }) => text));
        return new Response("ok");
      },
    });
    try {
      cluster = await TestCluster.open({
        alert: `${sharing()}\n  global-once = true`,
        sections: `[[slack]]\n  enabled = true\n  global = true\n  channel = "#ops"\n  url = "${slack.url}"\n`,
      });
      cluster.defineHandler(cluster.at(1), "t", "ops", {
        kind: "slack",
        match: "level() == CRITICAL",
        options: { channel: "#ops" },
      });
      await until("every member has the handler", async () => {
        const answers = await Promise.all(
          cluster.members.map((one) => cluster.tryRead(one, "alerts/topics/t/handlers/ops")),
        );
        return answers.every((answer) => answer !== undefined);
      });
      const hosts = Array.from({ length: 20 }, (_, i) => `h${i}`);
      const keys: string[] = [];
      for (const [second, level] of (["CRITICAL", "OK"] as const).entries()) {
        keys.push(...hosts.map((host) => expected(host, level, second)));
        await cluster.write(hosts.map((host) => point(host, level, second)).join(""));
      }
      cluster.topics.add("main:task-t:alert2");
      await cluster.arrivals(keys);
      const wanted = hosts.flatMap((host) => [`${host} is CRITICAL`, `${host} is OK`]);
      expect(got.toSorted()).toEqual(wanted.toSorted());
    } finally {
      await slack.stop(true);
    }
  });
});

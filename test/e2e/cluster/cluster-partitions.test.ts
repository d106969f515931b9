/** Follows docs/partitions.md with real members: two machines with two instances each. */

import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expected, point, TestCluster } from "#scripts/lab/cluster-lab.ts";
import { cli, until } from "#scripts/lab/lab.ts";

const RULE = `dbrp "telegraf"."autogen"
stream|from().measurement('m').groupBy('host')
  |alert().id('{{ index .Tags "host" }}').crit(lambda: "v" > 2).stateChangesOnly().topic('t')`;
const TOTAL = `dbrp "telegraf"."autogen"
stream|from().measurement('m')|window().period(1m).every(1m)|sum('v')`;

test("a cluster grows to two partitions, and alerts once while a member dies and a host moves", async () => {
  const directory = mkdtempSync(join(tmpdir(), "kapacitor-partitions-"));
  const cluster = await TestCluster.open({
    members: 2,
    alert: 'task-redundancy = 1\ndelay-per-member = "20s"\ntrouble-after = "2s"',
    cluster: 'partition = "one"\npartitioned-by = ["host"]',
    launch: (index) => (index < 2 ? [] : ["env", "KAPACITOR_CLUSTER_PARTITION=two"]),
  });
  try {
    const [a, b] = cluster.members;
    const define = (id: string, script: string) => {
      const file = join(directory, `${id}.tick`);
      writeFileSync(file, script);
      return cli("kapacitor", "-url", a.process.url, "define", id, "-cluster", "-tick", file);
    };
    for (const { process } of [a, b]) cli("kapacitor", "-url", process.url, "delete", "tasks", "*");
    expect(define("total", TOTAL).stderr).toMatch(/does not group by host.*use a query/);
    expect(define("high", RULE).code).toBe(0);
    cli("kapacitor", "-url", a.process.url, "enable", "high");
    const [c, d] = [await cluster.startMember(2), await cluster.startMember(3)];
    for (const member of [c, d]) cluster.join(member);
    await cluster.settled();
    const list = cli("kapacitorctl", "member", "list", "-url", a.process.url).stdout;
    expect(list.match(/\b(one|two)\b/g)).toEqual(["one", "one", "two", "two"]);
    await until("every member runs the task", async () => {
      const { members } = await cluster.tryRead(a, "cluster/tasks?task=high");
      return members.filter(({ tasks }) => tasks[0]?.executing).length === 4 || members;
    });

    const keys: string[] = [];
    const raise = async (host, level, second, members) => {
      await cluster.write(point(host, level, second), members);
      keys.push(expected(host, level, second));
      expect(await cluster.arrivals(keys)).toEqual(keys.toSorted());
    };
    await raise("stays", "CRITICAL", 0, [a, b]);
    await raise("moves", "CRITICAL", 0, [a, b]);
    await raise("new", "CRITICAL", 0, [c, d]);
    await b.process.kill("SIGKILL");
    await raise("stays", "OK", 1, [a]);
    await cluster.write(point("moves", "CRITICAL", 1), [c, d]);
    await raise("moves", "OK", 2, [c, d]);
    const { rules } = await cluster.tryRead(c, "rule-status?task=high");
    expect(rules[0].series).toMatchObject({ ok: 2, firing: 1 });
    const ask = (...args) => cli("kapacitor", "-url", c.process.url, ...args).stderr;
    expect(ask("list", "measurements")).toContain("This list covers only the partition two.");
    const record = ["record", "stream", "-task", "high", "-duration", "1m", "-no-wait"];
    expect(ask(...record)).toContain("The recording covers only the partition two.");
    const { recordings } = await cluster.tryRead(c, "recordings?fields=partition");
    expect(recordings).toMatchObject([{ partition: "two" }]);

    await a.process.kill("SIGKILL");
    await until("a health alert about the partition", async () => {
      const alert = await cluster.tryRead(c, "alerts/topics/kapacitor/events/input:partition:one");
      return alert?.state.level === "CRITICAL" || alert || false;
    });
    await raise("new", "OK", 3, [c, d]);
  } finally {
    await cluster.close();
    rmSync(directory, { recursive: true });
  }
});

/** Three real members run one autoscale task: one of them scales, and another when it dies. */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { CloudMock } from "#test/support/cloud/cloud-mock.ts";
import { type ClusterMember, getJson, TestCluster } from "../../../scripts/lab/cluster-lab.ts";
import { until } from "../../../scripts/lab/lab.ts";

const NODE = "main:scale:k8s_autoscale2";
let cloud: CloudMock;
let cluster: TestCluster;
beforeAll(async () => {
  cloud = new CloudMock();
  cloud.copies.set("web", 1);
  const sections = `[kubernetes]\n  enabled = true\n  api-servers = ["${cloud.url}"]`;
  cluster = await TestCluster.open({ sections });
});
afterAll(async () => {
  await cluster?.close();
  await cloud?.close();
});

interface Owners {
  readonly members: readonly { readonly id: string; readonly acting: boolean }[];
}

async function figure(process: ClusterMember["process"], name: string): Promise<number> {
  const task = (await getJson(process, "tasks/scale")) as {
    stats: { "node-stats": Record<string, Record<string, number>> };
  };
  return task.stats["node-stats"]["k8s_autoscale2"]?.[name] ?? 0;
}

test("a resource is scaled once per cluster, and goes on being scaled when a member dies", async () => {
  const script = `stream|from().measurement('load')
    |k8sAutoscale().resourceName('web').replicas(lambda: int("v")).decreaseCooldown(1h)`;
  for (const { process } of cluster.members) {
    const answer = await fetch(`${process.url}/kapacitor/v1/tasks`, {
      method: "POST",
      body: JSON.stringify({
        id: "scale",
        type: "stream",
        status: "enabled",
        cluster: false,
        script,
        dbrps: [{ db: "telegraf", rp: "autogen" }],
      }),
    });
    expect(answer.status).toBe(200);
  }
  await until("three members share the node", async () => {
    const seen = await Promise.all(
      cluster.members.map(
        ({ process }) => getJson(process, `cluster/owners/${NODE}`) as Promise<Owners>,
      ),
    );
    return seen.every(({ members }) => members.length === 3) || seen;
  });
  let second = 0;
  const scale = async (copies: number, members = cluster.members): Promise<void> => {
    await until(`${copies} copies`, async () => {
      const time = `${1_700_000_000 + second++}000000000`;
      await cluster.write(`load v=${copies} ${time}\n`, members);
      return cloud.copies.get("web") === copies || [...cloud.changes];
    });
  };
  await scale(3);
  await scale(2);
  await until("one member that has counted the decrease", async () => {
    const counted = await Promise.all(
      cluster.members.map(({ process }) => figure(process, "decrease_events")),
    );
    return counted.toSorted().join() === "0,0,1" || counted;
  });
  const [first, ...others] = cluster.ranking(NODE);
  await first?.process.kill("SIGKILL");
  await until("the next one, which knows when the first one last did that", async () => {
    await cluster.write(`load v=1 ${1_700_000_000 + second++}000000000\n`, others);
    const drops = await Promise.all(others.map(({ process }) => figure(process, "cooldown_drops")));
    return drops.some((count) => count > 0) || cloud.copies.get("web") === 1;
  });
  await scale(4, others);
  await scale(5, others);
  expect(cloud.changes).toEqual(["web -> 3", "web -> 2", "web -> 4", "web -> 5"]);
});

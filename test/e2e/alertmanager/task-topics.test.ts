import { expect, test } from "bun:test";
import { point, TestCluster } from "#scripts/lab/cluster-lab.ts";
import { until } from "#test/support/until.ts";

const script = `dbrp "telegraf"."autogen"
var data = stream|from().groupBy('host')
data|alert().crit(lambda: "v" > 2)
data|alert().warn(lambda: "v" > 1)`;

async function apply(cluster, url) {
  const text = `route: {receiver: a, group_by: [severity], group_wait: 0s, group_interval: 1s}
receivers: [{name: a, webhook_configs: [{url: "${url}"}]}]`;
  const definitions = [
    { kind: "alertmanager", path: "alertmanager.yml", body: { text } },
    { kind: "task", path: "cpu", body: { id: "cpu", script, cluster: true } },
  ];
  const init = { method: "POST", body: JSON.stringify({ definitions }) };
  return (await fetch(`${cluster.at(0).process.url}/kapacitor/v1/definitions/apply`, init)).text();
}

test("each alert node without a destination is routed on its own", async () => {
  const sent = [];
  await using hook = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    async fetch(request) {
      const { commonLabels, status } = await request.json();
      sent.push(`${commonLabels.kapacitor_topic} ${status}`);
      return new Response();
    },
  });
  const cluster = await TestCluster.open({ alert: 'route-topics = ["task*"]' });
  try {
    expect(await apply(cluster, hook.url)).not.toContain("without a topic");
    await cluster.write(point("db1", "CRITICAL", 0));
    await until("two alerts", () => sent.length >= 2 || sent);
    await cluster.write(point("db1", "WARNING", 1));
    await until("a recovery", () => sent.length >= 3 || sent);
    expect(sent.sort()).toEqual(["task.cpu firing", "task.cpu resolved", "task2.cpu firing"]);
  } finally {
    await cluster.close();
  }
});

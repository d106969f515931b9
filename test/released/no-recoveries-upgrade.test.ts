/** A routed alert with `.noRecoveries()`, while the members of release 1.4.0 are upgraded. */

import { expect, test } from "bun:test";
import { TestCluster } from "#scripts/lab/cluster-lab.ts";
import { until } from "#test/support/until.ts";
import { launcherOf } from "./releases.ts";

const script = `dbrp "d"."r"
stream|from().groupBy('host')|alert().crit(lambda: "v" > 90.0).stateChangesOnly().noRecoveries()`;

test("no member sends a recovery, and after the upgrade the next incident is sent", async () => {
  const released = await launcherOf("1.4.0");
  const sent: string[] = [];
  await using hook = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    async fetch(request) {
      const { commonLabels, status } = await request.json();
      sent.push(`${commonLabels.host} ${status}`);
      return new Response();
    },
  });
  await using stack = new AsyncDisposableStack();
  const cluster = await TestCluster.open({
    alert: 'route-topics = ["task.*"]\ntask-topics = true',
    launch: () => released,
  });
  stack.defer(() => cluster.close());
  const urls = cluster.members.map(({ process }) => process.url);
  const text = `route: {receiver: a, group_by: [host], group_wait: 0s, group_interval: 1s}
receivers: [{name: a, webhook_configs: [{url: "${hook.url}"}]}]`;
  const definitions = [
    { kind: "alertmanager", path: "alertmanager.yml", body: { text } },
    { kind: "task", path: "cpu", body: { id: "cpu", script, cluster: true } },
  ];
  const init = { method: "POST", body: JSON.stringify({ definitions }) };
  expect((await fetch(`${urls[0]}/kapacitor/v1/definitions/apply`, init)).status).toBe(200);

  const write = async (host: string, value: number) => {
    const body = `m,host=${host} v=${value} ${Date.now()}000000`;
    for (const url of urls) await fetch(`${url}/write?db=d&rp=r`, { method: "POST", body });
  };
  const incident = async (host: string) => {
    const before = sent.length;
    await write(host, 95);
    await until(`a page of ${host}`, () => sent.includes(`${host} firing`, before) || sent);
    await write(host, 5);
  };
  const allResolved = () =>
    until("no alert is firing", async () => {
      const path = "kapacitor/v1/alerts/topics/task.cpu/events?min-level=INFO";
      const { events } = await (await fetch(`${urls[0]}/${path}`)).json();
      return events.length === 0 || events;
    });

  for (const [i, { process }] of cluster.members.entries()) {
    await incident(`h${i}`);
    await process.kill("SIGTERM");
    process.launch = [];
    await process.start();
    await cluster.settled();
  }
  await allResolved();
  // Two pages of one group are an interval apart, so the other groups have been flushed by then.
  await incident("barrier");
  await allResolved();
  await until("another page", async () => {
    await write("barrier", 95);
    await write("barrier", 5);
    return sent.filter((one) => one === "barrier firing").length > 1;
  });
  for (const host of ["h0", "h1", "h2"]) await incident(host);
  expect(sent.filter((one) => !one.endsWith("firing"))).toEqual([]);
});

/** Escalations, acknowledgements and links of release 1.3.0, while its members are upgraded. */

import { expect, test } from "bun:test";
import { TestCluster } from "#scripts/lab/cluster-lab.ts";
import { found, until } from "#test/support/until.ts";
import { launcherOf } from "./releases.ts";

const WITH_URL = ["env", "KAPACITOR_HTTP_PUBLIC_URL=https://kapacitor.example"];
const RULES = ["acked", "open", "mixed", "fresh"];

const scriptOf = (rule) => `dbrp "d"."r"
stream|from().measurement('${rule}').groupBy('host')|alert().crit(lambda: "v" > 90.0).stateChangesOnly()`;

const ROUTES = `route: {receiver: pager, group_by: [alertname], group_wait: 1s, group_interval: 1s}
receivers: [{name: pager, rota_configs: [{rota: ops, next: 30s, group: true}]}]`;

test.each([1, 3])("paging continues through the upgrade of %d members", async (members) => {
  const released = [...WITH_URL, ...(await launcherOf("1.3.0"))];
  const pushes = [];
  await using ntfy = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    async fetch(request) {
      pushes.push(await request.json());
      return Response.json({});
    },
  });
  await using stack = new AsyncDisposableStack();
  const cluster = await TestCluster.open({
    members,
    alert: 'route-topics = ["task.*"]\ntask-topics = true',
    cluster: "share-by-default = true",
    sections: `[ntfy]\nenabled = true\nurl = "${ntfy.url}"`,
    launch: () => released,
  });
  stack.defer(() => cluster.close());
  const urls = cluster.members.map(({ process }) => process.url);
  const start = new Date(Date.now() - 86_400_000).toISOString().slice(0, 10);
  const parts = [
    ...["anna", "ben"].map((id) => [
      "person",
      { id, zone: "UTC", ways: [{ kind: "ntfy", options: { topic: id } }] },
    ]),
    [
      "rota",
      { id: "ops", zone: "UTC", people: ["anna", "ben"], turn: "every 9 days, 00:00", start },
    ],
    ["alertmanager", { text: ROUTES }],
    ...RULES.map((id) => ["task", { id, script: scriptOf(id) }]),
  ];
  const definitions = parts.map(([kind, body]) => ({ kind, path: kind, body }));
  const applied = await fetch(`${urls[0]}/kapacitor/v1/definitions/apply`, {
    method: "POST",
    body: JSON.stringify({ definitions }),
  });
  expect(applied.status, await applied.text()).toBe(200);

  const write = async (rule, value) => {
    const time = `${Date.now()}000000`;
    const body = ["a", "b"].map((host) => `${rule},host=${host} v=${value} ${time}`).join("\n");
    for (const url of urls) await fetch(`${url}/write?db=d&rp=r`, { method: "POST", body });
  };
  const pushesOf = (topic, title) =>
    pushes.filter((one) => one.topic === topic && one.title.startsWith(title));
  const page = async (rule) => {
    await write(rule, 95);
    const push = await found(`a page of ${rule}`, () => pushesOf("anna", `Critical: ${rule}`)[0]);
    return new URL(push.actions[0].url).pathname;
  };
  const acknowledge = (url, path) =>
    fetch(url + path, { method: "POST", body: new URLSearchParams({ do: "take" }) });
  const allShow = (path, text) =>
    until(`all members show ${text}`, async () => {
      const pages = await Promise.all(urls.map(async (url) => (await fetch(url + path)).text()));
      return pages.every((html) => html.includes(text));
    });
  const upgrade = async ({ process }) => {
    await process.kill("SIGTERM");
    process.launch = WITH_URL;
    await process.start();
    if (members > 1) await cluster.settled();
  };

  const acked = await page("acked");
  // The push arrives before the sender has recorded it, and until then the link covers no alert.
  await allShow(acked, "Acknowledge all 2");
  await acknowledge(urls[0], acked);
  const open = await page("open");
  const [first, ...others] = cluster.ranking("task.mixed");
  await upgrade(first);
  const mixed = await page("mixed");
  await allShow(mixed, "Acknowledge all 2");
  await acknowledge(first.process.url, mixed);
  await allShow(mixed, "You acknowledged all");
  for (const member of others) await upgrade(member);

  await allShow(acked, "You acknowledged all 2");
  await allShow(open, "Acknowledge all 2");
  const fresh = await page("fresh");
  expect([mixed, fresh].map((path) => path.length <= "/ack/".length + 54)).toEqual([
    members === 1,
    true,
  ]);
  await until("the last alert has escalated", () => pushesOf("ben", "Critical: fresh").length > 0);
  const escalated = RULES.map((rule) => pushesOf("ben", `Critical: ${rule}`).length);
  expect(escalated).toEqual([0, 1, 0, 1]);
  for (const rule of RULES) await write(rule, 10);
  const recoveries = () => ["anna", "ben"].map((who) => pushesOf(who, "Resolved").length);
  await until("all recoveries", () => String(recoveries()) === "4,2" || pushes);
  expect(pushesOf("anna", "Critical")).toHaveLength(RULES.length);
  await allShow(open, "No action is needed.");
});

import { expect, test } from "bun:test";
import { TestCluster } from "#scripts/lab/cluster-lab.ts";
import { until } from "#test/support/until.ts";
import { launcherOf } from "./releases.ts";

const post = (member, path, body) =>
  fetch(`${member.process.url}/kapacitor/v1${path}`, {
    method: "POST",
    body: JSON.stringify(body),
  });

test("routes keep working while their first owner is on a release that cannot load them", async () => {
  const released = await launcherOf("1.1.0");
  const sent = [];
  await using hook = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    async fetch(request) {
      const { alerts, id, level, status } = await request.json();
      sent.push(alerts ? `chat ${status}` : `page ${id} ${level}`);
      return new Response();
    },
  });
  const cluster = await TestCluster.open({ alert: "" });
  try {
    const [first, second] = cluster.ranking("prometheus");
    const apply = (more) => {
      const text = `${more}
route: {receiver: ops, group_by: [alertname], group_wait: 1s, group_interval: 1s}
receivers: [{name: ops, webhook_configs: [{url: "${hook.url}"}], rota_configs: [{rota: ops, group: true}]}]`;
      const ways = [{ kind: "post", options: { url: hook.url.href } }];
      const definitions = [
        { kind: "person", path: "anna", body: { id: "anna", zone: "UTC", ways } },
        {
          kind: "rota",
          path: "ops",
          body: { id: "ops", zone: "UTC", people: ["anna"], turn: "daily, 09:00" },
        },
        { kind: "alertmanager", path: "alertmanager.yml", body: { text } },
      ];
      return post(second, "/definitions/apply", { definitions }).then((one) => one.text());
    };
    expect(await apply("")).not.toContain("rollback");
    await first.process.kill("SIGTERM");
    first.process.launch = released;
    await first.process.start();
    await cluster.settled();
    expect(await apply("tracing: {endpoint: a}")).toContain("does not know route-key tracing");

    const alert = { labels: { alertname: "Down", severity: "critical" }, startsAt: new Date() };
    for (const member of cluster.members) await post(member, "/api/v2/alerts", [alert]);
    await until("the message and the page", () => sent.length >= 2 || sent);
    const endsAt = new Date();
    for (const member of cluster.members)
      await post(member, "/api/v2/alerts", [{ ...alert, endsAt }]);
    await until("their recoveries", () => sent.length >= 4 || sent);
    expect(sent.sort()).toEqual([
      "chat firing",
      "chat resolved",
      expect.stringMatching(/^page .*CRITICAL$/),
      expect.stringMatching(/^page .*OK$/),
    ]);
  } finally {
    await cluster.close();
  }
});

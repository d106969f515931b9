import { expect, test } from "bun:test";
import { getJson, TestCluster } from "#scripts/lab/cluster-lab.ts";
import { until } from "#test/support/until.ts";

test("the history has the recoveries of posted alerts and check-ins when they happened", async () => {
  await using stack = new AsyncDisposableStack();
  const cluster = await TestCluster.open({});
  stack.defer(() => cluster.close());
  const { process } = cluster.at(0);
  const post = async (path: string, body?: object) => {
    const response = await fetch(process.url + path, {
      method: "POST",
      body: JSON.stringify(body),
    });
    expect(response.ok, await response.text()).toBe(true);
  };
  const idsAt = async (level: string, since: string) => {
    const { events } = await getJson(process, `alerts/history?level=${level}&since=${since}`);
    return events
      .filter(({ topic }) => topic === "prometheus")
      .map(({ rule }) => rule)
      .sort();
  };
  const startMs = Date.now() - 600_000;
  const [startsAt, endsAt] = [startMs, startMs + 300_000].map((ms) => new Date(ms).toISOString());
  const alert = { labels: { alertname: "Posted", severity: "critical" }, startsAt };
  await post("/api/v2/alerts", [alert]);
  await post("/kapacitor/v1/check-ins/backup?every=1h&exit=1");
  await until("both fire", async () => (await idsAt("CRITICAL", startsAt)).length === 2);

  // A recovery that is stored 1 ms after its alert's start lies before this.
  const sinceMs = Date.now() + 10;
  await until("the clock has advanced", () => Date.now() > sinceMs);
  await post("/api/v2/alerts", [{ ...alert, endsAt }]);
  await post("/kapacitor/v1/check-ins/backup?every=1h&exit=0");
  await until("both have resolved", async () => (await idsAt("OK", startsAt)).length === 2);

  expect(await idsAt("OK", endsAt)).toEqual(["JobFailed", "Posted"]);
  expect(await idsAt("OK", new Date(sinceMs).toISOString())).toEqual(["JobFailed"]);
  const { events } = await getJson(process, "alerts/history/summary");
  expect(events.find(({ id }) => id.includes("Posted")).trouble).toBe("5m0s");
});

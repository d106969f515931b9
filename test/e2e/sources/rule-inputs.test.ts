/** Rules on a real Prometheus and node exporter: their states, and the load of the probes. */

import { afterEach, expect, test } from "bun:test";
import { prometheusMissing, startPrometheus } from "#test/support/prometheus/real-prometheus.ts";
import { until } from "#test/support/until.ts";
import { ruleSite } from "./rule-site.ts";

const undo: (() => unknown)[] = [];
afterEach(async () => {
  for (const step of undo.splice(0).reverse()) await step();
});

const RULES = 5_000;
const real = test.skipIf(prometheusMissing() !== undefined);

async function scraping() {
  const prometheus = await startPrometheus();
  undo.push(() => prometheus.close());
  await until("the first scrape", async () =>
    (await (await fetch(`${prometheus.url}/api/v1/query?query=node_load1`)).text()).includes("job"),
  );
  return prometheus;
}

async function statesOf(url: string, ...tasks: string[]): Promise<string> {
  const query = tasks.map((task) => `task=${task}`).join("&");
  const { rules } = await (await fetch(`${url}/kapacitor/v1/rule-status?${query}`)).json();
  return rules.map(({ state }) => state).join();
}

real(
  "5,000 rules with distinct selectors add at most 10 % to the queries of Prometheus",
  async () => {
    const prometheus = await scraping();
    const sent = { probes: 0, rules: 0 };
    const probed = new Set<string>();
    const proxy = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      async fetch(request) {
        const { pathname, search } = new URL(request.url);
        const body = request.method === "POST" ? await request.text() : undefined;
        const query = new URLSearchParams(body).get("query") ?? "";
        const isProbe = query.includes("kapacitor_probe");
        if (pathname === "/api/v1/query") sent[isProbe ? "probes" : "rules"]++;
        for (const selector of isProbe ? query.match(/"r\d+"/g) : []) probed.add(selector);
        const headers = { "Content-Type": "application/x-www-form-urlencoded" };
        const response = await fetch(prometheus.url + pathname + search, {
          method: request.method,
          headers,
          body,
        });
        return new Response(await response.text(), { status: response.status });
      },
    });
    undo.push(() => proxy.stop(true));
    const groups = Array.from({ length: 100 }, (_, group) => ({
      name: `g${group}`,
      rules: Array.from({ length: RULES / 100 }, (_, at) => {
        const i = (group * RULES) / 100 + at;
        return { alert: `R${i}`, expr: `node_load1{job${i === 0 ? "=" : "!="}"r${i}"} > 1e9` };
      }),
    }));
    const url = `http://127.0.0.1:${proxy.port}`;
    const { daemon } = await ruleSite({ url, rules: JSON.stringify({ groups }), undo });
    for (const evaluations of [1, 2, 3, 4].map((n) => (n * RULES) / 2))
      await until(`${evaluations} evaluations`, () => sent.rules >= evaluations || sent);
    // Each probe reads as many samples as its rule.
    expect(probed.size).toBeGreaterThanOrEqual(RULES / 10);
    expect(probed.size).toBeLessThanOrEqual(sent.rules / 10 + RULES / 20);
    expect(sent.probes).toBeLessThanOrEqual(sent.rules / 10);
    expect(await statesOf(daemon.url, "test.g0.R0", "test.g0.R1")).toBe("never-had-data,working");
  },
);

real(
  "the rules of an exporter that stops lose their data, and share one health alert",
  async () => {
    const prometheus = await scraping();
    const rules = Object.entries({
      Load: "node_load1 > 1e9",
      Cpu: 'sum(node_cpu_seconds_total{mode="idle"}) < 0',
      Daily: "max_over_time(node_load5[1d]) > 1e9",
      Up: "up > 1",
    }).map(([alert, expr]) => ({ alert, expr }));
    const { daemon } = await ruleSite({
      url: prometheus.url,
      rules: JSON.stringify({ groups: [{ name: "g", interval: "1s", rules }] }),
      sections: `[alert]\n  silent-after = "4s"\n  trouble-after = "1s"\n  report-lost-input = true\n`,
      undo,
    });
    const api = `${daemon.url}/kapacitor/v1`;
    const inputs = new Set<string>();
    await until("steady input", async () => {
      const [rule] = (await (await fetch(`${api}/rule-status?task=test.g.Load`)).json()).rules;
      if (rule?.["last-input"]) inputs.add(rule["last-input"].slice(0, 19));
      return inputs.size > 4;
    });
    await prometheus.stopExporter();
    const lost = async () => {
      const { events = [] } = await (await fetch(`${api}/alerts/topics/kapacitor/events`)).json();
      return events
        .filter(({ id }) => id.startsWith("input:"))
        .map(({ state }) => `${state.level} ${state.message}`);
    };
    await until("the health alert", async () => (await lost()).length > 0);
    expect(await lost()).toEqual([
      expect.stringMatching(/^WARNING The rules test.g.Cpu, test.g.Load have had no/),
    ]);
    expect(
      await statesOf(daemon.url, "test.g.Cpu", "test.g.Load", "test.g.Daily", "test.g.Up"),
    ).toBe("lost-data,lost-data,working,working");
    const { events } = await (await fetch(`${api}/alerts/topics/kapacitor/events`)).json();
    const alerts = events.map(({ id }) => ({ topic: "kapacitor", event: id }));
    const body = JSON.stringify({ alerts });
    expect((await fetch(`${api}/alerts/ends`, { method: "POST", body })).status).toBe(200);
    await until(
      "the loss is accepted",
      async () => (await statesOf(daemon.url, "test.g.Load")) === "",
    );
    expect(await lost()).toEqual([expect.stringMatching(/^OK /)]);
  },
);

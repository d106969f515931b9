/** A real Prometheus writes to us what it scrapes, and we scrape its exporter; a counter that begins anew does not alert. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type LoneDaemon, startLone } from "#scripts/lab/lone-daemon.ts";
import { cli, freePort, mustRun, until } from "../../../scripts/lab/lab.ts";

const program = Bun.which("prometheus");
const scratch = mkdtempSync(join(tmpdir(), "kapacitor-prometheus-"));
/** The text that the target gives to scrapers. */
let metrics = "";
const target = Bun.serve({ port: 0, hostname: "127.0.0.1", fetch: () => new Response(metrics) });
let lone: LoneDaemon;

beforeAll(async () => {
  lone = await startLone({ directory: join(scratch, "lone") });
});

afterAll(async () => {
  await lone?.close();
  await target.stop(true);
  rmSync(scratch, { recursive: true });
});

function prometheus(port: number): Bun.Subprocess {
  const configuration = join(scratch, "prometheus.yml");
  writeFileSync(
    configuration,
    `global: {scrape_interval: 1s, scrape_timeout: 1s}
scrape_configs: [{job_name: web, static_configs: [{targets: ["127.0.0.1:${target.port}"]}]}]
remote_write: [{url: "${lone.url}/api/v1/write?rp=autogen", queue_config: {batch_send_deadline: 100ms}}]`,
  );
  const words = [
    `--config.file=${configuration}`,
    `--storage.tsdb.path=${join(scratch, "tsdb")}`,
    `--web.listen-address=127.0.0.1:${port}`,
  ];
  return Bun.spawn([program ?? "", ...words], { stdout: "ignore", stderr: "ignore" });
}

describe.skipIf(program === null)("Prometheus", () => {
  test("writes to us", async () => {
    const told = join(scratch, "told");
    const script = join(scratch, "requests.tick");
    writeFileSync(
      script,
      `dbrp "prometheus"."autogen"
stream|from().measurement('requests_total').groupBy('job')|derivative('value').nonNegative().as('rate')
    |alert().id('rate').crit(lambda: "rate" > 1000.0).info(lambda: "rate" >= 0.0).log('${told}')`,
    );
    mustRun("kapacitor", "-url", lone.url, "define", "requests", "-tick", script);
    mustRun("kapacitor", "-url", lone.url, "enable", "requests");
    const levels = () =>
      readFileSync(told, { encoding: "utf8", flag: "a+" })
        .split("\n")
        .filter((line) => line !== "")
        .map((line) => String(JSON.parse(line).level));
    const leftOut = () =>
      cli("kapacitorctl", "doctor", "-url", lone.url).stdout.match(/left out .*/)[0];
    expect(leftOut()).toContain("prometheus");
    metrics = "requests_total 5000000\n";
    const sender = prometheus(await freePort("127.0.0.1"));
    try {
      await until("two rates", () => levels().length >= 2);
      // It began anew.
      metrics = "requests_total 3\n";
      const before = levels().length;
      await until("rates of the new one", () => levels().length >= before + 2);
      expect(new Set(levels())).toEqual(new Set(["INFO"]));
      expect(leftOut()).not.toContain("prometheus");
    } finally {
      sender.kill("SIGKILL");
      await sender.exited;
    }
  });
});

const exporter = Bun.which("prometheus-node-exporter");

describe.skipIf(exporter === null)("its node exporter", () => {
  test("is scraped, and its end alerts", async () => {
    const port = await freePort("127.0.0.1");
    const told = join(scratch, "gone");
    const script = join(scratch, "up.tick");
    const targets = join(scratch, "targets.json");
    writeFileSync(
      targets,
      JSON.stringify([{ targets: [`127.0.0.1:${port}`], labels: { dc: "x" } }]),
    );
    const sections = `[[file-discovery]]
  enabled = true
  id = "hosts"
  files = ["${scratch}/targets*.json"]
[[scraper]]
  enabled = true
  name = "node"
  type = "prometheus"
  db = "prometheus"
  rp = "autogen"
  scrape-interval = "200ms"
  discoverer-service = "file-discovery"
  discoverer-id = "hosts"`;
    writeFileSync(
      script,
      `dbrp "prometheus"."autogen"
stream|from().measurement('up').groupBy('dc', 'job')
    |alert().id('{{ index .Tags "dc" }} {{ index .Tags "job" }}').crit(lambda: "value" < 1).stateChangesOnly().log('${told}')
stream|from().measurement('node_load1')|httpOut('load')`,
    );
    const words = [`--web.listen-address=127.0.0.1:${port}`];
    const target = Bun.spawn([exporter ?? "", ...words], { stdout: "ignore", stderr: "ignore" });
    const daemon = await startLone({ directory: join(scratch, "scraping"), sections });
    try {
      mustRun("kapacitor", "-url", daemon.url, "define", "up", "-tick", script);
      mustRun("kapacitor", "-url", daemon.url, "enable", "up");
      await until("the load", async () => {
        const answer = await fetch(`${daemon.url}/kapacitor/v1/tasks/up/load`);
        return (await answer.text()).includes('"name":"node_load1"');
      });
      target.kill("SIGKILL");
      await until("the alert", () =>
        readFileSync(told, { encoding: "utf8", flag: "a+" }).includes('"id":"x node"'),
      );
    } finally {
      target.kill("SIGKILL");
      await daemon.close();
    }
  });
});

/** The starter rules and the scrape recipes, with Debian's Prometheus and its two exporters. */

import { afterEach, expect, test } from "bun:test";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { starterRuleFile } from "#rules/prometheus/starter-rules.ts";
import { BINARY, freePort, runWhileServing, until, Webhook } from "#scripts/lab/lab.ts";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { actAsOperator } from "#scripts/lab/operator.ts";
import { missingProgram, startServer } from "#scripts/lab/real-server.ts";
import { prometheusMissing, promtool } from "#test/support/prometheus/real-prometheus.ts";

const HOST = "127.0.0.1";
const BLACKBOX = "prometheus-blackbox-exporter";
const missing = prometheusMissing() ?? missingProgram(BLACKBOX);
const undo: (() => unknown)[] = [];
afterEach(async () => {
  for (const step of undo.splice(0).reverse()) await step();
});

function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), "starter-"));
  undo.push(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

const freeAddress = async (): Promise<string> => `${HOST}:${await freePort(HOST)}`;
const isUp = (url: string): Promise<boolean> =>
  fetch(url).then(
    ({ ok }) => ok,
    () => false,
  );

async function start(program: string, config?: object, more = (_: string): string[] => []) {
  const address = await freeAddress();
  const prepare = (directory: string): string[] => {
    const file = join(directory, "config.yml");
    writeFileSync(file, JSON.stringify(config ?? {}));
    const flags = [`--web.listen-address=${address}`, ...more(directory)];
    return config === undefined ? flags : [...flags, `--config.file=${file}`];
  };
  const server = await startServer(program, prepare, () => isUp(`http://${address}/metrics`));
  undo.push(() => server.close());
  return { address, close: server.close };
}

/** Both exporters, a site to probe, and a receiver. */
async function openSite() {
  const site = { status: 200 };
  const web = Bun.serve({ hostname: HOST, port: 0, fetch: () => new Response("", site) });
  const webhook = new Webhook(HOST);
  undo.push(
    () => web.stop(true),
    () => webhook.close(),
  );
  const node = await start("prometheus-node-exporter");
  const http = { preferred_ip_protocol: "ip4" };
  const blackbox = await start(BLACKBOX, { modules: { http_2xx: { prober: "http", http } } });
  const probes = [
    { targets: [blackbox.address], labels: { __param_target: web.url.href, instance: "shop" } },
  ];
  const messages = (): string[] => webhook.received.map(({ message }) => message).sort();
  return { site, node, probes, webhook, messages };
}

test.skipIf(missing !== undefined)(
  "after init and apply, a stopped exporter and a failed probe notify, and a healthy system does not",
  async () => {
    const { site, node, probes, webhook, messages } = await openSite();
    const scrape_configs = [
      { job_name: "my.host's", static_configs: [{ targets: [node.address] }] },
      { job_name: "sites", metrics_path: "/probe", static_configs: probes },
    ];
    const prometheus = await start(
      "prometheus",
      { global: { scrape_interval: "2s" }, scrape_configs },
      (directory) => [`--storage.tsdb.path=${directory}/data`],
    );
    // Until then, `apply` says that `rate()` has too few samples.
    await until("both targets were scraped twice", async () => {
      const query = encodeURIComponent("count(sum_over_time(up[1m]) >= 2)");
      const response = await fetch(`http://${prometheus.address}/api/v1/query?query=${query}`);
      return (await response.text()).includes('"2"]');
    });
    const home = scratch();
    const [alerts, config, api] = [join(home, "alerts"), join(home, "k.conf"), await freeAddress()];
    const env = {
      HOME: home,
      KAPACITOR_HOSTNAME: HOST,
      KAPACITOR_DATA_DIR: join(home, "data"),
      KAPACITOR_HTTP_BIND_ADDRESS: api,
      KAPACITOR_CLUSTER_BIND_ADDRESS: await freeAddress(),
      KAPACITOR_RPC_BIND_ADDRESS: await freeAddress(),
    };
    const flags = ["-config", config, "-starter", alerts, "-notify", webhook.url];
    const init = Bun.spawn(
      [BINARY, "kapacitord", "init", "-prometheus", prometheus.address, ...flags],
      { env },
    );
    const printed = await new Response(init.stdout).text();
    const [, pid] = /running as process (\d+)/.exec(printed) ?? [];
    if (pid !== undefined) undo.push(() => process.kill(Number(pid), "SIGKILL"));
    expect(await init.exited).toBe(0);
    expect(printed).toContain("Prometheus has hosts (job my.host's) and probes (job sites)");
    webhook.received.length = 0;
    actAsOperator(Number(api.split(":")[1]), env.KAPACITOR_DATA_DIR);
    await runWhileServing("-url", `http://${api}`, "apply", "-strict-all", alerts);

    let rules = [];
    await until(
      "every rule was evaluated",
      async () => {
        const { data } = await (await fetch(`http://${api}/api/v1/rules`)).json();
        rules = data.groups.flatMap((group) => group.rules);
        return rules.length === 8 && rules.every(({ health }) => health === "ok");
      },
      120_000,
    );
    // The CPU, memory and disks are those of the machine that runs the test.
    const controlled = rules.filter(({ name }) => !/CPU|Memory|Disk/.test(name));
    expect(controlled.map(({ state }) => state)).toEqual(Array(4).fill("inactive"));
    expect(messages()).toEqual([]);

    site.status = 500;
    await node.close();
    await until("two notifications", () => messages().length >= 2, 180_000);
    expect(messages()).toEqual([
      `CRITICAL: Host ${node.address} is down, or its node exporter is`,
      "CRITICAL: The probe of shop fails",
    ]);
  },
);

test.skipIf(missing !== undefined)(
  "the recipes evaluate what the documented scrapers collect",
  async () => {
    const { site, node, probes, webhook, messages } = await openSite();
    const directory = scratch();
    const sites = join(directory, "sites.json");
    writeFileSync(sites, JSON.stringify(probes));
    const [, documented] = /## Exporters without.*?```toml\n(.*?)```/s.exec(
      readFileSync("docs/recipes.md", "utf8"),
    );
    const scrapers = documented
      .replace("web1:9100", node.address)
      .replace("/etc/kapacitor/sites.json", sites)
      .replaceAll('"15s"', '"2s"');
    const sections = `${scrapers}\n[[httppost]]\nendpoint = "all"\nurl = "${webhook.url}"\nglobal = true`;
    const daemon = await startLone({ directory, sections });
    undo.push(() => daemon.close());
    const tasks = join(directory, "alerts/tasks");
    mkdirSync(tasks, { recursive: true });
    for (const name of ["target-down", "probe-failed"])
      copyFileSync(`docs/recipes/${name}.tick`, join(tasks, `${name}.tick`));
    for (const name of ["node-cpu", "node-memory"]) {
      const script = readFileSync(`docs/recipes/${name}.tick`, "utf8");
      const always = script.replace(/\.warn\(.*\n.*\.for\(.*/, ".warn(lambda: TRUE)");
      writeFileSync(join(tasks, `${name}.tick`), always);
    }
    await runWhileServing("-url", daemon.url, "apply", join(tasks, ".."));
    await until("the CPU and the memory", () => messages().length >= 2);
    site.status = 500;
    await node.close();
    await until("two more notifications", () => messages().length >= 4, 180_000);
    expect(
      messages().map((text) => text.replace(node.address, "HOST").replace(/-?\d+%/, "N%")),
    ).toEqual([
      "HOST has N% of its memory available",
      "HOST of the job node is down",
      "HOST uses N% of its CPU",
      "The probe of shop fails",
    ]);
  },
);

test.skipIf(missingProgram("promtool") !== undefined)(
  "each starter rule fires for the unhealthy host alone",
  () => {
    const directory = scratch();
    const none = { targets: [], cpu: [], memory: [], disks: [], probes: [] };
    writeFileSync(join(directory, "rules.yml"), starterRuleFile(none));
    const series = [
      ["up", "", "0x90", "1x90"],
      ["probe_success", "", "0x90", "1x90"],
      ["probe_ssl_earliest_cert_expiry", "", "864000x90", "8640000x90"],
      ["node_cpu_seconds_total", ',mode="idle"', "0+3x90", "0+30x90"],
      ["node_memory_MemAvailable_bytes", "", "5x90", "50x90"],
      ["node_memory_MemTotal_bytes", "", "100x90", "100x90"],
      ["node_filesystem_avail_bytes", ',fstype="xfs"', "400-4x90", "2000x90"],
      ["node_filesystem_size_bytes", ',fstype="xfs"', "10000x90", "10000x90"],
    ].flatMap(([name, labels, bad, good]) =>
      Object.entries({ bad, good }).map(([instance, values]) => ({
        series: `${name}{instance="${instance}"${labels}}`,
        values,
      })),
    );
    const names = [
      "TargetDown",
      "ProbeFailed",
      "HighCPU",
      "LowMemory",
      "DiskAlmostFull",
      "DiskFillingUp",
      "CertificateExpiring",
    ];
    const firing = {
      expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})',
      eval_time: "80m",
      exp_samples: names.map((name) => ({
        labels: `{alertname="${name}",instance="bad"}`,
        value: 1,
      })),
    };
    const tests = [{ interval: "1m", input_series: series, promql_expr_test: [firing] }];
    writeFileSync(
      join(directory, "test.yml"),
      JSON.stringify({ rule_files: ["rules.yml"], tests }),
    );
    expect(() => promtool("test", "rules", join(directory, "test.yml"))).not.toThrow();
  },
);

/** The rule files of Loki's ruler and of vmalert, against mocks of Loki and VictoriaLogs. */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runWhileServing } from "#scripts/lab/lab.ts";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { PrometheusMock } from "#scripts/lab/prometheus-mock.ts";
import { until } from "#test/support/until.ts";

const FILES = {
  "loki.yml": `groups:
- name: shop
  interval: 1s
  rules:
  - alert: Errors
    expr: sum by (app) (rate({env="prod"} |= "error" | json [5m])) > 1
  - alert: Flood
    expr: sum by (app) (rate({env="prod"}[5m])) > 1000
`,
  "vlogs.yml": `groups:
- name: logins
  type: vlogs
  interval: 1s
  rules:
  - alert: FailedLogins
    expr: 'level:error "login" | stats by (app) count() as failures | filter failures:>3'
`,
};

const directory = mkdtempSync(join(tmpdir(), "log-rules-"));
const alerts = join(directory, "alerts");
const [metrics, loki, vlogs] = [new PrometheusMock(), new PrometheusMock(), new PrometheusMock()];
let [daemon, isFiring] = [undefined, true];

const vector = (metric) =>
  Response.json({
    status: "success",
    data: {
      resultType: "vector",
      result: isFiring ? [{ metric, value: [Date.now() / 1000, "5"] }] : [],
    },
  });

beforeAll(async () => {
  loki.answer = ({ headers, params, path }) => {
    if (path !== "/loki/api/v1/query") return new Response("404 page not found", { status: 404 });
    if (headers.get("x-scope-orgid") !== "shop") return new Response("no org id", { status: 401 });
    if (params.get("query").includes("|=="))
      return new Response("parse error at line 1, col 14: syntax error: unexpected =", {
        status: 400,
      });
    return vector({ app: "shop" });
  };
  vlogs.answer = ({ path }) =>
    path === "/select/logsql/stats_query"
      ? vector({ __name__: "failures", app: "sso" })
      : new Response("unsupported path requested", { status: 400 });
  mkdirSync(join(alerts, "rules"), { recursive: true });
  for (const [name, text] of Object.entries(FILES))
    writeFileSync(join(alerts, "rules", name), text);
  const sections = `[[prometheus]]\nname = "metrics"\nurl = "${metrics.url}"
[[prometheus]]\nname = "logs"\ntype = "loki"\nurl = "${loki.url}"\nheaders = { X-Scope-OrgID = "shop" }
[[prometheus]]\nname = "audit"\ntype = "victorialogs"\nurl = "${vlogs.url}"\n`;
  daemon = await startLone({ directory, sections });
});
afterAll(async () => {
  await Promise.all([daemon, metrics, loki, vlogs].map((server) => server?.close()));
  rmSync(directory, { recursive: true, force: true });
});

async function firing() {
  const response = await fetch(`${daemon.url}/api/v2/alerts`);
  return (await response.json()).map(({ labels }) => labels);
}

test("each file passes vet, queries its own store, fires and resolves", async () => {
  await runWhileServing("kapacitor", "vet", "-strict", alerts);
  await runWhileServing("kapacitor", "-url", daemon.url, "apply", "-strict", alerts);
  await until("three alerts", async () => (await firing()).length === 3);
  expect(await firing()).toContainEqual(
    expect.objectContaining({ alertname: "FailedLogins", app: "sso", stats_result: "failures" }),
  );
  expect(metrics.questions.filter(({ params }) => params.get("query")?.includes("env="))).toEqual(
    [],
  );
  const links = (await (await fetch(`${daemon.url}/api/v2/alerts`)).json()).map(
    (alert) => alert.generatorURL,
  );
  expect(links.filter(Boolean)).toEqual([
    expect.stringContaining(`${vlogs.url}/select/vmui/#/?query=level`),
  ]);
  const { params } = vlogs.questions.at(-1);
  expect(Date.parse(params.get("end")) - Date.parse(params.get("start"))).toBe(999);
  isFiring = false;
  await until("the recoveries", async () => (await firing()).length === 0);
});

test("a script without an offset is advised of late lines", async () => {
  const advice = async (id, more) => {
    const script = `dbrp "a"."b"\nbatch|queryProm('error | stats count()').every(1m)${more}|log()`;
    const body = JSON.stringify({ id, script });
    const response = await fetch(`${daemon.url}/kapacitor/v1/tasks`, { method: "POST", body });
    return JSON.stringify([...response.headers]);
  };
  expect(await advice("hasty", "")).toContain("arrive late");
  expect(await advice("chosen", ".offset(0s)")).not.toContain("arrive late");
});

test("apply names the syntax error that Loki finds", async () => {
  writeFileSync(join(alerts, "rules", "loki.yml"), FILES["loki.yml"].replace("|=", "|=="));
  await expect(
    runWhileServing("kapacitor", "-url", daemon.url, "apply", "-strict", alerts),
  ).rejects.toThrow("unexpected =");
});

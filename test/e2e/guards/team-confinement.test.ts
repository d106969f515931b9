/** What a team's caller can reach through definitions that it is allowed to apply. */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort, Member } from "#scripts/lab/lab.ts";
import { found } from "#test/support/until.ts";

const directory = mkdtempSync(join(tmpdir(), "kapacitor-confinement-"));
let member: Member;

async function call(group, request, body) {
  const [method, path] = request.split(" ");
  const response = await fetch(`${member.url}/kapacitor/v1${path}`, {
    method,
    headers: { "X-User": group, "X-Groups": group, "Content-Type": "application/json" },
    body: JSON.stringify(body),
  });
  expect(response.ok).toBe(true);
  return response.json();
}

const apply = (team, kind, body) =>
  call(team ?? "sre", "POST /definitions/apply", {
    team,
    definitions: [{ kind, path: kind, body }],
  });

beforeAll(async () => {
  member = await Member.create({
    name: "a",
    host: "127.0.0.1",
    directory,
    http: 'auth-enabled = true\ntrusted-proxies = ["127.0.0.1"]',
    config: `[auth]
enabled = true
[auth-proxy]
enabled = true
user-header = "X-User"
groups-header = "X-Groups"
groups = { sre = ["admin"], web = ["team:web"], db = ["team:db"] }
[[sql]]
name = "orders"
url = "postgres://127.0.0.1:${await freePort("127.0.0.1")}/orders"
teams = ["db"]`,
  });
});

afterAll(async () => {
  await member.kill("SIGKILL");
  rmSync(directory, { recursive: true });
});

test.each([
  ["as a local request while there is no administrator", {}],
  [
    "with the headers of the proxy",
    { "X-User": { values: ["x"] }, "X-Groups": { values: ["sre"] } },
  ],
])("a team's webhook cannot create an administrator %s", async (_, http_headers) => {
  const webhook = {
    url: `${member.url}/kapacitor/v1/users`,
    http_config: { http_headers },
    payload: { name: "intruder", password: "long-enough", type: "admin" },
  };
  const file = { route: { receiver: "a" }, receivers: [{ name: "a", webhook_configs: [webhook] }] };
  await apply("web", "alertmanager", { text: JSON.stringify(file) });
  const { results } = await call("web", "POST /alerts/routes/tests", { team: "web", name: "a" });
  expect(results[0].error).toContain("401");
  expect(JSON.stringify(await call("sre", "GET /users"))).not.toContain("intruder");
});

test("a team's alert neither takes the ID of another's alert nor inhibits it", async () => {
  await apply(undefined, "alertmanager", {
    text: `route: {receiver: a}
receivers: [{name: a}]
inhibit_rules: [{source_matchers: [alertname = Down]}]`,
  });
  const rule = (team, alertname, id) =>
    apply(team, "task", {
      id: alertname,
      script: `dbrp "db"."rp"
stream|from()|stats(100ms)|default().tag('alertname', '${alertname}')
    |alert().id('${id}').crit(lambda: TRUE).stateChangesOnly().topic('prometheus')`,
    });
  await rule("web", "Down", "{{ index .Tags 1 }}");
  await rule("web", "Slow", "slow");
  await rule("db", "Full", "full");
  const alerts = await found("three alerts", async () => {
    const all = await call("web", "GET /api/v2/alerts");
    const own = all.filter(({ labels }) => labels.team);
    return own.length === 3 ? own : undefined;
  });
  expect(alerts.map(({ labels, status }) => `${labels.alertname} ${status.state}`).sort()).toEqual([
    "Down active",
    "Full active",
    "Slow suppressed",
  ]);
  const { events } = await call("web", "GET /alerts/topics/prometheus/events");
  expect(events.map(({ id }) => id).sort()).toEqual(["db/full", "web/slow", "web/stats:nil"]);
});

test("only a team that is granted an SQL database can apply, preview or backtest its queries", async () => {
  const script = `dbrp "sql"."main"
batch|querySQL('SELECT 1 AS n').database('orders').every(1h)|alert().crit(lambda: "n" > 1)`;
  const definitions = [{ kind: "task", path: "task", body: { id: "orders", script } }];
  for (const [path, body] of [
    ["definitions/apply", { team: "web", definitions }],
    ["backtests/preview", { script }],
    ["backtests", { script }],
  ]) {
    const response = await fetch(`${member.url}/kapacitor/v1/${path}`, {
      method: "POST",
      headers: { "X-User": "web", "X-Groups": "web", "Content-Type": "application/json" },
      body: JSON.stringify(body),
    });
    expect(await response.text()).toContain("granted to the team web");
  }
  await call("db", "POST /definitions/apply", { team: "db", definitions });
  expect(await call("db", "GET /tasks")).toMatchObject({
    tasks: expect.arrayContaining([
      expect.objectContaining({ id: expect.stringContaining("orders"), executing: true }),
    ]),
  });
  const { queries } = await call("db", "POST /backtests/preview", { script });
  expect(queries[0].error).toMatch(/connect/i);
});

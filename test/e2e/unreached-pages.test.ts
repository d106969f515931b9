/** What the report, the explanation and Readiness say about pages that did or did not get through. */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { addAdmin, BINARY } from "#scripts/lab/lab.ts";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { DISTANT_HANDOFF } from "#test/support/distant-handoff.ts";
import { found, until } from "#test/support/until.ts";

const stack = new AsyncDisposableStack();
const requests = [];
let [daemon, refused] = [undefined, "none"];

async function api(request, body?, user = "eva") {
  const [method, path] = request.split(" ");
  const response = await fetch(new URL(path, `${daemon.url}/kapacitor/v1/`), {
    method,
    headers: user ? { Authorization: `Basic ${btoa(`${user}:password`)}` } : {},
    body: JSON.stringify(body),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${response.status} ${text}`);
  return text && JSON.parse(text);
}

const savePerson = (id, topic = id, more = {}) =>
  api(`PUT people/${id}`, {
    name: id,
    zone: "UTC",
    ways: [{ kind: "ntfy", options: { topic }, ...more }],
  });
const saveRota = (id, people, more = {}) =>
  api(`PUT rotas/${id}`, { zone: "UTC", people, turn: DISTANT_HANDOFF, ...more });
const post = (alertname, to, severity = "critical") =>
  api("POST /api/v2/alerts", [{ labels: { alertname, to, severity } }]);
const requestWith = (text) => found(text, () => requests.find((one) => one.includes(text)));
const report = async (rota = "") => (await api(`GET oncall/report${rota && `?rota=${rota}`}`)).text;

beforeAll(async () => {
  const receiver = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    async fetch(request) {
      const text = `${request.url} ${await request.text()}`;
      requests.push(text);
      const isRefused = text.includes("/refuse") || text.includes(`"topic":"${refused}"`);
      return new Response("ok", { status: isRefused ? 401 : 200 });
    },
  });
  const { url } = stack.use(receiver);
  const directory = mkdtempSync(join(tmpdir(), "kapacitor-unreached-"));
  stack.defer(() => rmSync(directory, { recursive: true }));
  daemon = await startLone({
    directory,
    http: "auth-enabled = true",
    sections: `[auth]\nenabled = true\nbcrypt-cost = 4\n[ntfy]\nenabled = true\nurl = "${url}"`,
  });
  stack.defer(() => daemon.close());
  addAdmin(daemon.url, "eva", "password");
  for (const id of ["anna", "ben"]) await savePerson(id);
  await savePerson("wanda", "wanda", { levels: ["WARNING"] });
  const date = (days) => new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 10);
  await api("PUT people/otto", {
    zone: "UTC",
    ways: [{ kind: "ntfy", options: { topic: "otto" } }],
    away: [`${date(-2)}/${date(2)}`],
  });
  const day = new Date(Date.now() + 3 * 86_400_000).toUTCString().slice(0, 3).toLowerCase();
  await saveRota("closed", ["ben"], { hours: `${day} 01:00-02:00` });
  await saveRota("main", ["anna", "ben"]);
  await saveRota("empty", ["otto"]);
  await saveRota("daytime", ["ben"], { hours: `${day} 01:00-02:00`, rest: "empty" });
  await saveRota("minor", ["wanda"]);
  await saveRota("relieved", ["wanda", "anna"]);
  const hook = (...paths) => `webhook_configs: [${paths.map((path) => `{url: '${url}${path}'}`)}]`;
  const rota = (id) => `rota_configs: [{rota: ${id}, next: 30m}]`;
  const receivers = Object.entries({
    closed: rota("closed"),
    main: rota("main"),
    minor: rota("minor"),
    relieved: rota("relieved"),
    missing: rota("missing"),
    refusing: hook("refuse"),
    spare: hook("refuse", "spare"),
    both: `${rota("closed")}, ${hook("both")}`,
    empty: `${rota("empty")}, ${hook("empty")}`,
    daytime: rota("daytime"),
  });
  const text = `route: {receiver: main, group_by: [alertname], group_wait: 0s, routes: [
${receivers.map(([name]) => `  {matchers: [to = ${name}], receiver: ${name}}`).join(",\n")}]}
receivers:\n${receivers.map(([name, body]) => `- {name: ${name}, ${body}}`).join("\n")}`;
  const body = { file: "alertmanager.yml", text, templates: [] };
  await api("POST definitions/apply", {
    definitions: [{ kind: "alertmanager", path: body.file, body }],
  });
});

afterAll(() => stack.disposeAsync());

test("the report lists an alert in a rota's gap, and a critical alert that no receiver got", async () => {
  await post("Waits", "closed", "warning");
  await post("To-empty", "empty", "warning");
  await post("To-daytime", "daytime");
  for (const to of ["both", "spare", "relieved", "closed", "minor", "missing", "refusing"])
    await post(`To-${to}`, to);
  for (const to of ["both", "spare", "relieved", "empty"]) await requestWith(`To-${to}`);
  await until("the rows", async () => (await report()).includes("6 alerts paged nobody"));
  const text = await report();
  expect(text).toMatch(/To-empty.*\n +nobody was on call for empty;/);
  expect(text).toMatch(/To-daytime.*\n +nobody was on call for daytime;/);
  expect(text).toMatch(/To-closed.*\n +nobody was on call for closed;/);
  expect(text).toMatch(/To-missing.*\n +nobody was on call for missing;/);
  expect(text).toMatch(/To-minor.*\n +did not reach wanda;/);
  expect(text).toMatch(/To-refusing.*\n +did not reach refusing;/);
  expect(text).toMatch(/To-relieved.*\n +notified anna;/);
  expect(text).not.toMatch(/Waits|To-both|To-spare/);
});

test("a reassignment through another rota counts for the rota that had the alert", async () => {
  await post("Handed", "main");
  await requestWith("Handed");
  const { events } = await api("GET alerts/events?matcher=alertname%3DHanded");
  const alerts = [{ topic: "prometheus", event: events[0].id }];
  await api("POST alerts/acks", { alerts, action: "reassign", handler: "closed/rota-0:ben" });
  await until("Ben's page", async () =>
    /Handed.*\n +notified anna and ben/.test(await report("main")),
  );
  expect(await report("closed")).not.toContain("Handed");
  expect(await report("closed")).toContain("To-closed");
});

test("a failed test of a contact method outlasts a restart, until a test succeeds or the method changes", async () => {
  const errors = async () => {
    const { people } = (await api("GET cluster/doctor?readiness=true")).readiness;
    return people.filter(({ methods }) => methods[0].error).map(({ id }) => id);
  };
  const rehearse = (topic) => {
    refused = topic;
    return cli("oncall", "rehearse", "main");
  };
  await rehearse("ben");
  await daemon.restart();
  expect(await errors()).toEqual(["ben"]);
  await rehearse("anna");
  await daemon.restart();
  expect(await errors()).toEqual(["anna"]);
  await savePerson("anna", "corrected");
  await until("the new method", async () => (await errors()).length === 0);
}, 30_000);

function cli(...args) {
  const env = { KAPACITOR_URL: daemon.url.replace("//", "//eva:password@"), USER: "root" };
  return Bun.spawn([BINARY, ...args], { env, stdout: "pipe", stderr: "ignore" }).stdout.text();
}

test("the author of a silence is the signed-in user, unless -user names another", async () => {
  const authorOf = async (...args) =>
    JSON.parse(await cli("silence", ...args, "-output", "json")).author;
  expect(await authorOf("add", "-for", "1h", "id=a")).toBe("eva");
  expect(await authorOf("add", "-for", "1h", "-user", "ben", "id=b")).toBe("ben");
  expect(await authorOf("plan", "p", "-hours", "sun 02:00-04:00", "id=c")).toBe("eva");
});

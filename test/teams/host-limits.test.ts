import { expect, test } from "bun:test";
import { networkInterfaces } from "node:os";
import { httpRequest } from "#clients/http.ts";
import { HANDLER_KINDS } from "#handlers/kinds/registry.ts";
import { listen } from "#http/server.ts";
import { clusterServices } from "#test/cli/apply/world.ts";
import { createApp } from "#test/http/support/checked-app.ts";

const peerAt = (address) => ({ address, isLocal: false, keepOpen() {} });
const script = (more = "", vars = "") =>
  `dbrp "db"."rp"\n${vars}\nstream|from()|alert().crit(lambda: TRUE)${more}`;
const text = (value) => ({ type: "string", value });

async function server(settings = {}) {
  const services = await clusterServices();
  const app = createApp({ ...services, settings: { ...services.settings, ...settings } });
  const from = (peer, headers) => async (request, body) => {
    const [method, path] = request.split(" ");
    const init = { method, headers, body: body && JSON.stringify(body) };
    const response = await app.handle(
      new Request(`http://localhost/kapacitor/v1${path}`, init),
      peer,
    );
    return { status: response.status, text: await response.text() };
  };
  const own = async (request, body) => {
    const response = await from()(request, body);
    if (response.status >= 300) throw new Error(`${request}: ${response.text}`);
    return response.text;
  };
  const other = from(peerAt("192.0.2.77"));
  const status = async (request, body) => (await other(request, body)).status;
  return { app, from, own, other, status };
}

test("the own host is any address of the server, unless a proxy has forwarded the request", async () => {
  const { from } = await server();
  const token = async (...client) => (await from(...client)("POST /cluster/tokens")).status;
  for (const { address } of Object.values(networkInterfaces()).flat())
    expect(await token(peerAt(address))).toBe(200);
  expect(await token(undefined, { "X-Forwarded-For": "127.0.0.1" })).toBe(403);
});

test("a request that the server sends to its own API counts as another host", async () => {
  const { app } = await server();
  const listening = listen(app, { host: "127.0.0.1", port: 0 });
  const url = `http://127.0.0.1:${listening.port}/kapacitor/v1/cluster/tokens`;
  const sent = await httpRequest(url, { method: "POST", redirect: "manual", signal: undefined });
  const direct = await fetch(url, { method: "POST" });
  await listening.close(0, async () => {});
  expect([sent.status, direct.status]).toEqual([403, 200]);
});

test("backups and heap snapshots are refused, and unrestricted access lifts the limits", async () => {
  const { status } = await server();
  for (const path of ["/storage/backup", "/debug/pprof/heap?format=heapsnapshot"])
    expect(await status(`GET ${path}`)).toBe(403);
  const open = await server({ trustsAllHosts: true });
  expect(await open.status("POST /cluster/tokens")).toBe(200);
  expect(await open.status("POST /tasks", { id: "a", script: script(".exec('/bin/a')") })).toBe(
    200,
  );
});

test("a stored task can be edited while its program and arguments stay the same", async () => {
  const { own, status } = await server();
  const runs = (more = "") => script(`.exec(program, '-v')${more}`, "var program = '/bin/a'");
  await own("POST /tasks", { id: "a", script: runs() });
  expect(
    await status("PATCH /tasks/a", { script: runs(".message('hi')"), status: "enabled" }),
  ).toBe(200);
  for (const change of [
    { vars: { program: text("/bin/b") } },
    { script: runs().replace("-v", "-c") },
    { script: runs(".log('/tmp/a')") },
  ])
    expect(await status("PATCH /tasks/a", change)).toBe(403);
  expect(await own("GET /tasks/a")).not.toMatch(/\/bin\/b|'-c'|\/tmp\/a/);
});

test("a template cannot turn the var of a stored task into a program", async () => {
  const { own, status } = await server();
  const vars = "var a string\nvar b string";
  await own("POST /templates", { id: "t", script: script(".exec(a).id(b)", vars) });
  await own("POST /tasks", {
    id: "a",
    "template-id": "t",
    vars: { a: text("/bin/a"), b: text("/bin/b") },
  });
  const swapped = { id: "t", script: script(".exec(b).id(a)", vars) };
  expect(await status("PATCH /templates/t", swapped)).toBe(403);
  const definitions = [{ kind: "template", path: "t", body: swapped }];
  expect(await status("POST /definitions/apply", { definitions })).toBe(403);
  expect(await status("PATCH /templates/t", { script: script(".exec(a).message(b)", vars) })).toBe(
    200,
  );
});

test("options in another case do not hide a changed path", async () => {
  const { own, status } = await server();
  const path = "/alerts/topics/t/handlers";
  await own(`POST ${path}`, { id: "h", kind: "log", options: { path: "/bin/a" } });
  expect(await status(`PUT ${path}/h`, { id: "h", kind: "log", options: { PATH: "/bin/b" } })).toBe(
    403,
  );
  expect(await status(`PUT ${path}/h`, { id: "h", kind: "log", options: { PATH: "/bin/a" } })).toBe(
    200,
  );
});

const routes = (entry, route = "") => ({
  definitions: [
    {
      kind: "alertmanager",
      path: "alertmanager.yml",
      body: {
        text: `route: {receiver: a${route}}\nreceivers: [{name: a, webhook_configs: [${entry}]}]`,
      },
    },
  ],
});

test("routes keep a password file only at its address", async () => {
  const { own, status } = await server();
  const entry = (host) =>
    `{url: "http://${host}/", http_config: {basic_auth: {username: a, password_file: /run/receiver-secrets/a}}}`;
  expect(await status("POST /definitions/apply", routes(entry("a.test")))).toBe(403);
  await own("POST /definitions/apply", routes(entry("a.test")));
  expect(await status("POST /definitions/apply", routes(entry("a.test")))).toBe(200);
  expect(await status("POST /definitions/apply", routes(entry("a.test"), ", group_wait: 1s"))).toBe(
    200,
  );
  expect(await status("POST /definitions/apply", routes(entry("b.test")))).toBe(403);
});

test("neither a plan nor an export gives away stored secrets", async () => {
  const { other, own, status } = await server();
  await own("POST /definitions/apply", routes('{url: "http://a.test/s3cret"}'));
  const changed = routes('{url: "http://b.test/"}');
  const plan = await other("POST /definitions/plan", changed);
  expect([plan.text.includes("b.test"), plan.text.includes("s3cret")]).toEqual([true, false]);
  expect(await own("POST /definitions/plan", changed)).toContain("s3cret");

  await own("POST /tasks", { id: "a", script: script() });
  await own("PUT /people/anna", { zone: "UTC" });
  await own("POST /alerts/topics/t/handlers", {
    id: "p",
    kind: "post",
    options: { url: "http://a.test" },
  });
  expect(await status("GET /definitions")).toBe(200);
  await own("POST /tasks", { id: "b", script: script(".post('http://a.test/s3cret')") });
  expect(await status("GET /definitions")).toBe(403);
});

test("a service's address changes only together with its secret", async () => {
  const { own, status } = await server();
  const set = (values) => status("POST /config/ntfy/", { set: values });
  expect(await set({ url: "http://a.test" })).toBe(204);
  await own("POST /config/ntfy/", { set: { token: "stored" } });
  expect(await set({ url: "http://a.test", title: "hi" })).toBe(204);
  expect(await set({ url: "http://b.test" })).toBe(403);
  expect(await set({ url: "http://b.test", token: "entered" })).toBe(204);
});

test("a masked header does not follow a changed URL", async () => {
  const { own, status } = await server();
  const add = { endpoint: "e", url: "http://a.test/", headers: { Authorization: "Bearer k" } };
  await own("POST /config/httppost", { add });
  const set = (Authorization) =>
    status("POST /config/httppost/e", {
      set: { url: "http://b.test/", headers: { Authorization } },
    });
  expect([await set("REDACTED"), await set("Bearer k")]).toEqual([403, 204]);
});

test("a new topic that ends in -RANDOM is refused for ntfy.sh only, and a stored one stays", async () => {
  const { from, own } = await server();
  const person = (topic, name) => ({
    name,
    zone: "UTC",
    ways: [{ kind: "ntfy", options: { topic } }],
  });
  for (const [request, body] of [
    ["PUT /people/ben", person("ben-RANDOM")],
    ["POST /tasks", { id: "a", script: script(".ntfy().topic('ben-RANDOM')") }],
  ])
    expect(await from()(request, body)).toMatchObject({
      status: 400,
      text: expect.stringContaining("replace RANDOM"),
    });
  await own("POST /config/ntfy/", { set: { url: "http://ntfy.test" } });
  await own("PUT /people/ben", person("ben-RANDOM"));
  await own("POST /config/ntfy/", { delete: ["url"] });
  expect(await own("PUT /people/ben", person("ben-RANDOM", "Ben"))).toContain('"Ben"');
});

test("a handler's own URL does not get the configured password", async () => {
  const { status } = await server();
  const define = (id, more) =>
    status("POST /tasks", { id, script: script(`.zenoss().url('http://a.test/')${more}`) });
  expect([await define("a", ""), await define("b", ".password('own')")]).toEqual([403, 200]);
});

test("no service test, which any host can run, takes an option that uses the server's host", () => {
  const using = HANDLER_KINDS.filter(({ hostUses, test }) => hostUses !== "none" && test);
  const keys = using.flatMap(({ test }) => Object.keys(test.options({ section() {} })));
  expect([...new Set(keys)].sort()).toEqual([
    "alert_id",
    "app_key",
    "event_data",
    "level",
    "message",
    "source",
    "timestamp",
  ]);
});

/** Sends every writing endpoint as another host, a read-only user and another team's responder. */

import { expect, test } from "bun:test";
import { endpoints } from "#api/endpoints.ts";
import { operationOf } from "#api/operations.ts";
import { Members } from "#test/auth/members.ts";
import { clusterServices } from "#test/cli/apply/world.ts";
import { createApp } from "./support/checked-app.ts";

const EXEC = { kind: "exec", options: { prog: "/bin/page" } };
const script = (more = "") => `dbrp "db"."rp"\nstream|from()|alert().crit(lambda: TRUE)${more}`;
const RUNS = { script: script(".exec('/bin/page')") };
const READS = { script: script("|sideload().source('file:///etc').order('a.yml').field('a', 0)") };
const rota = (id, people) => ({ id, zone: "UTC", people, turn: "daily, 09:00" });
const state = {
  team: "web",
  definitions: [{ kind: "task", path: "t", body: { id: "new", ...RUNS } }],
};
const routeEdit = ({ revision }) => ({
  revision,
  edit: { action: "add-receiver", receiver: "b", type: "webhook", values: { url: `\${env:URL}` } },
});

/**
 * The callers that are admitted: `host` is anonymous on another host, `reader` has `read`, and
 * `responder` has `team:db` and `respond`. Requests aim at the team web, and use a program or a file
 * where they can. A path parameter is `web`, unless the row has a path.
 */
const ADMITTED = {
  "POST /tasks": ["", { id: "new", ...RUNS }],
  "PATCH /tasks/:id": ["", RUNS],
  "DELETE /tasks/:id": ["host"],
  "POST /tasks/:id/reset": ["host"],
  "POST /templates": ["", { id: "new", ...RUNS }],
  "PATCH /templates/:id": ["", RUNS],
  "DELETE /templates/:id": ["host"],
  "POST /write": ["host"],
  "POST /api/v2/write": ["host"],
  "POST /api/v3/write_lp": ["host"],
  "POST /api/v1/write": ["host"],
  "POST /api/v1/prom/write": ["host"],
  "POST /api/v2/alerts": ["host"],
  "DELETE /alerts/topics/:topic": ["host"],
  "POST /alerts/topics/:topic/handlers": ["", { id: "new", ...EXEC }],
  "PUT /alerts/topics/:topic/handlers/:id": ["", { id: "web", ...EXEC }],
  "PATCH /alerts/topics/:topic/handlers/:id": [
    "",
    Object.entries(EXEC).map(([key, value]) => ({ op: "replace", path: `/${key}`, value })),
  ],
  "DELETE /alerts/topics/:topic/handlers/:id": ["host"],
  "POST /alerts/tests": ["host", { topic: "web", handler: "web" }],
  "DELETE /alerts/routes": ["host"],
  "PATCH /alerts/routes/file": ["", routeEdit],
  "POST /alerts/routes/preview": ["", routeEdit],
  "POST /alerts/routes/tests": ["host", { team: "web", name: "a" }],
  "POST /alerts/acks": ["host responder"],
  "POST /alerts/ends": ["host responder"],
  "POST /alerts/silences/preview": ["host reader responder"],
  "POST /alerts/silences": ["host responder"],
  "PATCH /alerts/silences/:id": ["host responder"],
  "DELETE /alerts/silences/:id": ["host responder"],
  "PUT /silences/plans/:id": ["host"],
  "DELETE /silences/plans/:id": ["host"],
  "POST /alerts/marks": ["host"],
  "DELETE /alerts/marks/:id": ["host"],
  "POST /alerts/incident/notes": ["host responder"],
  "POST /oncall/swaps": ["host", { rota: "web", nobody: true }],
  "POST /oncall/swaps/:id/accept": [
    "host",
    undefined,
    ({ swap }) => `/oncall/swaps/${swap}/accept`,
  ],
  "DELETE /oncall/swaps/:id": ["host", undefined, ({ swap }) => `/oncall/swaps/${swap}`],
  "POST /oncall/pages": ["host responder"],
  "PUT /people/:id": ["", { zone: "UTC", ways: [EXEC] }],
  "PATCH /people/:id": ["host", { away: [] }],
  "POST /people/:id/tests": ["host", { way: 1 }],
  "POST /people/:id/calendar": ["host"],
  "DELETE /people/:id/calendar": ["host"],
  "DELETE /people/:id": ["host"],
  "PUT /rotas/:id": ["", { ...rota("web", ["web"]), announce: EXEC }],
  "DELETE /rotas/:id": ["host"],
  "POST /rotas/preview": ["host responder"],
  "POST /rotas/:id/rehearse": ["host"],
  "POST /rotas/:id/calendar": ["host"],
  "DELETE /rotas/:id/calendar": ["host"],
  "POST /definitions/check": ["host"],
  "POST /definitions/plan": ["", state],
  "POST /definitions/redacted-plan": ["host reader responder"],
  "POST /definitions/apply": ["", state],
  "POST /changes/:id/preview": ["", { undo: true }, ({ change }) => `/changes/${change}/preview`],
  "POST /changes/:id/restore": ["", { undo: true }, ({ change }) => `/changes/${change}/restore`],
  "DELETE /changes/:id": [""],
  "POST /scripts/recipients": ["host responder"],
  "POST /scripts/advise": ["host responder"],
  "POST /scripts/vet": ["host responder"],
  "POST /scripts/format": ["host responder"],
  "POST /rule-form": ["host responder"],
  "POST /rule-files/vet": ["host responder"],
  "POST /rule-files/summary": ["host responder"],
  "POST /backtests": ["", READS],
  "POST /backtests/preview": ["", READS],
  "POST /backtests/case": ["", READS],
  "POST /recordings/stream": ["host"],
  "POST /recordings/batch": ["host"],
  "POST /recordings/query": ["host"],
  "DELETE /recordings/:id": ["host"],
  "POST /replays": ["host"],
  "POST /replays/batch": ["host"],
  "POST /replays/query": ["host"],
  "DELETE /replays/:id": ["host"],
  "POST /api/v2/silences": ["host responder"],
  "DELETE /api/v2/silence/:id": ["host responder"],
  "POST /-/reload": ["host"],
  "POST /alerts/webhook": ["host"],
  "POST /alerts/webhook/:source": ["host"],
  "POST /alert-sources/preview": ["host responder"],
  "DELETE /alert-sources/rejections": ["host"],
  "POST /check-ins/:job": ["host"],
  "POST /check-ins/:job/start": ["host"],
  "DELETE /check-ins/:job": ["host"],
  "POST /v2/enqueue": ["host", { routing_key: "web", event_action: "resolve", dedup_key: "a" }],
  "POST /integration/:key/enqueue": ["host", { event_action: "resolve", dedup_key: "a" }],
  "POST /v2/alerts": ["host"],
  "POST /v2/alerts/:alias/acknowledge": ["host"],
  "POST /v2/alerts/:alias/unacknowledge": ["host"],
  "PUT /v2/alerts/:alias/priority": ["host"],
  "POST /v2/alerts/:alias/close": ["host"],
  "POST /v2/alerts/:alias/notes": ["host"],
  "PUT /v2/alerts/:alias/message": ["host"],
  "PUT /v2/alerts/:alias/description": ["host"],
  "POST /config/:section": [
    "",
    { add: { endpoint: "a", url: "http://127.0.0.1/", "row-template-file": "/etc/hosts" } },
    () => "/config/httppost",
  ],
  "POST /config/:section/:element": [
    "",
    { set: { "ssl-ca": "/etc/hosts" } },
    () => "/config/ntfy/",
  ],
  "POST /service-tests/:name": ["host"],
  "POST /users": [""],
  "PATCH /users/:name": [""],
  "DELETE /users/:name": [""],
  "POST /users/share": [""],
  "PATCH /accounts/:name": [""],
  "POST /tokens": [""],
  "DELETE /tokens/:id": [""],
  "POST /sessions": ["host reader responder"],
  "DELETE /sessions": ["host reader responder"],
  "PUT /sessions/password": ["host responder"],
  "POST /cluster/members": [""],
  "DELETE /cluster/members/:id": [""],
  "POST /cluster/key": [""],
  "DELETE /cluster/key": [""],
  "POST /cluster/tokens": [""],
  "POST /cluster/resume": ["host"],
  "POST /loglevel": ["host"],
  "POST /storage/stores/:name": ["host"],
  "POST /sideload/reload": ["host"],
  "POST /subscriptions": ["host"],
};

const [member] = await new Members().start();
await member.must(undefined, "POST /users", { name: "admin", password: "pw", type: "admin" });
for (const [name, ...permissions] of [
  ["reader", "read"],
  ["responder", "team:db", "respond"],
])
  await member.must("admin:pw", "POST /users", {
    name,
    password: "pw",
    type: "normal",
    permissions,
  });

const OTHER_HOST = { address: "192.0.2.77", isLocal: false, keepOpen() {} };

/** One set of definitions behind a server without authentication, and behind one with it. */
async function world() {
  const services = await clusterServices();
  const open = createApp(services);
  const guarded = createApp({ ...services, settings: member.fakes.settings, users: member.users });
  const send = (caller, method, path, body) => {
    const isAnonymous = caller === "host" || caller === "own";
    const headers = {
      Authorization: isAnonymous ? "GenieKey any" : `Basic ${btoa(`${caller}:pw`)}`,
    };
    const init = { method, headers, body: body && JSON.stringify(body) };
    const request = new Request(`http://localhost/kapacitor/v1${path}`, init);
    return (isAnonymous ? open : guarded).handle(
      request,
      caller === "own" ? undefined : OTHER_HOST,
    );
  };
  const must = async (...request) => {
    const response = await send("own", ...request);
    const text = await response.text();
    if (!response.ok) throw new Error(`${request[1]}: ${text}`);
    return text && JSON.parse(text);
  };
  const definitions = [
    ["alertmanager", { text: "route: {receiver: a}\nreceivers: [{name: a}]" }],
    ["person", { id: "web", zone: "UTC" }],
    ["rota", rota("web", ["web"])],
    ["task", { id: "web", script: script() }],
    ["template", { id: "web", script: script() }],
  ].map(([kind, body]) => ({ kind, path: kind, body }));
  await must("POST", "/definitions/apply", { team: "web", definitions });
  await must("POST", "/definitions/apply", { definitions: definitions.slice(0, 1) });
  await must("POST", "/alerts/topics/web/handlers", {
    id: "web",
    kind: "post",
    options: { url: "http://a.test" },
  });
  await must("POST", "/check-ins/web?every=1h&label=team=web");
  const { id: swap } = await must("POST", "/oncall/swaps", { rota: "web", who: "web" });
  const { revision } = await must("GET", "/alerts/routes/file");
  await must("POST", "/tasks", { id: "old", ...RUNS });
  await must("DELETE", "/tasks/old");
  const { changes } = await must("GET", "/changes");
  return { send, swap, revision, change: changes[0].id };
}

const writing = Object.keys(endpoints).filter((key) => !/^(GET|HEAD) /.test(key));

test("every writing endpoint has an expectation", () => {
  expect(Object.keys(ADMITTED).sort()).toEqual(writing.toSorted());
});

test.each(writing)("%s admits the expected callers, and the own host", async (key) => {
  const [expected, body, pathOf] = ADMITTED[key];
  const { send, ...made } = await world();
  const { method, path } = operationOf(key);
  const admitted = [];
  for (const caller of ["reader", "responder", "host", "own"]) {
    const response = await send(
      caller,
      method,
      pathOf?.(made) ?? path.replace(/:\w+/g, "web"),
      typeof body === "function" ? body(made) : body,
    );
    const text = await response.text();
    if (response.status !== 401 && response.status !== 403) admitted.push(caller);
    else if (caller === "host") expect(text).toMatch(/enable authentication.*unrestricted/);
  }
  expect(admitted.sort()).toEqual([...expected.split(" ").filter(Boolean), "own"].sort());
});

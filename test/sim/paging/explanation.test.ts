/** The first sentence of a trace, for the causes that no generated story has. */

import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { RULE_DEFAULTS } from "#config/sections/prometheus-rules.ts";
import { play } from "./play.ts";
import { Site } from "./site.ts";
import { parseStory, TUTORIAL } from "./story.ts";

const CRITICAL = "{matchers: [severity = critical], receiver: pager}";

function saveRoutes(site, routes) {
  const text = `route: {receiver: chat, group_wait: 5s, group_interval: 10s, routes: [${routes}]}
receivers:
  - {name: chat, webhook_configs: [{url: "http://127.0.0.1/chat"}]}
  - {name: pager, rota_configs: [{rota: ops, group: true}]}`;
  site.call(({ cluster }) =>
    cluster.routes.save({ file: "alertmanager.yml", text, templates: [] }, true),
  );
}

async function start(routes, levels?) {
  const site = new Site(TUTORIAL);
  site.call(async ({ cluster }) => {
    const ways = [{ kind: "ntfy", options: { topic: "anna-0" }, ...(levels && { levels }) }];
    await cluster.oncall.savePerson({ id: "anna", name: "Anna", zone: "UTC", ways });
    await cluster.oncall.saveRota({ id: "ops", zone: "UTC", people: ["anna"], turn: "weekly" });
  });
  saveRoutes(site, routes);
  await site.begin();
  return site;
}

async function explain(site, topic, id) {
  await site.until(site.now + 20);
  const trace = await site.get(`alerts/topics/${topic}/events/${encodeURIComponent(id)}/trace`);
  return trace.explanation;
}

async function post(site, severity, status = "firing") {
  const endsAt = new Date(site.wallMs + (status === "firing" ? 3_600_000 : 0));
  await site.request(
    "/api/v2/alerts",
    JSON.stringify([
      { labels: { alertname: "disk", severity }, annotations: { summary: "alpha" }, endsAt },
    ]),
  );
  return explain(site, "prometheus", `alertname=disk,severity=${severity}`);
}

const NOT_ROUTED = "chat was notified, but pager was not notified, because";

test.each([
  [CRITICAL, "critical", "Anna was notified."],
  [
    CRITICAL,
    "page",
    `${NOT_ROUTED} its route needs severity="critical" and the alert has severity="page".`,
  ],
  [
    `{matchers: [team = db], routes: [${CRITICAL}]}`,
    "critical",
    `${NOT_ROUTED} its route needs team="db" and the alert has no label team.`,
  ],
  [
    `{matchers: [alertname = disk]}, ${CRITICAL}`,
    "critical",
    `${NOT_ROUTED} the route in line 1 takes the alert instead.`,
  ],
  [
    `{matchers: [team = db], receiver: pager}, ${CRITICAL}`,
    "warning",
    `${NOT_ROUTED} its route needs severity="critical" and the alert has severity="warning".`,
  ],
  ["", "critical", "chat was notified."],
])(
  "the explanation of who was notified stays the same after the alert resolves (case %#)",
  async (routes, severity, text) => {
    using site = await start(routes);
    expect([await post(site, severity), await post(site, severity, "resolved")]).toEqual([
      text,
      text,
    ]);
  },
);

test("an alert's explanation says when a contact method was skipped because of the severity", async () => {
  using site = await start("{receiver: pager}", ["CRITICAL"]);
  const text =
    "Anna was not notified via ntfy, because this contact method is not used for this severity.";
  expect([await post(site, "warning"), await post(site, "warning", "resolved")]).toEqual([
    text,
    text,
  ]);
  expect(await post(site, "critical")).toBe("Anna was notified.");
});

test("an alert's explanation mentions a failed request first, ahead of routes that did not match", async () => {
  using site = await start(CRITICAL);
  site.broken.add("chat");
  expect(await post(site, "warning")).toMatch(/^chat was not notified.*the request failed/);
});

test("the explanation of a resolved alert still says that nobody was on call", async () => {
  using site = await start(CRITICAL);
  await site.request("oncall/swaps", { rota: "ops", nobody: true, user: "anna", duration: "1h" });
  expect(await post(site, "critical")).toEndWith("because they are not on call yet.");
  expect(await post(site, "critical", "resolved")).toContain("firing while nobody was on call");
});

test("the explanation of a resolved alert uses the routes that applied when it fired", async () => {
  using site = await start(CRITICAL);
  await post(site, "warning");
  await post(site, "warning", "resolved");
  saveRoutes(site, "{receiver: pager}");
  expect(await explain(site, "prometheus", "alertname=disk,severity=warning")).toContain(
    "not routed to that rota",
  );
});

test.each([
  ["silenced beyond its delay", true, 60, "the alert was silenced, and has resolved.", 0],
  ["silenced, but shorter than its delay", true, 0, "the alert resolved before it was sent.", 0],
  ["not silenced", false, 60, "were notified.", 2],
])(
  "an alert's explanation says why a handler with `after` was or was not notified (case %#)",
  async (_, isSilenced, more, text, count) => {
    using site = await start(CRITICAL);
    const handler = { id: "late", kind: "ntfy", after: "50s", options: { topic: "ben-0" } };
    await site.request("alerts/topics/prometheus/handlers", handler);
    const [startsAt, endsAt] = [0, 3_600_000].map((ms) => new Date(site.wallMs + ms));
    const matchers = [{ name: "severity", value: isSilenced ? "warning" : "info", isRegex: false }];
    const silence = { matchers, startsAt, endsAt, createdBy: "anna", comment: "repair" };
    await site.request("/api/v2/silences", silence);
    await post(site, "warning");
    await site.until(site.now + more);
    const explanation = await post(site, "warning", "resolved");
    expect(explanation).toMatch(new RegExp(`late[^,]*(, because )?${text}`));
    expect(site.messages.filter(({ to }) => to === "ben")).toHaveLength(count);
  },
);

test("the explanation of an alert that is shorter than group_wait says that it resolved before it was sent", async () => {
  using site = await start(CRITICAL.replace("pager", "pager, group_wait: 1m"));
  await post(site, "critical");
  expect(await post(site, "critical", "resolved")).toEndWith("resolved before it was sent.");
});

test.each([
  [": 0 break, 2 crit, 100 ack", /but anna was not notified via ntfy, because the request failed/],
  [": 0 crit, 20 warn, 100 reorder", /^anna and direct were notified(?!.*escalation)/],
  [
    ": 0 crit, 400 warn, 500 silence, 800 crit, 900 reorder",
    /but anna.* not notified again, because the alert is silenced/,
  ],
  [": 0 crit, 500 silence, 900 reorder", /were notified\.$/],
  [": 0 crit, 20 ack, 30 inhibit, 100 handoff", /because anna has acknowledged/],
  [": 0 crit, 20 warn, 100 handoff", /not notified again, because its route needs severity/],
])(
  "an alert's explanation reflects failures, silences, acknowledgements and handoffs (case %#)",
  async (line, text) => {
    const { explanations } = await play(parseStory(line));
    for (const one of explanations.slice(-2)) expect(one.text).toMatch(text);
  },
);

test("the explanation of a pending alert says that it is pending", async () => {
  using site = await start(CRITICAL);
  const script = `dbrp "db"."rp"\nstream|from().measurement('disk')|alert().id('full').crit(lambda: TRUE).for(5m)`;
  const task = { id: "disk", templateId: "", vars: {}, dbrps: [], script, status: "enabled" };
  site.call(({ tasks }) => tasks.tasks.create(task));
  await site.request("write?db=db&rp=rp", "disk used=1");
  expect(await explain(site, "task.disk", "full")).toBe(
    "Nobody was notified, because the alert is pending until its CRITICAL condition has lasted long enough.",
  );
});

test.each(["on-call", "alertmanager"])(
  "the example route in docs/%s.md pages for every critical severity",
  async (page) => {
    const [key] = /level: critical/.exec(readFileSync(`docs/${page}.md`, "utf8"));
    using site = await start(`{${key}, receiver: pager}`);
    for (const severity of [...RULE_DEFAULTS["critical-severities"], "Page"])
      expect(await post(site, severity)).toBe("Anna was notified.");
    expect(await post(site, "warning")).toStartWith(NOT_ROUTED);
  },
);

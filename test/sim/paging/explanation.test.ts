/** The first sentence of a trace, for the causes that no generated story has. */

import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { RULE_DEFAULTS } from "#config/sections/prometheus-rules.ts";
import { Site } from "./site.ts";
import { TUTORIAL } from "./story.ts";

const CRITICAL = "{matchers: [severity = critical], receiver: pager}";

async function start(routes, levels?) {
  const site = new Site(TUTORIAL);
  const text = `route: {receiver: chat, group_wait: 5s, group_interval: 10s, routes: [${routes}]}
receivers:
  - {name: chat, webhook_configs: [{url: "http://127.0.0.1/chat"}]}
  - {name: pager, rota_configs: [{rota: ops}]}`;
  site.call(async ({ cluster }) => {
    const ways = [{ kind: "ntfy", options: { topic: "anna-0" }, ...(levels && { levels }) }];
    await cluster.oncall.savePerson({ id: "anna", name: "Anna", zone: "UTC", ways });
    await cluster.oncall.saveRota({ id: "ops", zone: "UTC", people: ["anna"], turn: "weekly" });
    await cluster.routes.save({ file: "alertmanager.yml", text, templates: [] }, true);
  });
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
    JSON.stringify([{ labels: { alertname: "disk", severity }, endsAt }]),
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
  ["", "critical", "chat was notified."],
])(
  "with the routes %s, a %s alert has one explanation before and after it resolves",
  async (routes, severity, text) => {
    using site = await start(routes);
    expect([await post(site, severity), await post(site, severity, "resolved")]).toEqual([
      text,
      text,
    ]);
  },
);

test("a contact method for other severities is named", async () => {
  using site = await start("{receiver: pager}", ["CRITICAL"]);
  const text =
    "Anna was not notified via ntfy, because this contact method is not used for this severity.";
  expect([await post(site, "warning"), await post(site, "warning", "resolved")]).toEqual([
    text,
    text,
  ]);
  expect(await post(site, "critical")).toBe("Anna was notified.");
});

test("a pending alert says so", async () => {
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
  "the route in %s.md pages for every critical severity",
  async (page) => {
    const [matchers] = /matchers: \['severity.*/.exec(readFileSync(`docs/${page}.md`, "utf8"));
    using site = await start(`{${matchers}, receiver: pager}`);
    for (const severity of [...RULE_DEFAULTS["critical-severities"], "Page"])
      expect(await post(site, severity)).toBe("Anna was notified.");
    expect(await post(site, "warning")).toStartWith(NOT_ROUTED);
  },
);

/** A server with only rules, routes, receivers and people, in Chromium and the CLI. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Browser } from "playwright-core";
import {
  accessibilityViolations,
  browserMissing,
  openBrowser,
  openPage,
} from "#scripts/lab/browser.ts";
import { BINARY } from "#scripts/lab/lab.ts";
import { type LoneDaemon, startLone } from "#scripts/lab/lone-daemon.ts";
import { until } from "#test/support/until.ts";
import { screenshots } from "./screenshots.ts";

const missing = browserMissing();
const RULES = [
  ["disk", 'the disk is {{ index .Fields "value" }} % full'],
  ["cpu", 'the CPU is {{ index .Fields "value" }} % busy'],
  ["errors", '{{ index .Fields "value" }} % of the requests fail'],
];

const routesTo = (url: string): string => `route:
  receiver: chat
  group_by: [alertname]
  group_wait: 0s
  routes:
    - {matchers: [alertname=errors], receiver: tickets, continue: true}
    - {matchers: [severity=critical], receiver: pager}
receivers:
  - {name: chat, slack_configs: [{api_url: "${url}", channel: "#ops"}]}
  - {name: pager, rota_configs: [{rota: ops, next: 15m, group: true}]}
  - {name: tickets, webhook_configs: [{url: "${url}refuses"}]}
  - {name: spare, slack_configs: [{api_url: "${url}", channel: "#spare"}]}
`;

describe.skipIf(missing !== undefined)(`one model ${missing ?? ""}`, () => {
  const directory = mkdtempSync(join(tmpdir(), "kapacitor-model-"));
  let daemon: LoneDaemon;
  let browser: Browser;
  let receiver: ReturnType<typeof Bun.serve>;

  async function api(path: string, body: unknown = ""): Promise<void> {
    const text = typeof body === "string" ? body : JSON.stringify(body);
    const answer = await fetch(`${daemon.url}/kapacitor/v1${path}`, { method: "POST", body: text });
    if (!answer.ok) throw new Error(`${path}: ${await answer.text()}`);
  }

  async function cli(...words: string[]): Promise<string> {
    const { stdout } = Bun.spawn([BINARY, "-url", daemon.url, ...words]);
    return await new Response(stdout).text();
  }

  async function open(place: string) {
    const { page, faults } = await openPage(browser, daemon.url);
    await page.goto(`${daemon.url}/#${place}`);
    const check = async (name: string): Promise<void> => {
      expect(await accessibilityViolations(page)).toEqual([]);
      await screenshots(page, `model-${name}`);
      expect(faults).toEqual([]);
    };
    return { page, check, [Symbol.asyncDispose]: () => page.close() };
  }

  beforeAll(async () => {
    receiver = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      fetch: ({ url }) => new Response("ok", { status: url.endsWith("/refuses") ? 500 : 200 }),
    });
    const url = receiver.url.href;
    const sections = `[alert]\nroute-topics = ["*"]
[[slack]]\nenabled = true\ndefault = true\nurl = "${url}"\n`;
    [daemon, browser] = await Promise.all([startLone({ directory, sections }), openBrowser()]);
    const declare = (kind: string, body: object) => ({ kind, path: kind, body });
    const ways = [{ kind: "post", options: { url } }];
    const scriptOf = (id: string, text: string): string => `dbrp "t"."a"
      stream|from().measurement('${id}').groupBy(*)|alert().id('{{ index .Tags "host" }}')
        .message('{{ .ID }}: ${text}').warn(lambda: "value" > 80).crit(lambda: "value" > 95)`;
    await api("/definitions/apply", {
      definitions: [
        declare("person", { id: "anna", name: "Anna", zone: "UTC", ways }),
        declare("rota", { id: "ops", zone: "UTC", people: ["anna"], turn: "weekly, monday 09:00" }),
        declare("alertmanager", { file: "routes", text: routesTo(url) }),
        ...RULES.map(([id, text]) => declare("task", { id, script: scriptOf(id, text) })),
      ],
    });
    const points = [
      "disk,host=db1,dc=fra,path=/data value=97i",
      "disk,host=db2,dc=fra,path=/data value=98i",
      "cpu,host=web3,dc=ams value=88i",
      "errors,host=shop-eu,dc=fra,service=checkout value=99i",
    ];
    await api("/write?db=t&rp=a", points.join("\n"));
  });
  afterAll(async () => {
    await Promise.all([browser?.close(), daemon?.close(), receiver?.stop(true)]);
    rmSync(directory, { recursive: true, force: true });
  });

  test("#receivers lists each receiver once", async () => {
    await using ui = await open("receivers");
    const row = (name: string) => ui.page.locator(".receiver-list li", { hasText: name });
    await row("tickets").getByText("failing").waitFor();
    for (const name of ["chat", "pager"]) {
      await row(name).getByText("healthy").waitFor();
      await row(name).getByText("Notified").waitFor();
    }
    await row("spare").getByText("No notification yet").waitFor();
    const names = await ui.page.locator(".receiver-list b").allTextContents();
    expect(names).toEqual(["tickets", "chat", "pager", "spare"]);
    await ui.check("receivers");
  });

  test("jobs are listed with their schedule and state, by team, and can be deleted", async () => {
    await api("/check-ins/backup?every=1d&instance=db1&exit=3&label=team=storage");
    await api("/check-ins/invoices?schedule=0 2 * * 1-5&zone=Europe/Berlin");
    await api("/check-ins/sync?every=1ms&grace=1ms");
    await until("the run is missed", async () => /missed/.test(await cli("list", "check-ins")));
    expect(await cli("list", "check-ins")).toMatch(
      /sync +missed +every 1ms .*\nbackup +db1 +failed +every 1d .*exit code 3\ninvoices +ok +0 2 \* \* 1-5 \(Europe\/Berlin\)/,
    );
    expect(await cli("list", "check-ins", "-team", "storage")).toMatch(/^Job.*\nbackup.*\n$/);

    await using ui = await open("tasks");
    const { page } = ui;
    await page.getByRole("link", { name: "Check-ins" }).click();
    await page.getByText("0 2 * * 1-5 (Europe/Berlin)").waitFor();
    const states = await page.locator(".check-ins .status-label").allTextContents();
    expect(states).toEqual(["missed", "failed", "on time"]);
    await ui.check("check-ins");
    await page.getByRole("button", { name: "Delete sync" }).click();
    await page.getByRole("button", { name: "Yes, delete" }).click();
    await page.getByText("2 jobs").waitFor();
    await page.getByLabel("Team").selectOption("storage");
    await page.getByText("1 job", { exact: true }).waitFor();
  });

  test("a label filters the alerts when it is clicked", async () => {
    await using ui = await open("alerts");
    const { page } = ui;
    await page.getByRole("button", { name: "dc=ams" }).waitFor();
    await ui.check("alerts");
    await page.getByRole("button", { name: "dc=ams" }).click();
    await until(
      "one row is left",
      async () => (await page.locator(".event.critical").count()) === 0,
    );
    expect(await page.getByLabel("Filter").inputValue()).toBe("dc=ams");
    await page.getByRole("button", { name: "dc=ams", pressed: true }).click();
    await page.locator(".event.critical").first().waitFor();
  });

  test("the report counts the pages that nobody acknowledged", async () => {
    await api("/alerts/acks", { alerts: [{ topic: "task.disk", event: "db1" }], user: "anna" });
    await using ui = await open("morning?past=week");
    const cells = (rule: string) =>
      ui.page.locator(".rule-pages tr", { hasText: rule }).locator("td").allTextContents();
    await ui.page.getByText("from 22:00 to 08:00").waitFor();
    expect(await cells("errors")).toEqual(["errors", "1", "1"]);
    expect(await cells("disk")).toEqual(["disk", "1", "0"]);
    expect(await cli("oncall", "report", "-since", "7d")).toContain("\nerrors: 1 of 1");
    await ui.check("report");
  });

  test("topics and handlers are named only after a handler is defined", async () => {
    await using ui = await open("alerts");
    const { page } = ui;
    const matchers = [
      { name: "topic", value: "task.cpu" },
      { name: "tag:host", value: "web3" },
    ];
    await api("/alerts/silences", {
      matchers,
      duration: "2h",
      author: "anna",
      comment: "load test",
    });
    const pages = {
      alerts: "web3",
      silences: "rule cpu",
      history: "Noisiest alerts",
      tasks: 'critical if "value" > 95',
      routes: "Default route",
      receivers: "tickets",
      "morning?past=week": "Incidents by rule",
    };
    for (const [place, text] of Object.entries(pages)) {
      await page.goto(`${daemon.url}/#${place}`);
      await page.locator("main").getByText(text).first().waitFor();
      await screenshots(page, `model-page-${place.replace(/\W.*/, "")}`);
      expect(await page.locator("body").innerText()).not.toMatch(/topic|handler|\btask/i);
    }
    await page.goto(`${daemon.url}/#silences`);
    await page.getByRole("link", { name: "host=web3" }).click();
    expect(await page.getByLabel("Filter").inputValue()).toBe("tag:host=web3");
    await api("/alerts/topics/task.cpu/handlers", {
      id: "audit",
      kind: "post",
      options: { url: receiver.url.href },
    });
    await page.goto(`${daemon.url}/#alerts`);
    await page.reload();
    await page.getByRole("radio", { name: "topic" }).waitFor({ state: "attached" });
    await page.getByRole("link", { name: "Handlers", exact: true }).click();
    await page.locator(".handlers li", { hasText: "audit" }).waitFor();
    await ui.check("handlers");
  });
});

/** What the web UI says after ordinary actions is true. The tests share one server, and run in order. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { WARNING_HEADER } from "#domain/http/warning-header.ts";
import { browserMissing, openBrowser, openPage } from "#scripts/lab/browser.ts";
import { addAdmin } from "#scripts/lab/lab.ts";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { DISTANT_HANDOFF } from "#test/support/distant-handoff.ts";
import { found, until } from "#test/support/until.ts";

const missing = browserMissing();
const stack = new AsyncDisposableStack();
const pushes = [];
const pages = new Map();
let [url, receiverUrl, browser] = ["", "", undefined];

async function api(request, body?, user = "eva") {
  const [method, path] = request.split(" ");
  const response = await fetch(new URL(path, `${url}/kapacitor/v1/`), {
    method,
    headers: user ? { Authorization: `Basic ${btoa(`${user}:password`)}` } : {},
    body: typeof body === "string" ? body : JSON.stringify(body),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${response.status} ${text}`);
  return text && JSON.parse(text);
}

/** Each user keeps one signed-in page. */
async function open(hash, user = "eva") {
  if (!pages.has(user)) {
    const { page } = await openPage(browser, url);
    await page.goto(url);
    await page.getByLabel("Username").fill(user);
    await page.getByLabel("Password").fill("password");
    await button(page, "Sign in").click();
    await page.getByLabel("Username").waitFor({ state: "detached" });
    pages.set(user, page);
  }
  const page = pages.get(user);
  await page.goto("about:blank");
  await page.goto(`${url}/#${hash}`);
  return page;
}

const button = (page, name) => page.getByRole("button", { name });
const see = (page, text) => page.getByText(text).first().waitFor();
const textOf = (page) => page.locator("main").innerText();
const saveUser = (name, ...permissions) =>
  api("POST users", { name, password: "password", type: "normal", permissions });
const savePerson = (id, more = {}) =>
  api(`PUT people/${id}`, {
    name: id[0].toUpperCase() + id.slice(1),
    zone: "UTC",
    ways: [{ kind: "ntfy", options: { topic: id } }],
    ...more,
  });
const rotaOf = (...people) => ({ zone: "UTC", people, turn: DISTANT_HANDOFF });
const apply = (kind, body, more = {}) =>
  api("POST definitions/apply", {
    definitions: [{ kind, path: body.file ?? kind, body }],
    ...more,
  });
const saveRule = (id, topic = id) =>
  api("POST tasks", {
    id,
    status: "enabled",
    dbrps: [{ db: "t", rp: "a" }],
    script: `stream|from().measurement('${id}').groupBy('host')|alert().id('{{ index .Tags "host" }}').message('${id} on {{ .ID }}').warn(lambda: "v" > 80).crit(lambda: "v" > 90).topic('${topic}')`,
  });
const write = (lines) => api("POST write?db=t&rp=a", lines);
const post = (all, more = {}) =>
  api(
    "POST /api/v2/alerts",
    all.map((labels) => ({ labels: { severity: "critical", ...labels }, ...more })),
  );
const pushOf = (text) =>
  found(`the push about ${text}`, () => pushes.find((one) => one.includes(text)));

const ROUTES = `route: {receiver: chat, group_by: [alertname], group_wait: 0s, group_interval: 1s, routes: [
  {matchers: [team = empty], receiver: empty},
  {matchers: [dc = eu], receiver: pager, group_by: [dc], group_wait: 2s},
  {matchers: [severity = critical], receiver: pager}]}
receivers:
- {name: chat, webhook_configs: [{url: 'RECEIVER'}]}
- {name: pager, rota_configs: [{rota: main, group: true, next: 30m}]}
- {name: empty, rota_configs: [{rota: empty}]}`;

describe.skipIf(missing !== undefined)(`statements ${missing ?? ""}`, () => {
  beforeAll(async () => {
    const receiver = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      async fetch(request) {
        pushes.push(`${request.headers.get("Authorization")} ${await request.text()}`);
        return new Response("ok");
      },
    });
    receiverUrl = String(stack.use(receiver).url);
    const directory = mkdtempSync(join(tmpdir(), "kapacitor-statements-"));
    stack.defer(() => rmSync(directory, { recursive: true }));
    const daemon = await startLone({
      directory,
      http: 'auth-enabled = true\npublic-url = "http://kapacitor.test/"',
      sections: `[auth]\nenabled = true\nbcrypt-cost = 4
[[prometheus]]
enabled = true
url = "${receiverUrl}"
[ntfy]\nenabled = true\nurl = "${receiverUrl}"\ntoken = "wrong"\ntopic = "all"`,
    });
    ({ url } = stack.adopt(daemon, (one) => one.close()));
    browser = stack.adopt(await openBrowser(), (one) => one.close());
    addAdmin(url, "eva", "password");
  });
  afterAll(() => stack.disposeAsync());

  test("the first Slack receiver gets no warning that it notifies nobody", async () => {
    const page = await open("routes");
    await button(page, /receiver/)
      .first()
      .click();
    await page.getByLabel("Name", { exact: true }).fill("chat");
    await page.getByLabel(/URL/).first().fill(receiverUrl);
    await see(page, "would move");
    expect(await textOf(page)).not.toContain("notifies nobody");

    for (const id of ["anna", "ben", "chris"]) await savePerson(id);
    for (const id of ["anna", "ben"]) await saveUser(id, "respond");
    await api("PUT rotas/main", rotaOf("anna", "ben"));
    await api("PUT rotas/empty", rotaOf("chris"));
    const text = ROUTES.replace("RECEIVER", receiverUrl);
    await apply("alertmanager", { file: "alertmanager.yml", text, templates: [] });
  });

  test("a silenced outage is one row, and is not all clear", async () => {
    const alerts = ["Down", "Slow"].flatMap((alertname) =>
      ["a", "b"].map((host) => ({ alertname, host, rack: "r1" })),
    );
    const matchers = [{ name: "tag:rack", value: "r1" }];
    await api("POST alerts/silences", {
      matchers,
      duration: "2h",
      comment: "power",
      author: "anna",
    });
    await post(alerts);
    const page = await open("alerts");
    await page.getByRole("heading", { name: "4 alerts firing, but silenced" }).waitFor();
    await until("the title", async () => (await page.title()).includes("4 alerts firing"));
    expect(await page.locator("li.event").count()).toBe(1);
    await button(page, "Show 4 alerts").click();
    await until("the rows", async () => (await page.locator("li.event").count()) === 5);
  });

  test("a silence is edited, and an invalid pattern is named", async () => {
    const page = await open("silences");
    const active = async () => (await api("GET alerts/silences?status=active")).silences;
    const [{ id, ends }] = await active();
    const save = async () => {
      await button(page, /^Silence.* until/).click();
      await page.getByLabel("Matchers").waitFor({ state: "detached" });
    };
    await button(page, /^Edit/).click();
    await page.getByLabel("Comment").fill("new power supply");
    await save();
    expect(await active()).toMatchObject([{ id, author: "anna", comment: "new power supply" }]);
    expect(Date.parse((await active())[0].ends)).toBe(Date.parse(ends));

    await button(page, /^Edit/).click();
    await page.getByLabel("Matchers").fill("rack=~r(1");
    await see(page, /matcher "tag:rack".*r\(1/);
    await page.getByLabel("Matchers").fill("rack=~r.");
    await save();
    expect(await active()).toMatchObject([{ author: "anna", matchers: [{ value: "r." }] }]);
    await see(
      await open(`history?q=${encodeURIComponent("rack=~r(1")}`),
      /matcher "tag:rack".*r\(1/,
    );
  });

  test("History filters by the labels of silences, and an old row opens its own incident", async () => {
    for (const id of ["disk", "load"]) await saveRule(id);
    const at = (minutes) => `${Date.now() - minutes * 60_000}000000`;
    for (const [value, minutes] of [
      [85, 50],
      [1, 40],
      [86, 0],
    ])
      await write(`disk,host=db1 v=${value} ${at(minutes)}`);
    await write("load,host=db2 v=85");
    const page = await open("history?q=alertname%3Ddisk+severity%3Dwarning");
    await page.getByRole("heading", { name: "2 alerts in 7 days" }).waitFor();
    const rows = page.locator(".history-events").getByRole("link");
    await rows.first().waitFor();
    expect(await rows.allInnerTexts()).toEqual(["disk on db1", "disk on db1"]);
    await rows.last().click();

    await page.getByLabel("Note").fill("log rotation");
    await page.context().setOffline(true);
    await button(page, /^Add$/).click();
    await see(page, "Could not add the note");
    await page.context().setOffline(false);
    expect(await page.getByLabel("Note").inputValue()).toBe("log rotation");
    await button(page, /^Add$/).click();
    await see(page, "log rotation");
    expect((await api("GET alerts/incident?topic=disk&id=db1")).markdown).not.toContain(
      "log rotation",
    );
  });

  test("a resolved warning is explained by its route, and not by its timing", async () => {
    await pushOf("load on db2");
    await write("load,host=db2 v=1");
    const page = await open("event?topic=load&id=db2");
    await see(page, /resolved/i);
    const { explanation } = await api("GET alerts/topics/load/events/db2/trace");
    expect(explanation).toContain('its route needs severity="critical"');
    expect(await textOf(page)).not.toContain("before it was sent");
  });

  test("a backtest does not use the recording of another rule", async () => {
    await api("POST recordings/stream", {
      id: "of-disk",
      task: "disk",
      stop: new Date(Date.now() + 1000),
    });
    await write("disk,host=db1 v=86");
    await write(`disk,host=db1 v=86 ${Date.now() + 2000}000000`);
    await until(
      "the recording",
      async () => (await api("GET recordings/of-disk")).status === "finished",
    );
    const dataOf = async (id) => {
      const page = await open(`editor?id=${id}`);
      await page.locator("option", { hasText: "of-disk" }).waitFor({ state: "attached" });
      return page.getByLabel("Backtest data").inputValue();
    };
    expect([await dataOf("disk"), await dataOf("load")]).toEqual(["r of-disk", "24"]);
    const page = await open("editor?id=disk");
    await see(page, "would have fired");
    await page.route("**/backtests", (route) =>
      route.fulfill({ status: 500, json: { error: "broken" } }),
    );
    await page.locator(".cm-content").first().pressSequentially(" ");
    await see(page, "Backtest failed");
    expect(await textOf(page)).not.toContain("would have fired");
    await page.unroute("**/backtests");
  });

  test("a second PromQL rule gets no warning, and is found by its name and severity", async () => {
    for (const [name, severity] of [
      ["Host Down", "critical"],
      ["DiskFull", "warning"],
    ]) {
      const page = await open("editor");
      const text = `groups: [{name: custom, rules: [{alert: ${name}, expr: up == 0, labels: {severity: ${severity}}}]}]`;
      await page.locator(".cm-content").last().click();
      await page.keyboard.insertText(text);
      await see(page, "This is a Prometheus rule file.");
      await button(page, /^Save$/).click();
      await button(page, /^Create/).click();
      await page.waitForURL(/#task/);
      expect(await page.locator("body").innerText()).not.toContain("removed from");
    }
    const page = await open("tasks");
    for (const [search, name] of [
      ["host down", "Host Down"],
      ["warning full", "DiskFull"],
      ["critical load", "load"],
      ["loa", "load"],
    ]) {
      await page.getByPlaceholder("Search rules").fill(search);
      await until(
        `the rule ${name}`,
        async () => String(await page.locator(".tasks a.plain").allInnerTexts()) === name,
      );
    }
  });

  test("a rule's page says when the rule is deleted elsewhere, and can delete it", async () => {
    const page = await open("task?id=load");
    await button(page, "Delete load").waitFor();
    await api("DELETE tasks/load");
    await see(page, "This rule has been deleted.");
    await open("task?id=disk");
    await button(page, "Delete disk").click();
    await button(page, "Yes, delete").click();
    await page.waitForURL(/#tasks/);
    expect((await api("GET tasks?search=disk")).tasks.map(({ id }) => id)).not.toContain("disk");
  });

  test("three reassigned alerts name the new person, who can acknowledge them", async () => {
    await post(["a", "b", "c"].map((host) => ({ alertname: "Lag", host })));
    await pushOf("Lag");
    const { events } = await api("GET alerts/events?matcher=alertname%3DLag");
    const hash = `incident?topic=prometheus&id=${encodeURIComponent(events[0].id)}`;
    const anna = await open(hash, "anna");
    await button(anna, "Acknowledge all 3").click();
    await see(anna, "Now assigned to Anna");
    await button(anna, "Reassign…").click();
    await button(anna, /^Ben/).click();
    await see(anna, "Reassigned to Ben.");
    const ben = await open(hash, "ben");
    await button(ben, "Acknowledge all 3").click();
    await see(ben, "Now assigned to Ben");
  });

  test("an outage's link has one Silence menu that fits a phone, and says that it was snoozed", async () => {
    await post(["Ping", "Http"].map((alertname) => ({ alertname, dc: "eu", host: "web1" })));
    const [link] = /\/ack\/[\w.-]+/.exec(await pushOf("Ping"));
    const viewport = { width: 360, height: 640 };
    const { page } = await openPage(browser, url, { viewport });
    await page.goto(url + link);
    expect(await button(page, /silence|rule/i).allInnerTexts()).toEqual(["Silence…"]);
    await button(page, "Silence…").click();
    const choices = await button(page, /^Silence \w/).all();
    expect(choices).toHaveLength(4);
    for (const choice of choices) {
      await choice.scrollIntoViewIfNeeded();
      const { x, y, width, height } = await choice.boundingBox();
      expect([
        x >= 0,
        y >= 0,
        x + width <= viewport.width,
        y + height <= viewport.height,
      ]).not.toContain(false);
    }
    await button(page, "Note…").click();
    await page.getByLabel("Note for the timeline").fill("the switch is dead");
    await button(page, "Add note").click();
    await see(page, "Your note was added");
    expect(await textOf(page)).not.toContain("the switch is dead");
    await button(page, /^Snooze/).click();
    await page.locator("#snooze button").first().click();
    await see(page, "Snoozed all 2");
    expect(await textOf(page)).not.toContain("You acknowledged");
    await page.close();
  });

  test("the token of an enabled service is corrected", async () => {
    const page = await open("config?q=ntfy");
    await page.locator("summary", { hasText: "ntfy" }).click();
    await button(page, "Edit ntfy").click();
    await page.getByLabel("Token").fill("right");
    await button(page, "Save and test").click();
    await see(page, "Saved on all members.");
    await pushOf("Bearer right");

    const later = "the change reaches db2:9092 later, when contact is restored";
    await page.route(/everywhere/, (route) =>
      route.fulfill({ json: { failed: [] }, headers: { [WARNING_HEADER]: later } }),
    );
    await page.getByLabel("Token").fill("right");
    await button(page, "Save and test").click();
    await see(page, `Saved, but ${later}.`);
    expect(await textOf(page)).not.toContain("Saved on all members");
    await page.unroute(/everywhere/);
  });

  test("a person is not created without an address, or if their user exists", async () => {
    await saveUser("dana", "read");
    const ids = async () => (await api("GET people")).people.map(({ id }) => id);
    const page = await open("person");
    await page.getByLabel("Name", { exact: true }).fill("Dana");
    await page.getByLabel("Contact method kind").selectOption("ntfy");
    await button(page, /^Save$/).click();
    await see(page, "ntfy topic is missing");
    await page.getByLabel("ntfy topic").fill("dana");
    await page.getByLabel("Initial password").fill("a long password");
    await button(page, /^Save$/).click();
    await see(page, /already exists/);
    expect(await ids()).not.toContain("dana");
    await page.getByLabel("ID", { exact: true }).fill("dana2");
    await button(page, /^Save$/).click();
    await page.waitForURL(/id=dana2/);
    expect(await api("GET users/dana2")).toMatchObject({ permissions: ["respond"] });
  });

  test("an alert that met an empty rota is in the report, and a shift's report names its rota", async () => {
    await api("POST oncall/swaps", { rota: "empty", nobody: true, duration: "1h" });
    await post([{ alertname: "Unheard", team: "empty" }]);
    await until("the report", async () =>
      (await api("GET oncall/report?rota=empty")).text.includes("nobody was on call for empty"),
    );
    const page = await open("morning?past=week&rota=empty");
    await see(page, "1 alert paged nobody");
    expect(await page.locator(".night li").allInnerTexts()).toEqual([
      expect.stringMatching(/Unheard.*Nobody was reached/s),
    ]);
    await see(await open("morning?past=shift&rota=main"), /^Rota main, from .+ to .+\.$/);
  });

  test("the instructions for check-ins stay available", async () => {
    await api("POST check-ins/backup?every=1d");
    const page = await open("check-ins");
    await page.getByText("Add a job").click();
    await see(page, /curl .*check-ins\/backup/);
  });

  test("removing a person or a user first shows the gaps and the tokens that stop", async () => {
    const day = (offset) => new Date(Date.now() + offset * 86_400_000).toISOString().slice(0, 10);
    await savePerson("ben", { away: [`${day(-1)}/${day(1)}`] });
    await api("PATCH users/anna", { type: "admin" });
    await api("POST tokens", { name: "deploy", permissions: ["read"] }, "anna");
    const page = await open("person?id=anna");
    await button(page, "Delete Anna").click();
    await see(page, /^main, .*: nobody is on call instead of Anna/);
    await see(page, /^main, .*: Ben is on call instead of Anna/);
    await see(page, "1 API token (deploy)");
    await open("users");
    await button(page, "Remove anna").click();
    await see(page, /1 API token \(deploy\)\. The person anna keeps their shifts in main/);
  });

  test("another team's responder is offered only the swaps that the server accepts", async () => {
    await apply("person", { id: "wes", zone: "UTC" }, { team: "web" });
    await apply("rota", { id: "web", ...rotaOf("wes") }, { team: "web" });
    await saveUser("guest", "respond", "team:db");
    await saveUser("chris", "respond", "team:db");
    const guest = await open("oncall", "guest");
    await button(guest, "Take over main").waitFor();
    expect(await button(guest, "Take over web").count()).toBe(0);
    const chris = await open("oncall", "chris");
    await button(chris, "Take over web").click();
    expect(await chris.locator("form.give").getByRole("button").allInnerTexts()).toEqual([
      "Assign to me",
      "Cancel",
    ]);
    await button(chris, "Assign to me").click();
    await see(chris, "You are on call for");
  });
});

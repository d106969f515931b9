/** The link in a page to a rota covers its incident, and nothing else. */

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
import { type LoneDaemon, startLone } from "#scripts/lab/lone-daemon.ts";
import { found } from "#test/support/until.ts";

const missing = browserMissing();
const PHONE = { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true };

const ROUTES = `route:
  receiver: grouped
  group_by: [alertname]
  group_wait: 1s
  group_interval: 1s
  routes:
    - {matchers: [dc=lab], receiver: nobody}
    - {matchers: [alertname=load], receiver: single}
receivers:
  - {name: nobody}
  - {name: grouped, rota_configs: [{rota: ops, next: 15m, group: true}]}
  - {name: single, rota_configs: [{rota: ops, next: 15m, group: false}]}`;

const scriptOf = (rule, message) => `dbrp "d"."r"
stream|from().measurement('${rule}').groupBy(*)|alert().message('{{ index .Tags "host" }}${message}')
  .crit(lambda: "v" > 90.0).stateChangesOnly()`;

describe.skipIf(missing !== undefined)(`the page of an incident ${missing ?? ""}`, () => {
  const directory = mkdtempSync(join(tmpdir(), "kapacitor-incident-link-"));
  const pushes = [];
  const ntfy = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    async fetch(request) {
      pushes.push(await request.json());
      return Response.json({});
    },
  });
  let daemon: LoneDaemon;
  let browser: Browser;

  const api = async (path, body) => {
    const init = body && { method: "POST", body: JSON.stringify(body) };
    const response = await fetch(`${daemon.url}/kapacitor/v1${path}`, init);
    const text = await response.text();
    expect(response.ok, text).toBe(true);
    return JSON.parse(text);
  };
  const write = (rule, hosts, value = 95, dc = "fra") => {
    const body = hosts.map((host) => `${rule},dc=${dc},host=${host} v=${value}`).join("\n");
    return fetch(`${daemon.url}/write?db=d&rp=r`, { method: "POST", body });
  };
  const pushed = (topic, title) =>
    found(title, () => pushes.find((one) => one.topic === topic && one.title.startsWith(title)));
  const open = async (url) => {
    const { page } = await openPage(browser, daemon.url, PHONE);
    await page.goto(daemon.url + new URL(url).pathname);
    return page;
  };
  const tap = (page, name) => page.getByRole("button", { name, exact: true }).tap();
  const shows = async (page, text) => {
    await page.getByText(text).first().waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(360);
  };

  beforeAll(async () => {
    const http = '  public-url = "https://kapacitor.example"';
    const sections = `[alert]\nroute-topics = ["task.*"]\ntask-topics = true\n[ntfy]\nenabled = true\nurl = "${ntfy.url}"`;
    [daemon, browser] = await Promise.all([
      startLone({ directory, http, sections }),
      openBrowser(),
    ]);
    const start = new Date(Date.now() - 86_400_000).toISOString().slice(0, 10);
    const people = ["anna", "ben", "chris"];
    const parts = [
      ...["Anna", "Ben", "Chris"].map((name, i) => [
        "person",
        {
          id: people[i],
          name,
          zone: "UTC",
          ways: [{ kind: "ntfy", options: { topic: people[i] } }],
        },
      ]),
      ["rota", { id: "ops", zone: "UTC", people, turn: "every 9 days, 00:00", start }],
      ["alertmanager", { text: ROUTES }],
      ["task", { id: "disk", script: scriptOf("disk", ": /data is 98% full") }],
      ["task", { id: "load", script: scriptOf("load", " is overloaded") }],
    ];
    const definitions = parts.map(([kind, body]) => ({ kind, path: kind, body }));
    await api("/definitions/apply", { definitions });
  });
  afterAll(async () => {
    await Promise.all([browser?.close(), daemon?.close(), ntfy.stop(true)]);
    rmSync(directory, { recursive: true, force: true });
  });

  test("a group is silenced, acknowledged and reassigned, and stays readable afterwards", async () => {
    const hosts = Array.from({ length: 75 }, (_, i) => `db${i + 1}`);
    await write("disk", ["lab1"], 95, "lab");
    await write("disk", hosts);
    const { actions, click } = await pushed("anna", "Critical: disk on 75 hosts");
    expect(click).toMatch(/^https:\/\/kapacitor\.example\/ack\/\w{40,54}$/);
    expect(new Set(actions.map(({ url }) => url))).toEqual(new Set([click]));
    const page = await open(click);
    await shows(page, "Ben will be notified in 15 min.");
    expect(await page.content()).not.toContain("lab1");

    await tap(page, "Silence for 2 h");
    await shows(page, /Silenced until .* Undo/);
    const { silences } = await api("/alerts/silences");
    expect(
      silences.map(({ matchers }) => matchers.map(({ name, value }) => [name, value])),
    ).toEqual([
      [
        ["tag:alertname", "disk"],
        ["tag:dc", "fra"],
      ],
    ]);
    await page.getByRole("button", { name: /Undo/ }).tap();
    await shows(page, /Silence until resolved/);

    await tap(page, "Acknowledge all 75");
    await shows(page, "Ben and Chris will not be notified");
    const alerts = [{ topic: "task.disk", event: "disk:dc=fra,host=db1" }];
    await api("/alerts/acks", { alerts, user: "chris", comment: "the password is swordfish" });
    await page.reload();
    await shows(page, "You acknowledged 74 of 75");
    expect(await page.content()).not.toContain("swordfish");
    await tap(page, "Reassign…");
    await tap(page, "Ben");
    await shows(page, "Reassigned to Ben.");
    await shows(await open((await pushed("ben", "Critical: disk")).click), "Acknowledge all 74");

    await write("disk", hosts, 10);
    const resolved = await open((await pushed("anna", "Resolved: disk")).click);
    await shows(await open(click), "No action is needed.");
    await shows(resolved, "No action is needed.");
    expect(await resolved.locator("main").innerText()).toMatch(
      /disk on 75 hosts.*Anna was notified.*Anna acknowledged.*Resolved/s,
    );
    expect(await resolved.content()).not.toContain("swordfish");
    expect(await resolved.getByRole("button").count()).toBe(0);
  });

  test("the link of one alert says that the others still escalate, and acknowledges them", async () => {
    await write("load", ["web1"]);
    const { click } = await pushed("anna", "Critical: load on web1");
    await write("load", ["web2", "web3"]);
    await write("load", ["lab1"], 95, "lab");
    const page = await open(click);
    await shows(page, "2 other alerts in this incident");
    await tap(page, "Silence…");
    await shows(page, "Silence all 3, for 2 h");
    await tap(page, "Acknowledge only this alert");
    await shows(page, "You acknowledged 1 of 3 alerts. Ben will still be notified in 15 min.");
    await write("load", ["web1"], 10);
    await page.reload();
    await shows(page, "other alerts of its incident are firing");
    await tap(page, "Acknowledge all 2");
    await shows(page, "You acknowledged all 2");
    const { acks } = await api("/alerts/acks");
    const hosts = acks
      .filter(({ topic }) => topic === "task.load")
      .map(({ event }) => event.slice(-4));
    expect(hosts.sort()).toEqual(["web2", "web3"]);
  });
});

/** What reaches people through real ntfy and Mailpit, and the pages that those messages link to. */

import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  accessibilityViolations,
  browserMissing,
  openBrowser,
  openPage,
} from "#scripts/lab/browser.ts";
import { freePort, runWhileServing } from "#scripts/lab/lab.ts";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { missingProgram, startServer } from "#scripts/lab/real-server.ts";
import { until } from "#test/support/until.ts";
import { screenshots } from "./screenshots.ts";

const PUBLIC_URL = "http://kapacitor.test";

const routes = (smtp) => `route:
  receiver: ops
  group_by: [alertname, dc]
  group_wait: 2s
  group_interval: 2s
  routes: [{matchers: [team=db]}]
receivers:
  - name: ops
    rota_configs: [{rota: ops, group: true, next: 15m}]
    email_configs: [{to: team@example.com, from: k@example.com, smarthost: "${smtp}", require_tls: false, send_resolved: true}]
`;

const alerts = (alertname, count, labels = {}, more = {}) =>
  Array.from({ length: count }, (_, i) => {
    const host = `db${String(i + 1).padStart(2, "0")}`;
    const annotations = {
      summary: `${host} does not answer`,
      description: "The probe has failed for two minutes. Check the switch <sw1> first.",
      runbook_url: "https://wiki.test/probe",
    };
    return {
      labels: { alertname, severity: "critical", job: "blackbox", host, ...labels },
      annotations,
      ...more,
    };
  });

test.skipIf(Boolean(missingProgram("ntfy") ?? missingProgram("mailpit") ?? browserMissing()))(
  "an alert, a group, a storm, an acknowledgement, a swap and a recovery reach ntfy and Mailpit",
  async () => {
    await using stack = new AsyncDisposableStack();
    const closing = (one) => stack.adopt(one, () => one.close());
    const directory = mkdtempSync(join(tmpdir(), "messages-"));
    stack.defer(() => rmSync(directory, { recursive: true }));
    const address = async () => `127.0.0.1:${await freePort("127.0.0.1")}`;
    const [ntfy, mailpit, smtp] = [await address(), await address(), await address()];
    const get = async (url) => (await fetch(`http://${url}`)).text();
    const isUp = (url) => () =>
      get(url).then(
        () => true,
        () => false,
      );
    closing(
      await startServer(
        "ntfy",
        () => ["serve", "--listen-http", ntfy, "--visitor-request-limit-burst", "100000"],
        isUp(`${ntfy}/v1/health`),
      ),
    );
    const mailFlags = [
      "--listen",
      mailpit,
      "--smtp",
      smtp,
      "--disable-version-check",
      "--smtp-disable-rdns",
    ];
    closing(
      await startServer(
        "mailpit",
        (own) => [...mailFlags, "--database", join(own, "db")],
        isUp(`${mailpit}/readyz`),
      ),
    );
    const sections = `[alert]
subject-style = "summary"
[ntfy]
enabled = true
url = "http://${ntfy}"
[smtp]
enabled = true
host = "127.0.0.1"
port = ${smtp.split(":")[1]}
from = "k@example.com"`;
    const daemon = closing(
      await startLone({ directory, sections, http: `public-url = "${PUBLIC_URL}"` }),
    );
    const { page, faults } = await openPage(closing(await openBrowser()), daemon.url, {
      permissions: ["clipboard-read", "clipboard-write"],
    });
    const run = (...args) => runWhileServing("kapacitor", "-url", daemon.url, ...args);
    const api = async (method, path, body = undefined) => {
      const url = daemon.url + (path.startsWith("/api") ? "" : "/kapacitor/v1") + path;
      const response = await fetch(url, {
        method,
        headers: { "Content-Type": "application/json" },
        body: JSON.stringify(body),
      });
      const text = await response.text();
      expect(response.ok, text).toBe(true);
      return text && JSON.parse(text);
    };
    const newest = async (what, list, isWanted) => {
      await until(
        what,
        async () =>
          (await list()).some(isWanted) || (await list()).map((one) => one.title ?? one.Subject),
      );
      return (await list()).findLast(isWanted);
    };
    const push = (who, title) =>
      newest(
        `${who} has the push ${title}`,
        async () =>
          (await get(`${ntfy}/${who}/json?poll=1`))
            .split("\n")
            .filter(Boolean)
            .map((line) => JSON.parse(line)),
        (one) => one.title === title,
      );
    const mail = async (who, subject) => {
      const { ID } = await newest(
        `${who} has the email ${subject}`,
        async () => JSON.parse(await get(`${mailpit}/api/v1/search?query=to:${who}`)).messages,
        ({ Subject }) => Subject === subject,
      );
      return JSON.parse(await get(`${mailpit}/api/v1/message/${ID}`));
    };
    const visit = (url) => page.goto(url.replace(PUBLIC_URL, daemon.url));
    const press = (name) => page.getByRole("button", { name, exact: true }).click();
    const see = async (text, name = "") => {
      await page.getByText(text).first().waitFor();
      if (name !== "") await screenshots(page, name);
    };
    await page.setViewportSize({ width: 1440, height: 900 });
    for (const name of ["Anna", "Ben", "Chris"]) {
      const id = name.toLowerCase();
      const ways = [
        { kind: "ntfy", options: { topic: id } },
        { kind: "smtp", options: { to: [`${id}@example.com`] } },
      ];
      // Messages about shifts use only the first contact method.
      if (id === "anna") ways.reverse();
      await api("PUT", `/people/${id}`, { name, zone: "Europe/Berlin", ways });
    }
    const turn = `daily ${new Date(Date.now() + 12 * 3_600_000).toISOString().slice(11, 16)}`;
    await api("PUT", "/rotas/ops", { zone: "UTC", people: ["anna", "ben"], turn });
    writeFileSync(join(directory, "alertmanager.yml"), routes(smtp));
    await run("apply", join(directory, "alertmanager.yml"));

    await api("POST", "/api/v2/alerts", alerts("HostDown", 1));
    const single = await push("anna", "Critical: HostDown on db01");
    expect(single.message).toMatch(
      /^db01 does not answer\nFiring since \d\d:\d\d Berlin time.*\n\nThe probe/,
    );
    expect(single.actions.map(({ label }) => label)).toEqual(["Acknowledge", "Silence", "Runbook"]);

    // The other groups differ only by a missing label, or only by their route.
    const title = "ProbeFailed on 75 hosts in fra";
    const probes = alerts("ProbeFailed", 75, { dc: "fra" }).map((one, i) => ({
      ...one,
      startsAt: new Date(Date.now() - 300_000 + i * 700),
    }));
    await api("POST", "/api/v2/alerts", [
      ...probes,
      ...alerts("ProbeFailed", 2),
      ...alerts("ProbeFailed", 3, { dc: "fra", team: "db" }),
    ]);
    const group = await push("anna", `Critical: ${title}`);
    const unlabelled = await push("anna", "Critical: ProbeFailed on 2 hosts");
    await push("anna", "Critical: ProbeFailed on 3 hosts in fra");
    for (const who of ["team", "anna"]) {
      const { HTML } = await mail(who, `Critical: ${title}`);
      expect(HTML.match(/Acknowledge|job=blackbox|&lt;sw1/g)).toEqual([
        "Acknowledge",
        "&lt;sw1",
        "job=blackbox",
      ]);
      await page.setContent(HTML);
    }
    await see(title, "email");
    await visit(single.actions[0].url);
    await see("Check the switch <sw1>", "ack");
    await see("This link belongs to Anna");
    await see("Open in the web UI");
    await visit(unlabelled.actions[0].url);
    await see("Acknowledge all 2");
    await visit(group.click);
    const link = await page.getByRole("link", { name: "Open in the web UI" }).getAttribute("href");
    const incident = new URL(link, group.click).href;
    await visit(incident);
    await see(/Anna.* (was|were) notified/, "firing");
    await see(/Ben will be notified via .* in 1\d min/, "firing");
    await visit(group.actions[0].url);
    await see("Check the switch <sw1>", "group");
    await see(/Critical, firing for \d+ min/);
    await see(/Ben will be notified in 1\d min/);
    await press("Acknowledge all 75");
    await see("You acknowledged all 75");

    await api(
      "POST",
      "/api/v2/alerts",
      Array.from({ length: 7 }, (_, i) => alerts(`Rule${i}`, 2)).flat(),
    );
    await push("anna", "Critical: Rule6 on 2 hosts");
    await visit(PUBLIC_URL);
    await see("Acknowledged by Anna", "alerts");
    const rows = page.locator("li.event");
    expect(await rows.last().innerText()).toContain("Show 75 alerts");
    const { y, height } = await rows.nth(9).boundingBox();
    expect(y + height).toBeLessThan(900);

    await mail("anna", "Critical: Rule0 on 2 hosts");
    await run("alert", "ack", "prometheus", "*Rule0*", "-user", "ben");
    await mail("anna", "Acknowledged: Rule0 on 2 hosts");

    await api("POST", "/oncall/swaps", { rota: "ops", who: "chris", user: "anna" });
    await visit((await push("chris", "Request to take over: ops")).actions[0].url);
    await see(`${title} acknowledged by Anna`, "swap");
    await press("Accept");
    await mail("anna", "Shift swap: ops");
    await push("chris", "Critical: HostDown on db01");
    await run("alert", "ack", "prometheus", "*HostDown*", "-user", "ben");
    await push("chris", "Acknowledged: HostDown on db01");
    await mail("team", "Critical: HostDown on db01");

    await api(
      "POST",
      "/api/v2/alerts",
      probes.map((one) => ({ ...one, endsAt: new Date() })),
    );
    const recovery = await push("chris", `Resolved: ${title}`);
    for (const text of [recovery.message, (await mail("team", `Resolved: ${title}`)).Text])
      expect(text).toMatch(/Lasted \d+ min\. Acknowledged by Anna, then Chris\./);

    const query = new URL(incident.replace("#", "")).searchParams;
    await run(
      "alert",
      "incident",
      "prometheus",
      query.get("id"),
      "-at",
      new Date(Number(query.get("at"))).toISOString(),
      "-note",
      "Replaced the uplink",
      "-user",
      "chris",
    );
    await visit(incident);
    await see("Chris took over from Anna", "resolved");
    expect(await accessibilityViolations(page)).toEqual([]);
    await press("Copy as Markdown");
    await see("Copied");
    expect(await page.evaluate("navigator.clipboard.readText()")).toMatch(
      /Anna was paged via ntfy.*Anna acknowledged.*Chris took over.*Resolved: .*Chris: Replaced the uplink/s,
    );
    const reported = (await api("GET", "/oncall/report")).incidents.find(
      ({ comment }) => comment === "Replaced the uplink",
    );
    expect(reported.had).toMatch(/^acknowledged by Anna after .*, handed over to Chris$/);
    const { had } = (await api("GET", "/oncall/report")).alerts.find(({ id }) =>
      id.includes("db05"),
    );
    await page.getByRole("link", { name: "db05 does not answer" }).click();
    await page.getByRole("region", { name: "Assignee" }).getByText(had).waitFor();
    expect((await api("GET", "/alerts/history?text=uplink")).events).toHaveLength(1);

    await visit(unlabelled.actions[1].url);
    await see("Silence for 2 h");
    const inWebUi = await page
      .getByRole("link", { name: "Open in the web UI" })
      .getAttribute("href");
    await visit(`${new URL(inWebUi, PUBLIC_URL)}&silence=1`);
    await see("Matches the 2 alerts of this incident", "silence");
    await api("POST", "/api/v2/alerts", alerts("Storm", 1000));
    expect((await push("chris", "Critical: Storm on 1,000 hosts")).actions).toHaveLength(3);
    expect((await mail("team", "Critical: Storm on 1,000 hosts")).Size).toBeLessThan(20_000);

    // ntfy limits both the message and its JSON.
    await api("POST", "/alerts/topics/prometheus/handlers", {
      id: "raw",
      kind: "ntfy",
      match: `"alertname" == 'Long'`,
      options: { topic: "raw", title: '{{ index .Tags "dc" }}' },
    });
    for (const [dc, letter] of Object.entries({ plain: "x", escaped: "<" })) {
      const annotations = { summary: letter.repeat(5000), description: letter.repeat(6000) };
      await api("POST", "/api/v2/alerts", alerts("Long", 1, { dc }, { annotations }));
      for (const sent of [
        await push("raw", dc),
        await push("chris", `Critical: Long on db01 in ${dc}`),
      ])
        expect(sent.message).toContain(letter.repeat(400));
    }
    expect(faults).toEqual([]);
  },
);

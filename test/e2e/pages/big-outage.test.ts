/**
 * A switch fails, and 80 alerts of six rules fire. Anna responds on a phone, with only the permission
 * `respond`. The tests run in order. `SCREENSHOTS=DIRECTORY` saves what she sees.
 */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  accessibilityViolations,
  browserMissing,
  openBrowser,
  openPage,
} from "#scripts/lab/browser.ts";
import { addAdmin } from "#scripts/lab/lab.ts";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { DISTANT_HANDOFF } from "#test/support/distant-handoff.ts";
import { found, until } from "#test/support/until.ts";

const [PHONE, DESKTOP] = [
  { width: 390, height: 844 },
  { width: 1440, height: 900 },
];
const PUBLIC_URL = "http://127.0.0.1:9092";
const routes = (
  label,
) => `route: {receiver: chat, group_by: [alertname], group_wait: 0s, group_interval: 1s,
  routes: [{level: critical, matchers: [kapacitor_topic != kapacitor], receiver: pager, group_by: [${label}]}]}
receivers:
- {name: chat, service_configs: [{kind: ntfy, options: {topic: chat}}]}
- {name: pager, rota_configs: [{rota: main, next: 15m, group: true}]}`;

const OUTAGE = [
  ["SwitchDown", 1, "sw", "does not answer", 130],
  ["HostDown", 30, "web", "is unreachable", 120],
  ["ProbeFailed", 24, "web", "fails its HTTP probe", 110],
  ["HighErrorRate", 13, "app", "returns more than 5% errors", 90],
  ["DbConnections", 5, "db", "refuses connections", 70],
  ["NtpUnsynced", 7, "app", "has lost its time source", 60, "warning"],
];

const stack = new AsyncDisposableStack();
const pushes = [];
let [browser, url, page, faults] = [];

async function api(method, path, body?, user = "eva") {
  const headers = user ? { Authorization: `Basic ${btoa(`${user}:password`)}` } : {};
  const response = await fetch(new URL(path, `${url}/kapacitor/v1/`), {
    method,
    headers,
    body: JSON.stringify(body),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${response.status} ${text}`);
  return text && JSON.parse(text);
}

const alertOf = (alertname, host, site, text, ageS = 0, severity = "critical") => ({
  labels: { alertname, host, site, severity },
  annotations: { summary: `${host} ${text}` },
  generatorURL: `http://prometheus.example.com/graph?g0.expr=${alertname}`,
  startsAt: new Date(Date.now() - ageS * 1000),
  endsAt: new Date(Date.now() + 3_600_000),
});
const post = (...alerts) => api("POST", "/api/v2/alerts", alerts);
const saveRoutes = (label) => {
  const body = { file: "alertmanager.yml", text: routes(label), templates: [] };
  return api("POST", "definitions/apply", {
    definitions: [{ kind: "alertmanager", path: body.file, body }],
  });
};
const firing = async () =>
  (await api("GET", "alerts/events?min-level=INFO&pattern=prometheus")).events;
const namesOf = (events) => events.map(({ tags }) => `${tags.alertname} ${tags.host}`).sort();
const activeSilences = async () => (await api("GET", "alerts/silences?status=active")).silences;
const pushTo = (topic, text) =>
  found(`${text} at ${topic}`, () =>
    pushes.findLast((one) => one.topic === topic && JSON.stringify(one).includes(text)),
  );

const press = (name, within = page) =>
  within.getByRole("button", { name, exact: true }).first().click();
const shows = (text) => page.getByText(text).first().waitFor();
const outage = () => page.getByRole("region", { name: "Outage at site=fra" });

async function look(name) {
  const directory = process.env["SCREENSHOTS"];
  for (const [size, viewport] of directory
    ? Object.entries({ desktop: DESKTOP, phone: PHONE })
    : []) {
    await page.setViewportSize(viewport);
    await page.screenshot({
      path: join(directory, `outage-${name}-${size}.png`),
      caret: "initial",
    });
  }
  expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(
    PHONE.width,
  );
  expect(await accessibilityViolations(page)).toEqual([]);
  expect(faults.splice(0)).toEqual([]);
}

describe.skipIf(browserMissing() !== undefined)("a big outage", () => {
  const UNRELATED = ["HostDown old1", "HostDown web99", "OrdersFull db9"];

  beforeAll(async () => {
    const receiver = stack.use(
      Bun.serve({
        port: 0,
        hostname: "127.0.0.1",
        async fetch(request) {
          pushes.push(await request.json());
          return Response.json({});
        },
      }),
    );
    const directory = stack.adopt(mkdtempSync(join(tmpdir(), "kapacitor-outage-")), (path) =>
      rmSync(path, { recursive: true }),
    );
    const daemon = await startLone({
      directory,
      http: `auth-enabled = true\npublic-url = "${PUBLIC_URL}"`,
      sections: `[auth]\nenabled = true\nbcrypt-cost = 4\n[ntfy]\nenabled = true\nurl = "${receiver.url}"`,
    });
    ({ url } = stack.adopt(daemon, (one) => one.close()));
    browser = stack.adopt(await openBrowser(), (one) => one.close());
    addAdmin(url, "eva", "password");
    await api("POST", "users", {
      name: "anna",
      password: "password",
      type: "normal",
      permissions: ["respond"],
    });
    for (const [id, name] of Object.entries({ anna: "Anna Weber", ben: "Ben Novak" }))
      await api("PUT", `people/${id}`, {
        name,
        zone: "UTC",
        ways: [{ kind: "ntfy", options: { topic: id } }],
      });
    await api("PUT", "rotas/main", { zone: "UTC", people: ["anna", "ben"], turn: DISTANT_HANDOFF });
    await saveRoutes("alertname");
    await post(
      alertOf(
        "CertExpiry",
        "lb1",
        "fra",
        "has a certificate that expires in 6 days",
        90_000,
        "warning",
      ),
      alertOf("HostDown", "old1", "fra", "is unreachable", 3 * 3_600),
    );
    await post(
      ...OUTAGE.flatMap(([rule, count, prefix, text, ageS, severity]) =>
        Array.from({ length: count }, (_, i) =>
          alertOf(rule, `${prefix}${i + 1}`, "fra", text, ageS - i, severity),
        ),
      ),
    );
    await pushTo("anna", "DbConnections");
    ({ page, faults } = await openPage(browser, url, { viewport: PHONE, timezoneId: "UTC" }));
    // Health alerts take minutes to fire.
    await page.route("**/alerts/events?*by-state*", async (route) => {
      const { "if-none-match": _, ...headers } = await route.request().allHeaders();
      const list = await (await fetch(route.request().url(), { headers })).json();
      const health = ["WARNING", "CRITICAL", "WARNING", "WARNING"].map((level, i) => ({
        ...list.events[0],
        topic: "kapacitor",
        id: `gap${i}`,
        summary: `Nobody is on call for rota ${i}`,
        level,
        silence: "",
        tags: {},
      }));
      await route.fulfill({
        json: { ...list, events: list.events.length > 0 ? [...list.events, ...health] : [] },
      });
    });
    await page.goto(url);
    await page.getByLabel("Username").fill("anna");
    await page.getByLabel("Password").fill("password");
    await press("Sign in");
  });
  afterAll(async () => {
    await page?.unrouteAll({ behavior: "ignoreErrors" });
    await stack.disposeAsync();
  });

  test("the outage's line and four incidents fit on the phone", async () => {
    await shows(/80 alerts of 6 rules at site=fra\. First: SwitchDown, \d min ago/);
    await shows("4 health alerts, worst level critical");
    await shows("Next: Ben Novak in");
    await look("1-alerts");
    // On a loaded machine, a banner about slow responses comes and goes.
    await until("the fourth incident is above the navigation", async () => {
      const fourth = await page.locator("li.event").nth(3).boundingBox();
      const navigation = await page.locator(".frame nav").boundingBox();
      return fourth.y + fourth.height <= navigation.y || `it ends at ${fourth.y + fourth.height}`;
    });
    await page.getByText("4 health alerts").click();
    await page.getByRole("link", { name: "Nobody is on call for rota 3" }).waitFor();
    await page.unrouteAll({ behavior: "ignoreErrors" });
  });

  test("Acknowledge covers the ticked rules, and no older alert or other site", async () => {
    await post(
      alertOf("OrdersFull", "db9", "fra", "has no space left"),
      alertOf("HostDown", "web99", "ams", "is unreachable"),
    );
    await outage().getByLabel("OrdersFull").uncheck();
    await shows("3 other critical alerts are unacknowledged.");
    await press("Acknowledge 80", outage());
    await shows("All acknowledged");
    expect(namesOf((await firing()).filter(({ acknowledged }) => !acknowledged))).toEqual([
      "CertExpiry lb1",
      ...UNRELATED,
    ]);
    await shows(/\d unacknowledged, 30 acknowledged by Anna Weber/);
    const levels = await page
      .locator("li.event")
      .evaluateAll((rows) => rows.map((row) => row.classList[1]));
    expect(levels).toEqual(levels.toSorted());
    await look("2-acknowledged");
  });

  test("Ask for help pages a colleague with the incident's headline and link", async () => {
    await page
      .locator("li.event")
      .getByRole("link", { name: /ProbeFailed/ })
      .click();
    await press("Ask for help");
    expect(await page.getByRole("button", { name: "Page", exact: true }).isDisabled()).toBe(true);
    await page.getByLabel("Recipient").selectOption({ label: "Ben Novak" });
    await look("3-help");
    await press("Page Ben Novak");
    const { actions } = await pushTo("ben", "Please help with ProbeFailed on 24 hosts in fra");
    await page.goto(`${url}/#oncall`);
    await page.goto(actions.find(({ label }) => label === "Incident").url);
    await page.getByRole("heading", { name: "ProbeFailed on 24 hosts in fra" }).waitFor();
    const [{ id, topic }] = (await firing()).filter(({ rule }) => rule === "ProbeFailed");
    await api(
      "POST",
      "alerts/incident/notes",
      { topic, id, text: "A spare switch is on its way" },
      "anna",
    );
  });

  test("Silence makes one silence, which mutes the next host and nothing unrelated", async () => {
    await page.goto(`${url}/#alerts`);
    await page.reload();
    expect(await outage().getByLabel("OrdersFull").isChecked()).toBe(false);
    await press("Silence", outage());
    await shows("1 older alert is not silenced.");
    await post(alertOf("RaidDegraded", "db9", "fra", "has lost a disk"));
    expect(await outage().getByLabel("RaidDegraded").isChecked()).toBe(false);
    await look("4-silence");
    await page.getByRole("button", { name: /^Silence 80 alerts until/ }).click();
    await outage().waitFor({ state: "detached" });
    await post(alertOf("HostDown", "web31", "fra", "is unreachable"));
    expect(namesOf((await firing()).filter(({ silence }) => !silence))).toEqual([
      "CertExpiry lb1",
      ...UNRELATED,
      "RaidDegraded db9",
    ]);
    expect(await activeSilences()).toMatchObject([
      { "end-with-alerts": true, "has-matched": true },
    ]);
    await page.goto(`${url}/#silences`);
    await shows("Kept active by 81 firing alerts:");
    await look("5-silences");
  });

  test("the On call page lists what is open with its last note, and links to the last shift", async () => {
    await page.goto(`${url}/#oncall`);
    await shows(
      /ProbeFailed on 24 hosts in fra, acknowledged by Anna Weber; silenced by Anna Weber until/,
    );
    await shows("Anna Weber: A spare switch is on its way");
    await look("6-handoff");
    await page.locator(".handoff").getByRole("link", { name: "Report of the last shift" }).click();
    expect(await page.getByLabel("last shift").isChecked()).toBe(true);
  });

  test("the silences of a selection are shown, extended and ended together", async () => {
    await api("DELETE", `alerts/silences/${(await activeSilences())[0].id}`);
    // The rows would stay as they were last shown if the pointer happened to be over them.
    await page.mouse.move(0, 0);
    await page.goto(`${url}/#alerts`);
    for (const rule of ["ProbeFailed", "HighErrorRate"])
      await page.getByLabel(`Select: the group of ${rule}`).check();
    await press("Silence", page.getByRole("region", { name: "Selected alerts" }));
    await page.getByRole("button", { name: /^Silence 37 alerts until/ }).click();
    await page.getByRole("region", { name: "Selected alerts" }).waitFor({ state: "detached" });
    const before = await activeSilences();
    expect(before.length).toBeGreaterThan(1);
    await page.goto(`${url}/#silences`);
    await shows("37 firing alerts");
    await page.getByRole("button", { name: /^Extend/ }).click();
    await page.getByRole("button", { name: /^Silence until/ }).click();
    await page.getByRole("button", { name: /^Silence until/ }).waitFor({ state: "detached" });
    const after = await activeSilences();
    expect(after.map(({ id }) => id)).toEqual(before.map(({ id }) => id));
    expect(after.every(({ ends }, i) => ends > before[i].ends)).toBe(true);
    await look("7-batch");
    await page.getByRole("button", { name: /^Expire/ }).click();
    await page.getByRole("button", { name: /^Yes/ }).click();
    await until("all silences have expired", async () => (await activeSilences()).length === 0);
  });

  test("a group that spans rules first offers to silence only these rules, also behind a link", async () => {
    await saveRoutes("site");
    await post(
      alertOf("PowerLost", "ups1", "ber", "runs on battery", 20),
      alertOf("HostDown", "ber1", "ber", "is unreachable"),
    );
    const { actions } = await pushTo("anna", "ber1");
    const mutesAt = async (host) => {
      await post(
        alertOf("HostDown", host, "ber", "is unreachable"),
        alertOf(`Other${host}`, host, "ber", "fails"),
      );
      return namesOf((await firing()).filter(({ silence, tags }) => silence && tags.host === host));
    };
    await page.goto(actions[0].url.replace(PUBLIC_URL, url));
    await shows(/First: ups1 runs on battery/);
    await press("Silence…");
    await look("8-link");
    await page.getByRole("button", { name: /^Silence only these rules, for/ }).click();
    await page.getByRole("button", { name: /Undo/ }).waitFor();
    expect(await mutesAt("ber2")).toEqual(["HostDown ber2"]);
    await api("DELETE", `alerts/silences/${(await activeSilences())[0].id}`);

    await page.goto(`${url}/#alerts?q=site%3Dber`);
    await shows("4 alerts of 3 rules at site=ber.");
    await press("Silence", page.locator("li.event"));
    expect(await page.getByLabel("only these rules").isChecked()).toBe(true);
    await look("9-group");
    await page.getByRole("button", { name: /^Silence 4 alerts until/ }).click();
    await until("the silence exists", async () => (await activeSilences()).length === 1);
    expect(await mutesAt("ber3")).toEqual(["HostDown ber3"]);
  });
});

/** `kapacitor tour`: its actions, its isolation from real systems, and what it leaves behind. */

import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TourState } from "#cli/tour/site.ts";
import { browserMissing, openBrowser } from "#scripts/lab/browser.ts";
import { BINARY, freePort } from "#scripts/lab/lab.ts";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { type RunningTour, startTour } from "#scripts/lab/tour.ts";
import { found, until } from "#test/support/until.ts";

const root = mkdtempSync(join(tmpdir(), "kapacitor-test-tour-"));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const scratch = () => mkdtempSync(join(root, "case-"));

const act = (tour: RunningTour, action: string, headers = {}) =>
  fetch(`${tour.url}/actions/${action}`, { method: "POST", headers });
const stateOf = async (tour: RunningTour): Promise<TourState> =>
  (await fetch(`${tour.url}/state`)).json();
const get = async (url: string, path: string) => (await fetch(url + path)).json();

const pushTo = (tour: RunningTour, feed: keyof TourState["feeds"], pattern: RegExp) =>
  found(`a push to ${feed} that matches ${pattern}`, async () =>
    (await stateOf(tour)).feeds[feed].pushes
      .map(({ title, message }) => `${title}\n${message}`)
      .find((text) => pattern.test(text)),
  );

/** The names of the rules of all firing alerts. */
async function firing(tour: RunningTour): Promise<string[]> {
  const alerts = await get(tour.serverUrl, "/api/v2/alerts");
  return alerts.map(({ labels }) => labels.alertname).sort();
}

function recorder(hostname = "127.0.0.1") {
  const urls: string[] = [];
  const server = Bun.serve({
    hostname,
    port: 0,
    fetch(request) {
      urls.push(request.url);
      return new Response("<p>Another site</p>", { headers: { "Content-Type": "text/html" } });
    },
  });
  return { urls, url: server.url.origin, [Symbol.asyncDispose]: () => server.stop(true) };
}

const isListening = (url: string) =>
  fetch(url).then(
    () => true,
    () => false,
  );

test("a failed site and a failed job each page once and escalate, and the repair resolves all", async () => {
  await using tour = await startTour();
  await pushTo(tour, "team", /^Warning.*\n.*88% full/);
  expect(await firing(tour)).toEqual(["disk", "memory"]);
  const { acks } = await get(tour.serverUrl, "/kapacitor/v1/alerts/acks");
  expect(acks).toMatchObject([{ topic: "task.memory", user: "anna" }]);

  await act(tour, "site");
  await act(tour, "job");
  expect(await pushTo(tour, "primary", /JobFailed/)).toContain("pg_dump: error");
  const outage = await pushTo(tour, "primary", /fra-router/);
  expect(outage).toContain("shop-fra.example.com");
  expect(outage).toMatch(/fra-\w+ has stopped reporting/);
  expect(outage).not.toContain("kapacitor alert resolve");
  for (const pattern of [/JobFailed/, /fra-router/])
    expect(await pushTo(tour, "backup", pattern)).toContain("Anna did not respond");
  const { primary, backup } = (await stateOf(tour)).feeds;
  expect([primary.owner, primary.pushes.length]).toEqual(["Anna", 2]);
  expect([backup.owner, backup.pushes.length]).toEqual(["Chris", 2]);
  expect((await firing(tour)).filter((rule) => rule === "silent-host")).toHaveLength(20);

  await act(tour, "repair");
  await until("no alert fires", async () => (await firing(tour)).length === 0);
  for (const feed of ["primary", "backup"] as const) {
    await pushTo(tour, feed, /^Resolved: JobFailed/);
    await pushTo(tour, feed, /^Resolved.* fra/);
  }
});

test("two tours leave a real server, its data and a proxy alone, whatever the variables say", async () => {
  const [home, data, temporary] = [scratch(), scratch(), scratch()];
  await using outside = recorder();
  const real = await startLone({ directory: scratch() });
  try {
    const config = join(home, ".kapacitor/kapacitor.conf");
    mkdirSync(join(home, ".kapacitor"));
    writeFileSync(config, "this is not TOML");
    const proxies = ["HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "ALL_PROXY", "all_proxy"];
    const env = {
      ...Object.fromEntries(proxies.map((name) => [name, outside.url])),
      HOME: home,
      TMPDIR: temporary,
      TZ: "Pacific/Kiritimati",
      KAPACITOR_URL: real.url,
      KAPACITOR_DATA_DIR: data,
      KAPACITOR_CONFIG_PATH: config,
      KAPACITOR_HTTP_BIND_ADDRESS: `127.0.0.1:${real.port}`,
      KAPACITOR_NTFY_URL: outside.url,
      KAPACITOR_HEARTBEAT_URL: outside.url,
    };
    {
      await using first = await startTour({ env });
      await using second = await startTour({ env });
      await act(first, "disk");
      await act(second, "job");
      await pushTo(first, "primary", /97% full/);
      await pushTo(second, "primary", /JobFailed/);
      expect(await firing(first)).toEqual(["disk", "disk", "memory"]);
      expect(await firing(second)).toEqual(["JobFailed", "disk", "memory"]);
    }
    expect(outside.urls).toEqual([]);
    expect([data, temporary].flatMap((path) => readdirSync(path))).toEqual([]);
    expect(readdirSync(home, { recursive: true }).sort()).toEqual([
      ".kapacitor",
      ".kapacitor/kapacitor.conf",
    ]);
    expect(real.log()).not.toMatch(/method=(POST|PUT|PATCH|DELETE)/);
    expect((await get(real.url, "/kapacitor/v1/tasks")).tasks).toEqual([]);
  } finally {
    await real.close();
  }
});

test("what a visitor adds in the tour reaches no other service", async () => {
  await using tour = await startTour();
  await using local = recorder();
  await using remote = recorder("127.0.0.2");
  const post = async (path: string, body: object) => {
    const init = { method: "POST", body: JSON.stringify(body) };
    return (await fetch(`${tour.serverUrl}/kapacitor/v1${path}`, init)).text();
  };
  expect(await post("/service-tests/httppost", { url: local.url })).toContain("disabled");
  const webhook = { id: "hook", kind: "post", options: { url: local.url } };
  expect(await post("/alerts/topics/task.disk/handlers", webhook)).toContain('"hook"');
  expect(await post("/config/ntfy/", { set: { url: local.url } })).toContain("not enabled");

  const receiver = {
    name: "all",
    webhook_configs: [{ url: local.url }, { url: remote.url }],
    slack_configs: [{ api_url: local.url }],
    rota_configs: [{ rota: "primary", after: "2s" }],
  };
  const text = JSON.stringify({
    route: { receiver: "all", group_wait: "0s" },
    receivers: [receiver],
  });
  const definitions = [{ kind: "alertmanager", path: "alertmanager.yml", body: { text } }];
  expect(await post("/definitions/apply", { definitions })).toContain('"changes"');
  await act(tour, "disk");
  await pushTo(tour, "primary", /97% full/);

  const script = `dbrp "telegraf"."autogen"\nstream|from().measurement('ping')|httpPost('${remote.url}')`;
  await post("/tasks", { id: "out", script, status: "enabled" });
  await until("the request fails", async () => {
    const { stats } = await get(tour.serverUrl, "/kapacitor/v1/tasks/out");
    return Object.values(stats["node-stats"]).some(({ errors }) => errors > 0);
  });
  expect([...local.urls, ...remote.urls]).toEqual([]);
});

test.skipIf(browserMissing() !== undefined)(
  "another web page can neither trigger an action nor send a push",
  async () => {
    await using tour = await startTour();
    await using site = recorder();
    await using browser = await openBrowser();
    const page = await browser.newPage();
    await page.goto(site.url);
    await page.evaluate(async (url) => {
      const body = JSON.stringify({ topic: "anna", title: "Forged" });
      for (const path of ["actions/disk", "ntfy"])
        for (const referrerPolicy of ["origin", "no-referrer"])
          await fetch(`${url}/${path}`, { method: "POST", mode: "no-cors", referrerPolicy, body });
      await fetch(`${url}/actions/disk`, { mode: "no-cors" });
    }, tour.url);
    const rebound = `rebound.example:${new URL(tour.url).port}`;
    const response = await act(tour, "disk", { Host: rebound, Origin: `http://${rebound}` });
    expect(response.status).toBe(403);
    const { faults, feeds } = await stateOf(tour);
    expect([faults, feeds.primary.pushes]).toEqual([["warning", "memory"], []]);

    await page.goto(tour.url.replace("127.0.0.1", "localhost"));
    await page.getByRole("button", { name: "Fill a disk" }).click();
    await page.locator("#primary").getByRole("button", { name: "Acknowledge" }).click();
    await page.getByText("Acknowledged.").waitFor();
  },
);

test.each(["SIGINT", "SIGTERM", "SIGHUP"] as const)(
  "%s stops the server and removes the directory",
  async (signal) => {
    const TMPDIR = scratch();
    await using tour = await startTour({ env: { TMPDIR } });
    expect(readdirSync(TMPDIR)).toHaveLength(1);
    tour.process.kill(signal);
    expect(await tour.process.exited).toBe(0);
    expect([readdirSync(TMPDIR), await isListening(tour.serverUrl)]).toEqual([[], false]);
  },
);

test("the server does not outlive a tour that is killed", async () => {
  await using tour = await startTour({ env: { TMPDIR: scratch() } });
  tour.process.kill("SIGKILL");
  await until("the server stops", async () => !(await isListening(tour.serverUrl)));
});

test("-port fixes both ports, and a port in use is an error that leaves nothing behind", async () => {
  const port = await freePort("127.0.0.1", [-1, 1]);
  await using tour = await startTour({ args: ["-port", String(port)] });
  expect([tour.url, tour.serverUrl]).toEqual([port, port + 1].map((n) => `http://127.0.0.1:${n}`));

  const TMPDIR = scratch();
  for (const taken of [port, port - 1]) {
    const second = Bun.spawn([BINARY, "tour", "-port", String(taken)], {
      env: { TMPDIR },
      stderr: "pipe",
    });
    expect(await second.stderr.text()).toContain(`127.0.0.1:${port}: the port is in use`);
    expect(await second.exited).not.toBe(0);
  }
  expect(readdirSync(TMPDIR)).toEqual([]);
});

test.each(["0", "65535", "80a"])("-port %s is a usage error", (port) => {
  const { stderr, exitCode } = Bun.spawnSync([BINARY, "tour", "-port", port]);
  expect(String(stderr)).toContain(`-port must be a number from 1 to 65534, got "${port}".`);
  expect(exitCode).toBe(2);
});

test("-output json gives the URLs of the page and of the server", async () => {
  await using tour = Bun.spawn([BINARY, "tour", "-output", "json"]);
  const { value } = await tour.stdout.getReader().read();
  const urls = JSON.parse(new TextDecoder().decode(value));
  expect(await (await fetch(urls.url)).text()).toContain("Fill a disk");
  expect((await fetch(`${urls["server-url"]}/kapacitor/v1/ping`)).status).toBe(204);
});

/**
 * Takes the manual's screenshots of the web UI with Chromium, from the compiled binary and sample
 * alerts.
 */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import type { Page } from "playwright-core";
import { eventOf, RULES_TOPIC } from "#alert/events/event.ts";
import { CRITICAL, OK } from "#alert/level.ts";
import type { Chart } from "#alert/message/chart.ts";
import { describe } from "#alert/message/describe.ts";
import { captionOf, drawChart } from "#handlers/chart/draw.ts";
import { renderEmail } from "#handlers/message/email.ts";
import { CHROMIUM, openBrowser } from "../lab/browser.ts";
import { type LoneDaemon, startLone } from "../lab/lone-daemon.ts";

const FOLDER = "docs/pictures";
const WIDTH = 1120;
/** The scale factor, a compromise between sharp text and small files. */
const SCALE = 1.5;
const QUALITY = 75;

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

export async function takeScreenshots(): Promise<readonly string[]> {
  if (CHROMIUM === null) throw new Error("chromium is not installed");
  const directory = mkdtempSync(join(tmpdir(), "kapacitor-pictures-"));
  const receiver = Bun.serve({ port: 0, hostname: "127.0.0.1", fetch: () => new Response("ok") });
  mkdirSync(join(directory, "replay"), { recursive: true });
  writeFileSync(join(directory, "replay/yesterday.srpl"), yesterday());
  const sections = '[alert]\nroute-topics = ["*"]\ntask-topics = true\n';
  const [daemon, browser] = await Promise.all([startLone({ directory, sections }), openBrowser()]);
  try {
    await alerts(daemon, receiver.url.href);
    const page = await browser.newPage({
      viewport: { width: WIDTH, height: 560 },
      deviceScaleFactor: SCALE,
      colorScheme: "light",
    });
    await page.goto(`${daemon.url}/`);
    await page
      .getByTitle(/Anna Berg paged [1-9]/)
      .first()
      .waitFor();
    await page.getByText("1 member").waitFor();
    const first = await save(page, "alerts");
    await page.setViewportSize({ width: WIDTH, height: 760 });
    await page.goto(`${daemon.url}/#editor?id=cpu`);
    await page.getByText("this rule would have fired").first().waitFor();
    await page.locator(".result [role=status]:empty").waitFor({ state: "attached" });
    const second = await save(page, "editor");
    await page.setViewportSize({ width: WIDTH, height: 676 });
    await page.goto(`${daemon.url}/#routes`);
    await page.getByRole("button", { name: "New route" }).click();
    await page.getByLabel("Matchers").fill("alertname=disk, host=~db.*");
    await page.getByRole("combobox", { name: "Receiver" }).selectOption("pager");
    await page.getByText("disk (1): chat → pager").waitFor();
    const third = await save(page, "routes");
    await page.goto("about:blank");
    await page.setViewportSize({ width: 632, height: 632 });
    await page.setContent(email());
    return [first, second, third, await save(page, "notification")];
  } finally {
    await Promise.all([browser.close(), daemon.close(), receiver.stop(true)]);
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Playwright's own image formats are several times larger. */
async function save(page: Page, name: string): Promise<string> {
  // The list does not update under the pointer, and changes are animated.
  await page.mouse.move(0, 0);
  await page.waitForTimeout(1_000);
  // A busy machine can cause this banner.
  await page.getByText("responding slowly").waitFor({ state: "hidden" });
  const session = await page.context().newCDPSession(page);
  const { data } = await session.send("Page.captureScreenshot", {
    format: "webp",
    quality: QUALITY,
  });
  const path = `${FOLDER}/${name}.webp`;
  writeFileSync(path, Buffer.from(data, "base64"));
  return path;
}

function email(): string {
  const time = { ms: Date.parse("2027-03-01T02:12:00Z"), ns: 0 };
  const probes = Array.from({ length: 75 }, (_, i) => {
    const id = `db${String(i + 1).padStart(2, "0")}`;
    const tags = { alertname: "ProbeFailed", dc: "fra", job: "blackbox", host: id };
    const fields = {
      summary: `${id} does not answer`,
      description: "The probe has failed for two minutes. Check the rack's switch first.",
      runbook_url: "https://wiki.example.com/probe",
    };
    const state = {
      id,
      tags,
      fields,
      time,
      level: CRITICAL,
      message: "",
      details: "",
      duration: 0,
    };
    return {
      event: eventOf(RULES_TOPIC, state),
      previousLevel: OK,
      sinceMs: time.ms,
      acknowledgedBy: "",
      remark: "",
    };
  });
  const urls = { publicUrl: "https://example.com", ackUrl: "https://example.com/ack" };
  const zone = "Europe/Berlin";
  const nowMs = time.ms + 2 * MINUTE_MS;
  const chart = probeChart(nowMs);
  const png = drawChart(chart, zone);
  const message = describe({ alerts: probes, nowMs, zone, ...urls });
  const { html } = renderEmail(message, { png, caption: captionOf(chart) });
  return html.replace(/cid:[^"]+/, `data:image/png;base64,${png.toBase64()}`);
}

/** The probes get slower for a quarter of an hour, until they time out. */
function probeChart(nowMs: number): Chart {
  const minutes = Array.from({ length: 121 }, (_, i) => i / 2 - 60);
  const series = Array.from({ length: 6 }, (_, host) => ({
    gaps: [],
    times: minutes.map((minute) => nowMs + minute * MINUTE_MS),
    label: `db0${host + 1}`,
    values: minutes.map((minute, i) => {
      const usual = 0.5 + 0.12 * host + 0.1 * Math.sin(i * i * (host + 1.3));
      return usual + (6 + 0.3 * host) / (1 + Math.exp(-(minute + 6) / 2.2));
    }),
  }));
  const thresholds = [{ level: CRITICAL, value: 5, isLowerBound: false }] as const;
  return { name: "probe_duration_seconds", series, thresholds };
}

interface Rule {
  readonly id: string;
  readonly measurement: string;
  readonly name: string;
  readonly message: string;
  readonly levels: string;
}

const RULES: readonly Rule[] = [
  {
    id: "disk",
    measurement: "disk",
    name: '{{ index .Tags "host" }}',
    message: '{{ .ID }}: the disk is {{ index .Fields "value" }} % full',
    levels: '.warn(lambda: "value" > 80)\n        .crit(lambda: "value" > 95)',
  },
  {
    id: "shop",
    measurement: "requests",
    name: '{{ index .Tags "host" }}',
    message: '{{ .ID }}: {{ index .Fields "value" }} % of the requests fail',
    levels: '.crit(lambda: "value" > 5)',
  },
  {
    id: "cpu",
    measurement: "cpu",
    name: '{{ index .Tags "host" }}',
    message: '{{ .ID }} is {{ index .Fields "value" }} % busy',
    levels: '.crit(lambda: "value" > 90)',
  },
];

function scriptOf({ measurement, name, message, levels }: Rule): string {
  return `dbrp "telegraf"."autogen"

stream
    |from()
        .measurement('${measurement}')
        .groupBy('host')
    |alert()
        .id('${name}')
        .message('${message}')
        ${levels}
        .stateChangesOnly()
`;
}

const routesTo = (url: string): string => `route:
  receiver: chat
  group_by: [alertname, host]
  group_wait: 0s
  routes: [{matchers: [severity=critical], receiver: pager}]
receivers:
  - {name: chat, slack_configs: [{api_url: "${url}", channel: "#ops"}]}
  - {name: pager, rota_configs: [{rota: ops, next: 15m, group: true}]}
`;

async function alerts(daemon: LoneDaemon, url: string): Promise<void> {
  const api = async (path: string, body: unknown): Promise<void> => {
    const text = typeof body === "string" ? body : JSON.stringify(body);
    const response = await fetch(`${daemon.url}/kapacitor/v1${path}`, {
      method: "POST",
      body: text,
    });
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  };
  const declare = (kind: string, body: object) => ({ kind, path: kind, body });
  const ways = [{ kind: "post", options: { url } }];
  const definitions = [
    ...Object.entries({ anna: "Anna Berg", ben: "Ben Okafor" }).map(([id, name]) =>
      declare("person", { id, name, zone: "UTC", ways }),
    ),
    declare("rota", {
      id: "ops",
      zone: "UTC",
      people: ["anna", "ben"],
      turn: "weekly, monday 09:00",
    }),
    // With this name, the editor does not warn of a deployment.
    declare("alertmanager", { file: "routes", text: routesTo(url) }),
    ...RULES.map((rule) => declare("task", { id: rule.id, script: scriptOf(rule) })),
  ];
  await api("/definitions/apply", { definitions });
  const now = Date.now();
  const line = (series: string, value: number, agoMs: number): string =>
    `${series} value=${value}i ${now - agoMs}000000`;
  const points = [
    line("disk,host=db1", 97, 12 * MINUTE_MS),
    line("disk,host=db2", 84, 3 * HOUR_MS),
    line("disk,host=backup1", 88, 26 * HOUR_MS),
    line("requests,host=shop-eu", 8, 4 * MINUTE_MS),
    line("cpu,host=web3", 96, 2 * MINUTE_MS),
  ];
  await api("/write?db=telegraf&rp=autogen", points.join("\n"));
  await api("/alerts/acks", {
    alerts: [{ topic: "task.disk", event: "db1" }],
    user: "anna",
    comment: "on it",
  });
}

/** CPU peaks, as the minute of the day and the usage. */
const PEAKS: readonly (readonly [minute: number, busy: number])[] = [
  ...([
    [118, 84],
    [214, 97],
    [409, 93],
    [655, 88],
    [890, 96],
    [1203, 91],
  ] as const),
];
const PEAK_MINUTES = 9;

/** Generates a point per minute for one day, with higher load in the daytime and a few peaks. */
function yesterday(): Uint8Array<ArrayBuffer> {
  const begin = Date.now() - 24 * HOUR_MS;
  // Deterministic noise.
  let seed = 7;
  const noise = (): number => {
    seed = (seed * 16_807) % 2_147_483_647;
    return seed / 2_147_483_647 - 0.5;
  };
  let drift = 0;
  const lines = Array.from({ length: 24 * 60 }, (_, minute) => {
    const hour = new Date(begin + minute * MINUTE_MS).getHours();
    drift = drift * 0.97 + noise() * 4;
    const usual = (hour >= 7 && hour < 19 ? 52 : 31) + drift + noise() * 5;
    const peak = PEAKS.find(([at]) => minute >= at && minute < at + PEAK_MINUTES);
    const value = Math.round(peak === undefined ? usual : peak[1] - Math.abs(noise()) * 4);
    const time = `${begin + minute * MINUTE_MS}000000`;
    return `telegraf\nautogen\ncpu,host=web1 value=${value}i ${time}\n`;
  });
  return new Uint8Array(gzipSync(lines.join("")));
}

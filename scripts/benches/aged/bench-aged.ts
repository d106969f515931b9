/** Measures the costliest pages of the web UI on a server that is a year old. */

import type { Incident } from "#api/incidents.ts";
import type { NightReport } from "#api/oncall-report.ts";
import type { EventList } from "#api/topics.ts";
import { browserMissing } from "../../lab/browser.ts";
import type { BenchDaemon } from "../bench-daemon.ts";
import type { Figures, Measurement } from "../bench-figures.ts";
import { WRITE_PATH } from "../bench-load.ts";
import { probeTask, Receiver } from "../bench-receiver.ts";
import { startAged } from "./aged-daemon.ts";
import { isPolled, type PageRequest, recordPage, replay } from "./recorded-page.ts";

const DAYS = 365;
const INCIDENT_SIZE = 6_000;
const INCIDENT_POLL_MS = 10_000;
/** A request is repeated until it has taken this much CPU time, or this often. */
const MEASURED = { cpuSeconds: 1, repeats: 20 };
const PROBE_SECONDS = { alone: 3, beside: 20 };

const reportRoute = (past: string): string => `morning?past=${past}`;
const checksumOf = (results: unknown): number => Bun.hash.crc32(JSON.stringify(results));
const openingCost = (requests: readonly PageRequest[]): number =>
  requests.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0);

function polled(requests: readonly PageRequest[], part: string): PageRequest {
  const found = requests.find((one) => isPolled(one) && one.url.includes(part));
  if (found === undefined) throw new Error(`the page does not poll ${part}`);
  return found;
}

async function cpuMsOf(daemon: BenchDaemon, request: PageRequest): Promise<number> {
  const before = daemon.cpuSeconds();
  let count = 0;
  for (; count < MEASURED.repeats && daemon.cpuSecondsSince(before) < MEASURED.cpuSeconds; count++)
    // Real polls are too far apart for the response cache.
    await replay(request, { "cache-control": "max-age=0" });
  return (1000 * daemon.cpuSecondsSince(before)) / count;
}

async function incidentPage(receiver: "rota" | "chat", scale: number): Promise<Figures> {
  await using aged = await startAged(Math.ceil(DAYS * scale));
  const raised = Math.ceil(INCIDENT_SIZE * scale);
  const route = await aged.raiseIncident(raised, receiver);
  const requests = await recordPage(aged.daemon, route, Date.now());
  let pollMs = 0;
  for (const request of requests.filter(isPolled))
    pollMs += ((await cpuMsOf(aged.daemon, request)) * INCIDENT_POLL_MS) / request.everyMs;
  const { alerts, key, level } = JSON.parse(polled(requests, "/incident?").text) as Incident;
  const { events } = JSON.parse(polled(requests, "incident=").text) as EventList;
  // Release 1.7.0 also counts the old alerts of the group.
  const isNew = ({ id }: { readonly id: string }): boolean => id.includes("storm");
  const listed = events.filter(isNew);
  if (listed.length !== raised)
    throw new Error(`the page has ${listed.length} of ${raised} alerts`);
  const recipients = listed.flatMap(
    ({ notifications }) =>
      notifications?.recipients.map(({ name, state }) => `${name} ${state}`) ?? [],
  );
  const summaries = alerts
    .filter(isNew)
    .slice(0, 900)
    .map(({ summary }) => summary);
  return {
    "CPU-s to open": openingCost(requests),
    "ms CPU per poll": pollMs,
    checksum: checksumOf([key, level, summaries, [...new Set(recipients)].sort()]),
  };
}

async function reportPage(past: "night" | "year", days: number) {
  await using aged = await startAged(Math.ceil(days));
  const { daemon, lastNoonMs } = aged;
  daemon.resetPeak();
  const beforeMiB = daemon.memoryMiB();
  const requests = await recordPage(daemon, reportRoute(past), lastNoonMs);
  const growthMiB = daemon.memoryMiB("peak") - beforeMiB;
  const request = polled(requests, "/report?");
  // Releases differ in how they combine these alerts into incidents.
  const { alerts } = JSON.parse(request.text) as NightReport;
  return {
    "CPU-s to open": openingCost(requests),
    "ms CPU per poll": await cpuMsOf(daemon, request),
    "MiB growth": growthMiB,
    checksum: checksumOf(alerts.map((one) => JSON.stringify(one)).sort()),
  } satisfies Figures;
}

async function dayReport(scale: number): Promise<Figures> {
  const aged = await reportPage("night", DAYS * scale);
  const newMs = (await reportPage("night", 1))["ms CPU per poll"];
  return {
    ...aged,
    "ms CPU per poll, new server": newMs,
    "times the cost on a new server": aged["ms CPU per poll"] / newMs,
  };
}

/** Polls as a tab does. `phase`, from 0 to 1, places the first poll within the measurement. */
async function poll(request: PageRequest, phase: number, forMs: number): Promise<void> {
  const endMs = performance.now() + forMs;
  let waitMs = phase * Math.min(request.everyMs, forMs);
  for (; performance.now() + waitMs < endMs; waitMs = request.everyMs) {
    await Bun.sleep(waitMs);
    await replay(request);
  }
}

async function tabsLatency(scale: number): Promise<Figures> {
  await using receiver = await Receiver.start();
  await using aged = await startAged(Math.ceil(DAYS * scale));
  const { daemon, lastNoonMs } = aged;
  await daemon.define("probe", probeTask(receiver));
  const route = await aged.raiseIncident(Math.ceil(INCIDENT_SIZE * scale), "rota");
  const incident = await recordPage(daemon, route, Date.now());
  const day = await recordPage(daemon, reportRoute("night"), lastNoonMs);
  const year = await recordPage(daemon, reportRoute("year"), lastNoonMs);
  const five = [incident, year, incident, day, incident];
  const tabs = [...five, ...five];
  const probe = (seconds: number) =>
    receiver.probe({ base: daemon.url, path: WRITE_PATH, perSecond: 50, seconds: seconds * scale });
  await probe(1);
  const before = await probe(PROBE_SECONDS.alone);
  const polls = tabs.flatMap((requests, i) =>
    requests
      .filter(isPolled)
      .map((one) => poll(one, i / tabs.length, 1000 * PROBE_SECONDS.beside * scale)),
  );
  const [beside] = await Promise.all([probe(PROBE_SECONDS.beside), ...polls]);
  // One pause in a short baseline must not excuse the tabs.
  const after = await probe(PROBE_SECONDS.alone);
  return {
    "alert p50 ms": beside.p50,
    "alert p99 ms": beside.p99,
    "ms added to the alert p99": beside.p99 - Math.min(before.p99, after.p99),
    "alerts lost": before.lost + beside.lost + after.lost,
  };
}

const PAGE = {
  missing: browserMissing,
  targets: { "CPU-s to open": "release", "ms CPU per poll": "release" },
} as const;

export const AGED_BENCHES: readonly Measurement[] = [
  ...(["chat", "rota"] as const).map((receiver) => ({
    ...PAGE,
    name: `incident-${receiver}`,
    what: `all requests in 10 s of the page of an incident that has sent 6,000 alerts to a ${receiver}`,
    run: (scale: number) => incidentPage(receiver, scale),
  })),
  {
    ...PAGE,
    name: "report-day",
    what: "the on-call report for the last night, with a year and with a day of history",
    run: dayReport,
  },
  {
    ...PAGE,
    name: "report-year",
    what: "the on-call report for a year",
    run: (scale) => reportPage("year", DAYS * scale),
  },
  {
    ...PAGE,
    name: "latency-tabs",
    what: "alerts while six tabs show the page of incident-rota, and two each of the reports",
    targets: { "ms added to the alert p99": 100, "alerts lost": 0 },
    run: tabsLatency,
  },
];

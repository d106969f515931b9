/** The Alerts page, the search in History and a storm, on a server with many scripts and rotas. */

import { until } from "../lab/lab.ts";
import { BenchDaemon, DATABASE } from "./bench-daemon.ts";
import type { Figures, Measurement } from "./bench-figures.ts";
import { writtenMB } from "./bench-process.ts";
import { Receiver } from "./bench-receiver.ts";
import { longestPauseMs } from "./longest-pause.ts";

const RULES = 500;
const ROTAS = 20;
const PEOPLE_PER_ROTA = 5;
const ALERTS = 1_000;
const HISTORY_STORMS = 10;
const REQUESTS = 20;
const ORDINARY_WRITES = 10;
/** The server is quiet if it uses less than a tenth of a core for this long. */
const QUIET_MS = 1_500;
const QUIET_BOUND_MS = 120_000;

const range = (length: number): number[] => Array.from({ length }, (_, i) => i);

function definitionsOf(rules: number, url: string): object {
  const routes = {
    route: {
      receiver: "chat",
      group_by: ["alertname"],
      group_wait: "0s",
      group_interval: "1s",
      routes: range(ROTAS).map((i) => ({
        level: "critical",
        matchers: [`site="s${i}"`],
        receiver: `rota${i}`,
      })),
    },
    receivers: [
      { name: "chat", webhook_configs: [{ url }] },
      ...range(ROTAS).map((i) => ({
        name: `rota${i}`,
        rota_configs: [{ rota: `rota${i}`, next: "15m", group: true }],
      })),
    ],
  };
  const oncall = range(ROTAS).flatMap((i) => {
    const people = range(PEOPLE_PER_ROTA).map((at) => `person${i}-${at}`);
    const ways = [{ kind: "post", options: { url } }];
    return [
      ["rota", { id: `rota${i}`, zone: "UTC", turn: "weekly, monday 09:00", people }],
      ...people.map((id) => ["person", { id, zone: "UTC", ways }]),
    ];
  });
  const scriptOf = (i: number): string => `dbrp "${DATABASE}"."autogen"
stream|from().measurement('m${i}').groupBy('host', 'site')|alert().topic('rule${i}')
  .warn(lambda: "v" > 80.0).crit(lambda: "v" > 90.0).stateChangesOnly()`;
  const parts = [
    ["alertmanager", { file: "alertmanager.yml", text: JSON.stringify(routes) }],
    ...oncall,
    ...range(rules).map((i) => ["task", { id: `rule${i}`, script: scriptOf(i) }]),
  ];
  return { definitions: parts.map(([kind, body]) => ({ kind, path: kind, body })) };
}

interface Company {
  readonly daemon: BenchDaemon;
  readonly receiver: Receiver;
  readonly alerts: number;
  /** Writes a point for each alert of a storm, and waits until the server is quiet. */
  write(storm: number, state: "firing" | "resolved"): Promise<void>;
}

async function withCompany(
  scale: number,
  measure: (company: Company) => Promise<Figures>,
): Promise<Figures> {
  const [rules, alerts] = [Math.ceil(RULES * scale), Math.ceil(ALERTS * scale)];
  await using receiver = await Receiver.start();
  await using daemon = await BenchDaemon.start({ config: '[alert]\n  route-topics = ["*"]\n' });
  await daemon.request("/definitions/apply", definitionsOf(rules, receiver.url));
  await untilQuiet(daemon);
  const write: Company["write"] = async (storm, state) => {
    // Five alerts of a rule come together, and a fifth of these groups are critical.
    const lines = range(alerts).map((i) => {
      const group = Math.floor((storm * alerts + i) / 5);
      const value = state === "resolved" ? 10 : group % 5 === 0 ? 95 : 85;
      const site = Math.floor(group / 5) % ROTAS;
      return `m${group % rules},host=host${storm}-${i},site=s${site} v=${value}`;
    });
    const request = { method: "POST", body: lines.join("\n") };
    const response = await fetch(`${daemon.url}/write?db=${DATABASE}&rp=autogen`, request);
    if (!response.ok) throw new Error(await response.text());
    await untilQuiet(daemon);
  };
  return await measure({ daemon, receiver, alerts, write });
}

async function untilQuiet(daemon: BenchDaemon): Promise<void> {
  const isQuiet = async (): Promise<boolean> => {
    const before = daemon.cpuSeconds();
    await Bun.sleep(QUIET_MS);
    return (daemon.cpuSeconds() - before) * 1_000 < QUIET_MS / 10;
  };
  await until("the server is quiet", isQuiet, QUIET_BOUND_MS);
}

/** Returns the number of listed events. Real polls are too far apart for the response cache. */
async function get(daemon: BenchDaemon, path: string): Promise<number | undefined> {
  const headers = { "cache-control": "max-age=0" };
  const response = await fetch(`${daemon.url}/kapacitor/v1${path}`, { headers });
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return ((await response.json()) as { events: unknown[] }).events.length;
}

/** The mean CPU time of a request, after one that fills the caches. */
async function meanCpuMs(daemon: BenchDaemon, request: (i: number) => Promise<void>) {
  await request(0);
  const before = daemon.cpuSeconds();
  for (let i = 1; i <= REQUESTS; i++) await request(i);
  return (daemon.cpuSecondsSince(before) * 1_000) / REQUESTS;
}

async function poll({ alerts, daemon, write }: Company): Promise<Figures> {
  await write(0, "firing");
  await write(0, "resolved");
  await write(1, "firing");
  const query = `min-level=INFO&recovered=1d&by-state=true&limit=${2 * alerts}&notifications=true`;
  const request = async (): Promise<void> => {
    const listed = await get(daemon, `/alerts/events?${query}`);
    if (listed !== 2 * alerts) throw new Error(`the list has ${listed} alerts`);
  };
  return {
    "ms CPU per poll": await meanCpuMs(daemon, request),
    "ms CPU of the longest pause": await longestPauseMs(daemon, request),
  };
}

async function search({ alerts, daemon, write }: Company, scale: number): Promise<Figures> {
  for (const storm of range(Math.ceil(HISTORY_STORMS * scale))) {
    await write(storm, "firing");
    await write(storm, "resolved");
  }
  // Each search has a new text.
  const request = async (i: number): Promise<void> => {
    const query = `since=30d&text=${encodeURIComponent(`host0-${i % alerts},`)}`;
    await get(daemon, `/alerts/history/summary?${query}&step=6h`);
    const found = await get(daemon, `/alerts/history?${query}&limit=50`);
    if (found !== 2) throw new Error(`the search has found ${found} events`);
  };
  return { "ms CPU per request": await meanCpuMs(daemon, request) };
}

async function storm({ alerts, daemon, receiver, write }: Company): Promise<Figures> {
  const [cpu, written] = [daemon.cpuSeconds(), writtenMB(daemon.pid)];
  await write(0, "firing");
  // Each group of five alerts reaches the chat or a person.
  await receiver.arrived(Math.ceil(alerts / 5));
  return {
    "CPU-s": daemon.cpuSecondsSince(cpu),
    "KB written per alert": ((writtenMB(daemon.pid) - written) * 1_000) / alerts,
  };
}

/** Ordinary traffic first lets the engine's runs grow to their full length. */
async function stormAfterTraffic({ daemon, write }: Company): Promise<Figures> {
  for (const _ of range(ORDINARY_WRITES)) await write(0, "resolved");
  return { "ms CPU of the longest pause": await longestPauseMs(daemon, () => write(0, "firing")) };
}

export const COMPANY_BENCHES: readonly Measurement[] = [
  {
    name: "alerts-poll",
    what: "a poll of the Alerts page, with 1,000 firing and 1,000 resolved alerts of 500 scripts",
    targets: { "ms CPU per poll": "release", "ms CPU of the longest pause": 60 },
    run: (scale) => withCompany(scale, poll),
  },
  {
    name: "history-search",
    what: "a search for one host in a history of 10,000 alerts, with its summary",
    targets: { "ms CPU per request": "release" },
    run: (scale) => withCompany(scale, (company) => search(company, scale)),
  },
  {
    name: "rota-storm",
    what: "1,000 new alerts of scripts, of which a fifth page one of 20 rotas",
    targets: { "CPU-s": "release", "KB written per alert": "release" },
    run: (scale) => withCompany(scale, storm),
  },
  {
    name: "storm-pause",
    what: "the alerts of `rota-storm` after ordinary traffic, while the server is pinged",
    targets: { "ms CPU of the longest pause": 60 },
    run: (scale) => withCompany(scale, stormAfterTraffic),
  },
];

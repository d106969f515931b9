/** The backtest of a rule file, compared with the `ALERTS` series that a real Prometheus records. */

import { afterAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { BacktestAlert, BacktestReport } from "#api/backtests.ts";
import type { VettedRule } from "#api/rule-files.ts";
import { BINARY } from "#scripts/lab/lab.ts";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { prometheusMissing, startWithRules } from "#test/support/prometheus/real-prometheus.ts";
import { until } from "#test/support/until.ts";

const undo: (() => unknown)[] = [];
afterAll(async () => {
  for (const step of undo.reverse()) await step();
});

const INTERVAL_MS = 1000;
/** One digit per second. Before and after its story, a host has the load 1. */
const LOADS = { a: "88888811188888", b: "11999119999991", c: "00001166661000" };
/** By then, every alert has resolved. */
const SECONDS = 22;

const RULES = [
  { expr: "load > 5" },
  { expr: "load > 5", for: "4s" },
  { expr: "load > 5", keep_firing_for: "5s" },
  { expr: "load > 5", for: "4s", keep_firing_for: "2s" },
  { expr: "load >= 9", for: "1s" },
  { expr: "load < 1" },
  { expr: "load <= 0", for: "2s" },
  { expr: "load == 6" },
  { expr: "load != 1", for: "3s" },
  { expr: "-load < -8.5" },
  { expr: '(load{host=~"a|c"} * 100 > 5.5e2)' },
  { expr: "sum by (dc) (load) > 12", for: "1s" },
  { expr: "max without (host) (load) > 7", keep_firing_for: "1s" },
  { expr: "count(load > 5) >= 2" },
  { expr: "max_over_time(load[3s]) > 8" },
  { expr: "load > (load offset 2s) + 3" },
  { expr: 'load > 5 and on () load{host="c"} == 0' },
  { expr: 'load > 5 unless load{dc="north"}', for: "2s" },
  { expr: 'absent(load{host="b"} < 5)', for: "1s", keep_firing_for: "1s" },
  {
    expr: "load > 5",
    for: "2s",
    labels: { severity: '{{ if eq $labels.dc "north" }}critical{{ else }}warning{{ end }}' },
  },
].map((rule, i) => ({ alert: `Rule${i}`, ...rule }));

const FILE = JSON.stringify(
  {
    groups: [
      {
        name: "rules",
        interval: "1s",
        rules: [...RULES, { record: "clock", expr: "vector(time())" }],
      },
    ],
  },
  null,
  2,
);

/** The times at which each alert started and stopped firing, by its ID. */
type Changes = Map<string, number[]>;

function changesOf(alerts: readonly BacktestAlert[]): Changes {
  const events = alerts.flatMap((alert) => alert.events);
  return new Map(
    [...Map.groupBy(events, ({ id }) => id)].map(([id, own]) => [
      id,
      own.map(({ time }) => Date.parse(time)),
    ]),
  );
}

interface Recorded {
  readonly metric: Readonly<Record<string, string>>;
  readonly values: readonly (readonly [seconds: number, value: string])[];
}

function recordedChanges(all: readonly Recorded[]): Changes {
  return new Map(
    all.map(({ metric: { __name__, alertstate, ...labels }, values }) => {
      const times = values.map(([seconds]) => seconds * 1000);
      const isApart = (a = 0, b = Number.POSITIVE_INFINITY): boolean => b - a > 1.5 * INTERVAL_MS;
      const changes = times.flatMap((ms, i) => [
        ...(isApart(times[i - 1], ms) ? [ms] : []),
        ...(isApart(ms, times[i + 1]) ? [ms + INTERVAL_MS] : []),
      ]);
      const pairs = Object.entries(labels).map(([name, value]) => `${name}=${value}`);
      return [pairs.sort().join(), changes];
    }),
  );
}

/** Replaces each time that is within one interval of Prometheus' time with that time. */
function roundedTo(recorded: Changes, changes: Changes): Changes {
  return new Map(
    [...changes].map(([id, times]) => [
      id,
      times.map((ms, i) => {
        const other = recorded.get(id)?.[i] ?? 0;
        return Math.abs(ms - other) <= INTERVAL_MS ? other : ms;
      }),
    ]),
  );
}

const missing = prometheusMissing();
describe.skipIf(missing !== undefined)(`Debian's Prometheus ${missing ?? ""}`, () => {
  test("records the firing periods that the command and the editor find for 20 rules", async () => {
    let first = Number.POSITIVE_INFINITY;
    let written = 0;
    // Samples are ahead of the clock, so that no evaluation races with a scrape.
    const ahead = (): number => Math.floor(Date.now() / 1000) + 3;
    const target = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      fetch() {
        written = ahead();
        const lines = Object.entries(LOADS).map(([host, story]) => {
          const labels = `dc="${host === "a" ? "north" : "south"}",host="${host}"`;
          return `load{${labels}} ${story[written - first] ?? 1} ${written * 1000}\n`;
        });
        return new Response(lines.join(""), { headers: { "Content-Type": "text/plain" } });
      },
    });
    undo.push(() => target.stop(true));
    const prometheus = await startWithRules(`127.0.0.1:${target.port}`, FILE);
    undo.push(() => prometheus.close());
    const directory = mkdtempSync(join(tmpdir(), "rule-file-backtest-"));
    undo.push(() => rmSync(directory, { recursive: true, force: true }));
    const sections = `[[prometheus]]\n  url = "${prometheus.url}"\n`;
    const daemon = await startLone({ directory, sections });
    undo.push(() => daemon.close());
    const query = async (text: string): Promise<Recorded[]> => {
      const response = await fetch(
        `${prometheus.url}/api/v1/query?query=${encodeURIComponent(text)}`,
      );
      return (await response.json()).data.result;
    };
    await until("the first scrape", () => written > 0);
    first = ahead() + 3;
    const [start, stop] = [first - 1, first + SECONDS];
    for (const second of [first + SECONDS / 2, stop])
      await until("an evaluation", async () => (await query(`clock > ${second}`)).length > 0);
    // `absent` also fires before the first sample.
    const firing = await query(`ALERTS{alertstate="firing"}[${stop - start}s] @ ${stop}`);
    const recorded = recordedChanges(firing);
    expect(new Set(firing.map(({ metric }) => metric["alertname"])).size).toBe(RULES.length);

    const range = {
      start: new Date(start * 1000).toISOString(),
      stop: new Date(stop * 1000).toISOString(),
    };
    const path = join(directory, "rules.yml");
    writeFileSync(path, FILE);
    const flags = ["-start", range.start, "-stop", range.stop, "-o", "json"];
    const command = Bun.spawn([BINARY, "-url", daemon.url, "backtest", path, ...flags]);
    const printed = (await new Response(command.stdout).json()) as BacktestReport;
    expect(await command.exited).toBe(0);
    expect(printed.alerts.map(({ node }) => node)).toEqual(
      RULES.map(({ alert }) => `rules.${alert}`),
    );
    expect(roundedTo(recorded, changesOf(printed.alerts))).toEqual(recorded);

    const post = async (endpoint: string, body: object) => {
      const init = { method: "POST", body: JSON.stringify(body) };
      return (await fetch(`${daemon.url}/kapacitor/v1${endpoint}`, init)).json();
    };
    const { rules }: { rules: VettedRule[] } = await post("/rule-files/vet", {
      name: "rules",
      text: FILE,
    });
    expect(rules.filter(({ threshold }) => threshold !== undefined)).toHaveLength(16);
    const charted: BacktestAlert[] = [];
    for (const { script, threshold } of rules)
      charted.push(
        ...(await post("/backtests", { script: threshold?.script ?? script, ...range })).alerts,
      );
    expect(roundedTo(recorded, changesOf(charted))).toEqual(recorded);
    // The chart also has the values at which the rule does not fire.
    expect(charted[0]?.series.flatMap(({ values }) => values)).toContain(1);
    // The query does not return host a for three seconds between its two alerts.
    const hostA = printed.alerts[0]?.series.find(({ tags }) => tags["host"] === "a");
    expect(hostA?.gaps).toEqual([6]);

    const quiet = [
      { alert: "Quiet", expr: "load > 99" },
      { alert: "Misspelt", expr: "laod > 5" },
      { alert: "Pending", expr: 'load{host="a"} > 0', for: "1d" },
    ];
    writeFileSync(path, JSON.stringify({ groups: [{ name: "g", interval: "1s", rules: quiet }] }));
    const args = [BINARY, "-url", daemon.url, "backtest", path, ...flags.slice(0, 4)];
    const [ofQuiet, ofMisspelt, ofPending] = (await Bun.spawn(args).stdout.text()).split(/\n\b/);
    expect(ofQuiet).toContain("load has 3 series.");
    expect(ofMisspelt).toContain("No data: laod matches no series");
    expect(ofPending).toMatch(/Pending at the end: alertname=Pending,dc=north,host=a,\S+ since/);
  });
});

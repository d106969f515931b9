/**
 * The same rules on the same data, evaluated by a real Prometheus and here at the same moments: the same alerts begin and end.
 *
 * Both programs evaluate each group at its own phase of the interval. `query_offset` cancels the difference between the phases, so
 * that times can be compared to the millisecond.
 */

import { afterEach, describe, expect, test } from "bun:test";
import { prometheusMissing, startWithRules } from "#test/support/prometheus/real-prometheus.ts";
import { found, until } from "#test/support/until.ts";
import { ruleSite, type SentEvent } from "./rule-site.ts";

const undo: (() => unknown)[] = [];
afterEach(async () => {
  for (const step of undo.splice(0).reverse()) await step();
});

const INTERVAL_MS = 2000;
/** Scrapes and evaluations that are closer may come in another order. */
const APART_MS = 100;

/** The values of two hosts, second by second; a space is no series. */
const STORY = {
  a: "0000999900000099000090909000009999999999000000",
  b: "000000000009999900000000    9999999000000000000",
} as const;
const STORY_MS = 46_000;

const HIGH = "{{ if gt $value 5.0 }}yes{{ else }}no{{ end }}";
const RULES = [
  { alert: "Now", expr: "load > 5" },
  { alert: "Waits", expr: "load > 5", for: "4s" },
  { alert: "Stays", expr: "load > 5", keep_firing_for: "4s" },
  { alert: "Both", expr: "load > 5", for: "2s", keep_firing_for: "2s" },
  { alert: "Gone", expr: 'absent(load{host="b"})' },
  { alert: "Valued", expr: "load", labels: { high: HIGH } },
];
const LIMITED = [
  { alert: "Limited", expr: "load > 5" },
  { alert: "LimitedWaits", expr: "load > 5", for: "2s", keep_firing_for: "2s" },
];

/** The recording rule of each group shows when the group is evaluated. */
function groupsOf(suffix: number) {
  const interval = `${INTERVAL_MS / 1000}s`;
  const tick = (record: string) => ({ record, expr: "vector(1)" });
  return [
    { name: `plain${suffix}`, interval, rules: [tick("tick:plain"), ...RULES] },
    { name: `limited${suffix}`, interval, limit: 1, rules: [tick("tick:limited"), ...LIMITED] },
  ];
}

/** Begin and end of each alert, ms, by its labels. */
type Spans = Readonly<Record<string, readonly (readonly [begin: number, end: number])[]>>;

const missing = prometheusMissing();
describe.skipIf(missing !== undefined)(`Debian's Prometheus ${missing ?? ""}`, () => {
  test("begins and ends the same alerts at the same evaluations", async () => {
    let startMs = Number.POSITIVE_INFINITY;
    const target = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      fetch: () => new Response(metricsAt(Math.max(0, Date.now() - startMs))),
    });
    undo.push(() => target.stop(true));
    const { url, groups, phases } = await evaluating(`127.0.0.1:${target.port}`);
    const ourPhases = await kapacitorPhases(url, groups);
    const shifted = groups.map((group, i) => {
      const offset = (INTERVAL_MS + ourPhases[i] - phases[i]) % INTERVAL_MS;
      return { ...group, query_offset: `${offset}ms` };
    });
    const { events } = await ruleSite({ url, rules: JSON.stringify({ groups: shifted }), undo });
    startMs = Date.now() + 2 * INTERVAL_MS;
    const endMs = startMs + STORY_MS;
    const tellsEnd = `timestamp(tick:plain) > ${(endMs + 2 * INTERVAL_MS) / 1000}`;
    await until("the end of the story", async () => (await ask(url, tellsEnd)).length > 0);
    const theirs = within(await spansOf(url), startMs, endMs);
    expect(Object.keys(theirs).length).toBeGreaterThanOrEqual(12);
    const ours = within(spansIn(events()), startMs, endMs);
    for (const key of Object.keys({ ...ours, ...theirs })) {
      const [got = [], wanted = []] = [ours[key], theirs[key]];
      if (!key.includes("Limited")) {
        expect(got, key).toEqual(wanted);
        continue;
      }
      // Over the limit, Prometheus forgets its alerts. Ours keep their state, so they can last longer.
      const isCovered = ([begin, end]) => got.some((span) => span[0] <= begin && end <= span[1]);
      expect(wanted.filter(isCovered), key).toEqual(wanted);
      if (key.includes("LimitedWaits")) continue;
      for (const [begin] of got)
        expect(
          wanted.map((span) => span[0]),
          key,
        ).toContain(begin);
    }
  });
});

function metricsAt(ms: number): string {
  const lines = Object.entries(STORY).flatMap(([host, story]) => {
    const value = story[Math.min(Math.floor(ms / 1000), story.length - 1)] ?? " ";
    return value === " " ? [] : [`load{host="${host}"} ${value}\n`];
  });
  return lines.join("");
}

/** A Prometheus whose groups are evaluated well apart from its scrapes. */
async function evaluating(target: string) {
  for (let suffix = 0; ; suffix++) {
    const groups = groupsOf(suffix);
    const { url, close } = await startWithRules(target, JSON.stringify({ groups }));
    const phaseOf = async (query: string): Promise<number> => {
      const [one] = await found(query, async () => {
        const found = await ask(url, `${query}[30s]`);
        return found.length === 0 ? undefined : found;
      });
      return Math.round((one?.values?.[0]?.[0] ?? 0) * 1000) % INTERVAL_MS;
    };
    const phases = await Promise.all(["tick:plain", "tick:limited"].map(phaseOf));
    const scrape = (await phaseOf("up")) % 1000;
    const isApart = phases.every((phase) => {
      const distance = (1000 + (phase % 1000) - scrape) % 1000;
      return distance > APART_MS && distance < 1000 - APART_MS;
    });
    if (isApart) {
      undo.push(close);
      return { url, groups, phases };
    }
    await close();
  }
}

/** The phase of a group depends only on its names, so another daemon has the same phases. */
async function kapacitorPhases(url, groups) {
  const { daemon } = await ruleSite({ url, rules: JSON.stringify({ groups }), undo });
  const phases = await found("an evaluation of each group", async () => {
    const { data } = await (await fetch(`${daemon.url}/api/v1/rules`)).json();
    const times = groups.map(({ name }) =>
      Date.parse(data.groups.find((group) => group.name === name)?.lastEvaluation),
    );
    return times.every((ms) => ms > 0) ? times.map((ms) => ms % INTERVAL_MS) : undefined;
  });
  await daemon.stop();
  return phases;
}

interface Series {
  readonly metric: Readonly<Record<string, string>>;
  readonly values?: readonly (readonly [seconds: number, value: string])[];
}

async function ask(url: string, query: string): Promise<readonly Series[]> {
  const answer = await fetch(`${url}/api/v1/query?${new URLSearchParams({ query })}`);
  const { data } = (await answer.json()) as { readonly data: { readonly result: Series[] } };
  return data.result;
}

async function spansOf(url: string): Promise<Spans> {
  const all = await ask(url, `ALERTS{alertstate="firing"}[5m]`);
  return Object.fromEntries(
    all.map(({ metric, values = [] }) => {
      const { __name__, alertstate, ...labels } = metric;
      const spans: [number, number][] = [];
      for (const [seconds] of values) {
        const ms = Math.round(seconds * 1000);
        const last = spans.at(-1);
        if (last?.[1] === ms) last[1] = ms + INTERVAL_MS;
        else spans.push([ms, ms + INTERVAL_MS]);
      }
      return [keyOf(labels), spans];
    }),
  );
}

function spansIn(events: readonly SentEvent[]): Spans {
  const all: Record<string, [number, number][]> = {};
  for (const { time, level, data } of events) {
    const key = keyOf(data.series[0]?.tags ?? {});
    all[key] ??= [];
    const ms = Date.parse(time);
    const last = all[key].at(-1);
    if (level !== "OK") all[key].push([ms, Number.POSITIVE_INFINITY]);
    else if (last !== undefined) last[1] = ms;
  }
  return all;
}

const keyOf = (labels: Readonly<Record<string, string>>): string =>
  JSON.stringify(Object.entries(labels).toSorted(([a], [b]) => (a < b ? -1 : 1)));

/** The parts of alerts that lie within a time. */
function within(spans: Spans, fromMs: number, toMs: number): Spans {
  const cut = Object.entries(spans).map(([key, some]) => [
    key,
    some
      .map(([begin, end]) => [Math.max(begin, fromMs), Math.min(end, toMs)] as const)
      .filter(([begin, end]) => begin < end),
  ]);
  return Object.fromEntries(cut.filter(([, some]) => (some ?? []).length > 0));
}

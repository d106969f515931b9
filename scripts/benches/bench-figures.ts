/** Benchmark definitions and result tables: names, the figures of each round, and targets. */

import { HEADLINES } from "../lib/manual/overview.ts";

const GROWTH_MAX = 1.5;
/** Smaller differences from a release are noise. */
const NOISE = 0.1;

/** Whether a higher or a lower value is better, by unit. */
const BETTER = {
  "points/CPU-s": "more",
  "events/CPU-s": "more",
  "points/s": "more",
  "requests/s": "any",
  "% of a core": "less",
  "% on the main thread": "less",
  cores: "any",
  hosts: "any",
  "ns CPU per point and task": "less",
  "ns CPU per point of a known series": "less",
  "times the cost at a tenth of the series": "less",
  "MiB peak": "less",
  "MB written per minute": "less",
  "ms CPU of the longest pause": "less",
  "MiB idle": "less",
  "MiB peak in the last half": "less",
  "MiB growth in the last half": "less",
  "KiB per series": "less",
  "KiB per task": "less",
  "write p50 ms": "less",
  "write p99 ms": "less",
  "write max ms": "less",
  "alert p50 ms": "less",
  "alert p99 ms": "less",
  "times the alert p99 without logins": "less",
  "ms added to the alert p99": "less",
  "CPU-s to open": "less",
  "ms CPU per poll": "less",
  "ms CPU per poll, new server": "less",
  "times the cost on a new server": "less",
  /** Of the results. A round fails if the release has another one. */
  checksum: "any",
  "ms to /ping": "less",
  "ms CPU per task": "less",
  "ms per task": "less",
  "ms until all run": "less",
  "ms until stored": "less",
  "points lost": "less",
  "alerts lost": "less",
  "alerts out of order": "less",
  "alerts twice": "less",
  "bodies refused": "any",
  "bodies refused in the first minute": "less",
  "bodies refused later": "less",
  "CPU-s that writes wait for an edit": "less",
  "CPU-s that writes wait after a restart": "less",
  "disk flushes": "less",
  "MB written": "less",
  "writes timed out": "less",
  "% of the capacity acknowledged": "more",
  "times the usual memory": "less",
  "times the ideal time to drain": "less",
  "s without an acknowledgement": "less",
  "agents still behind": "less",
  "alerts with wrong levels": "less",
  "logins refused": "less",
  "s until all are in": "any",
  "CPU-s": "less",
  "CPU-s for new alerts": "less",
  "CPU-s for new alerts, Alertmanager": "less",
  "times Alertmanager's CPU for new alerts": "less",
  "CPU-s for a repeat": "less",
  "CPU-s for a repeat, Alertmanager": "less",
  "times Alertmanager's CPU for a repeat": "less",
  "MiB peak, Alertmanager": "less",
  "times Alertmanager's memory": "less",
  "times the CPU of the first fifth in the last": "less",
  "times the CPU of an empty start": "less",
  "ms that a ping waits at most": "less",
  "ms that a ping waits at most in apply": "less",
  "ms CPU per request": "less",
  "ms CPU that a ping waits at most": "less",
  "MiB growth": "less",
  "alerts not counted": "less",
  "alerts sent early": "less",
  "times the cost per rule of 400 rules": "less",
  "range queries": "less",
  "ns CPU per point": "less",
  "times the cost at a fifth of the series": "less",
  "times the median at p99": "less",
  "% of a core, one partition": "less",
  "% of a core, two partitions": "less",
  "times the hosts at equal CPU": "more",
  "% of a core, server": "less",
  "% of a core, member": "less",
  "times the CPU": "less",
  "points/CPU-s, peer": "any",
  "CPU-s, peer": "any",
  "MiB peak, peer": "any",
  "times the peer's speed": "more",
  "times the peer's CPU": "less",
  "times the peer's memory": "less",
  "times the release's CPU": "less",
  "times the release's memory": "less",
  "times the peer's queries": "less",
  "KB written per alert": "less",
  "equal alerts": "any",
  samples: "any",
  "samples, peer": "any",
  "% of a core, idle member": "less",
  "% of a core, busiest member": "less",
  "% of a core, all members": "less",
  "ms CPU per alert, busiest member": "less",
  "ms CPU per alert, all members": "less",
  "ms CPU per alert of the first burst, all members": "less",
} as const;

export type FigureName = keyof typeof BETTER;

/** The values of one round, by figure name. */
export type Figures = Readonly<Partial<Record<FigureName, number>>>;

/** `release` is for a figure that depends on the machine: no worse than the binary of `--release`. */
export type Target = number | "release";
export type Targets = Readonly<Partial<Record<FigureName, Target>>>;

export interface Measurement {
  readonly name: string;
  readonly what: string;
  readonly targets: Targets;
  /** Returns the reason why the bench cannot run on this machine, such as a missing program. */
  readonly missing?: () => string | undefined;
  /** True if `run` compares with the binary of `--release` itself, side by side. */
  readonly runsRelease?: true;
  /**
   * Runs one round, and throws if its result is wrong. `scale` multiplies the size and duration.
   * Only the benchmarks of posted alerts use `members`.
   */
  run(scale: number, members?: number): Promise<Figures>;
}

export interface Row {
  readonly bench: string;
  readonly figure: FigureName;
  /** One value per round. */
  readonly values: readonly number[];
  /** The median of the release, if that was measured too. */
  readonly release?: number;
  readonly target?: Target;
  readonly verdict: "met" | "missed" | "";
}

/** The figures of a bench, one entry for each round. */
export interface Result {
  readonly bench: string;
  readonly rounds: readonly Figures[];
  readonly releaseRounds?: readonly Figures[];
}

/** Returns a table row for each measured figure, in the order of the benchmarks. */
export function rowsOf(
  measurements: readonly Measurement[],
  results: readonly Result[],
): readonly Row[] {
  const rows = measurements.flatMap(({ name, targets }) => {
    const { rounds = [], releaseRounds = [] } = results.find(({ bench }) => bench === name) ?? {};
    const names = new Set(rounds.flatMap((figures) => Object.keys(figures) as FigureName[]));
    names.delete("checksum");
    return [...names].map((figure) => {
      const valuesIn = (some: readonly Figures[]) => some.flatMap((one) => one[figure] ?? []);
      return rowOf(name, figure, valuesIn(rounds), targets[figure], valuesIn(releaseRounds));
    });
  });
  return [...rows, ...growthOf(rows)];
}

function rowOf(
  bench: string,
  figure: FigureName,
  values: readonly number[],
  target: Target | undefined,
  releaseValues: readonly number[] = [],
): Row {
  const release = median(releaseValues);
  const row = { bench, figure, values, ...(releaseValues.length > 0 && { release }) };
  if (target === undefined) return { ...row, verdict: "" };
  const wantsMore = BETTER[figure] === "more";
  const bound = target === "release" ? release * (wantsMore ? 1 - NOISE : 1 + NOISE) : target;
  if (Number.isNaN(bound)) return { ...row, target, verdict: "" };
  const met = wantsMore ? median(values) >= bound : median(values) <= bound;
  return { ...row, target, verdict: met ? "met" : "missed" };
}

/**
 * Returns how much more a point costs with ten times as many series, if both sizes were measured.
 */
function growthOf(rows: readonly Row[]): readonly Row[] {
  const costs = rows.filter(({ figure }) => figure === "ns CPU per point of a known series");
  return costs.flatMap(({ bench, values }) => {
    const tenth = costs.find((row) => `${row.bench}0` === bench);
    if (tenth === undefined) return [];
    const ratio = median(values) / median(tenth.values);
    return rowOf(bench, "times the cost at a tenth of the series", [ratio], GROWTH_MAX);
  });
}

/** `values` must be sorted in ascending order. Returns NaN for an empty list. */
export function quantile(sorted: readonly number[], share: number): number {
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? Number.NaN;
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const upper = Math.floor(sorted.length / 2);
  const [a = Number.NaN, b = Number.NaN] = [
    sorted[Math.ceil(sorted.length / 2) - 1],
    sorted[upper],
  ];
  return (a + b) / 2;
}

/** Three significant digits: 1,234,567 as `1.23 M`, 45,678 as `45.7 k`, 0.0012 as `0.0012`. */
export function shortNumber(value: number): string {
  if (value >= 1e6) return `${(value / 1e6).toFixed(2)} M`;
  if (value >= 1e4) return `${(value / 1e3).toFixed(value < 1e5 ? 1 : 0)} k`;
  return String(Number(value.toPrecision(3)));
}

const HEAD = ["bench", "figure", "median", "min–max", "÷ release", "target", ""] as const;

function cells({ bench, figure, values, release, target, verdict }: Row): readonly string[] {
  const [least, most] = [Math.min(...values), Math.max(...values)].map(shortNumber);
  const spread = values.length > 1 ? `${least}–${most}` : "";
  const ratio = release ? (median(values) / release).toFixed(2) : "";
  const aim = typeof target === "number" ? shortNumber(target) : (target ?? "");
  return [bench, figure, shortNumber(median(values)), spread, ratio, aim, verdict];
}

/** Formats the rows as a table for the terminal. */
export function textTable(rows: readonly Row[]): string {
  const all = [HEAD, ...rows.map(cells)];
  const widths = HEAD.map((_, i) => Math.max(...all.map((row) => row[i]?.length ?? 0)));
  return all
    .map((row) =>
      row
        .map((cell, i) => (i < 2 ? cell.padEnd(widths[i] ?? 0) : cell.padStart(widths[i] ?? 0)))
        .join("  ")
        .trimEnd(),
    )
    .join("\n");
}

/** Formats the figures that have a target or appear in the README as a Markdown table. */
export function markdownTable(rows: readonly Row[]): string {
  const isHeadline = (row: Row): boolean =>
    HEADLINES.some(([bench, figure]) => bench === row.bench && figure === row.figure);
  const benches = Map.groupBy(
    rows.filter((row) => row.target !== undefined || isHeadline(row)),
    ({ bench }) => bench,
  );
  const lines = [...benches].map(([bench, own]) => {
    const figures = own.map(({ figure, values }) => `${figure}: ${shortNumber(median(values))}`);
    return `| ${bench} | ${figures.join(", ")} |`;
  });
  return ["| Benchmark | Results |", "| --- | --- |", ...lines].join("\n");
}

/** Parts of README that stand in the manual already: the list of its pages, and the headline figures. */

import { readFileSync } from "node:fs";

/** The list of pages, with links from the top of the repository. */
export function pageTable(): string {
  const [table = ""] =
    /^\| page \|[\s\S]*?(?=\n\n)/m.exec(readFileSync("docs/README.md", "utf8")) ?? [];
  return table.replaceAll("](", "](docs/");
}

/** Bench and figure, as they are in the table of figures → what README calls it. */
const HEADLINES: readonly (readonly [bench: string, figure: string, shown: string])[] = [
  ["filter", "points/CPU-s", "points a second and core through a filter and an alert"],
  ["windows", "points/CPU-s", "… through windows and averages"],
  [
    "latency-20000",
    "alert p50 ms",
    "ms from a point to its alert, half of them, beside 20,000 points/s",
  ],
  ["latency-20000", "alert p99 ms", "… 99 of 100"],
  ["start", "ms to /ping", "ms to start"],
  ["start", "MiB idle", "MiB at rest"],
];

export function headlineFigures(): string {
  const figures = readFileSync("docs/performance.md", "utf8");
  const rows = HEADLINES.map(([bench, figure, shown]) => {
    const row = figures.split("\n").find((line) => line.startsWith(`| ${bench} | `)) ?? "";
    const [, median] = row.split(`${figure}: `).flatMap((part) => part.split(/, | \|/, 1));
    if (median === undefined) throw new Error(`docs/performance.md has no ${bench}, ${figure}`);
    return `| ${median} | ${shown} |`;
  });
  return [
    "| | |",
    "|---|---|",
    ...rows,
    "",
    "All [figures](docs/performance.md), and how they were measured.",
  ].join("\n");
}

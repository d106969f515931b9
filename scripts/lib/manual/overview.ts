/** Generates the parts of the README that repeat the manual: the quick start and the headline figures. */

import { readFileSync } from "node:fs";
import { table } from "./markdown.ts";

/** The first step of the tutorial. GitHub highlights TICKscript best as JavaScript. */
export function quickStart(): string | undefined {
  const tutorial = readFileSync("docs/getting-started.md", "utf8");
  const [, step] = /^## Start the server\n\n(.*?)^## /ms.exec(tutorial) ?? [];
  return step?.replace(/^<!--.*\n/gm, "").replace(/^```tick.*/m, "```js");
}

/** The bold sentence with which the section on capacity begins. */
export function capacity(): string | undefined {
  return /^## Capacity\n\n\*\*(.*?)\*\*/ms.exec(readFileSync("docs/performance.md", "utf8"))?.[1];
}

/** The first two values select a figure in the benchmark table. */
export const HEADLINES: readonly (readonly [
  bench: string,
  figure: string,
  label: string,
  unit: string,
])[] = [
  ["fleet", "% of a core", "CPU for 5,000 Telegraf hosts and 36 rules", "% of a core"],
  ["fleet", "MB written per minute", "Disk writes for that fleet", "MB per minute"],
  [
    "latency-20000",
    "alert p50 ms",
    "Latency from data point to notification at 20,000 points/s, p50",
    "ms",
  ],
  [
    "latency-20000",
    "alert p99 ms",
    "Latency from data point to notification at 20,000 points/s, p99",
    "ms",
  ],
  ["start", "ms to /ping", "Startup time", "ms"],
  ["start", "MiB idle", "Memory of an idle standalone server", "MiB"],
];

export function headlineFigures(): string {
  const figures = readFileSync("docs/performance.md", "utf8");
  const rows = HEADLINES.map(([bench, figure, label, unit]) => {
    const row = figures.split("\n").find((line) => line.startsWith(`| ${bench} | `)) ?? "";
    const [, median] = row.split(`${figure}: `).flatMap((part) => part.split(/, | \|/, 1));
    if (median === undefined) throw new Error(`docs/performance.md has no ${bench}, ${figure}`);
    return [label, `${median} ${unit}`];
  });
  const more =
    "See [Sizing and performance](docs/performance.md) for the hardware, the method and more figures.";
  return `${table(["Measurement", "Result"], rows)}\n\n${more}`;
}

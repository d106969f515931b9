/**
 * Runs the benchmarks, and prints their medians and targets. It also updates `bench/latest.json`
 * and the table in the manual.
 *
 * Only the results of the selected benchmarks are replaced, so one figure can be measured again on
 * its own. Results of trial runs (`--scale`, `--members`) are not saved.
 */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { parseArgs } from "node:util";
import { BINARY } from "../lab/lab.ts";
import { installServers } from "../lib/servers.ts";
import { AGED_BENCHES } from "./aged/bench-aged.ts";
import { COMPANY_BENCHES } from "./bench-company.ts";
import { DATABASE_BENCHES } from "./bench-databases.ts";
import {
  type Figures,
  type Measurement,
  markdownTable,
  type Result,
  rowsOf,
  shortNumber,
  textTable,
} from "./bench-figures.ts";
import { KAFKA_BENCHES } from "./bench-kafka.ts";
import { LATENCY_BENCHES } from "./bench-latency.ts";
import { LIFECYCLE_BENCHES } from "./bench-lifecycle.ts";
import { LOAD_BENCHES } from "./bench-load.ts";
import { OVERLOAD_BENCHES } from "./bench-overload.ts";
import { PAGE_BENCHES } from "./bench-pages.ts";
import { roundOfRelease } from "./bench-release.ts";
import { SOURCE_LIST_BENCH } from "./bench-source-list.ts";
import { SQL_BENCHES } from "./bench-sql.ts";
import { WRITER_BENCHES } from "./bench-writers.ts";
import { CAPACITY_BENCHES } from "./capacity/bench-capacity.ts";
import { MEMBER_MEMORY_BENCH } from "./failover/bench-failover.ts";
import { FLEET_BENCH, LONG_FLEET_BENCH } from "./fleet/bench-fleet.ts";
import { FLEET_EDIT_BENCH } from "./fleet/bench-fleet-edit.ts";
import { AGENT_OVERLOAD_BENCHES } from "./overload/bench-agents.ts";
import { ALERT_LIFE_BENCH } from "./peers/bench-alert-life.ts";
import { KAFKA_MEMBERS_BENCH } from "./peers/bench-kafka-members.ts";
import { LIVE_FLEET_BENCH } from "./peers/bench-live-fleet.ts";
import { RECORDING_BENCH } from "./peers/bench-recording.ts";
import { UPSTREAM_BENCH } from "./peers/bench-upstream.ts";
import { VMALERT_BENCH, VMALERT_VARIANTS } from "./peers/bench-vmalert.ts";
import { PEER_ARGUMENTS, peerVersions, usePeers } from "./peers/programs.ts";
import { CHURN_BENCH } from "./scale/bench-churn.ts";
import { STORM_BENCHES } from "./scale/bench-posts.ts";
import { SCALE_BENCHES } from "./scale/bench-scale.ts";

const USUAL_BENCHES: readonly Measurement[] = [
  FLEET_BENCH,
  FLEET_EDIT_BENCH,
  SOURCE_LIST_BENCH,
  ...LOAD_BENCHES,
  ...KAFKA_BENCHES,
  ...DATABASE_BENCHES,
  ...SQL_BENCHES,
  ...LATENCY_BENCHES,
  ...WRITER_BENCHES,
  ...LIFECYCLE_BENCHES,
  MEMBER_MEMORY_BENCH,
  ...OVERLOAD_BENCHES,
  ...PAGE_BENCHES,
  ...COMPANY_BENCHES,
];

const SUITES = {
  run: USUAL_BENCHES,
  aged: AGED_BENCHES,
  scale: SCALE_BENCHES,
  capacity: CAPACITY_BENCHES,
  overload: AGENT_OVERLOAD_BENCHES,
  churn: [CHURN_BENCH],
  peers: [
    LIVE_FLEET_BENCH,
    UPSTREAM_BENCH,
    ALERT_LIFE_BENCH,
    ...STORM_BENCHES,
    VMALERT_BENCH,
    RECORDING_BENCH,
    KAFKA_MEMBERS_BENCH,
  ],
} as const;

export const MEASUREMENTS: readonly Measurement[] = [
  ...Object.values(SUITES).flat(),
  LONG_FLEET_BENCH,
  ...VMALERT_VARIANTS,
];

export const RUN_ARGUMENTS = {
  "--rounds": "how often each bench is run; the table gives medians (3)",
  "--only": "names of benches, with commas; `list` prints all",
  "--scale": "share of the usual points, tasks, series and seconds (1); trial runs are not kept",
  "--docs": "also rewrites the table in docs/performance.md from bench/latest.json",
  "--release": "the binary of the last release, which then runs after each round for comparison",
  ...PEER_ARGUMENTS,
} as const;

const LATEST = "bench/latest.json";
const PAGE = "docs/performance.md";
const ROUNDS = 3;
const TABLE = /(<!-- speed -->\n)[\s\S]*(<!-- \/speed -->)/;

/** A saved result, with details of the run that produced it. */
interface Kept extends Result {
  readonly when: string;
  readonly build: string;
  readonly machine: string;
}

export function listBenches(): void {
  const width = Math.max(...MEASUREMENTS.map(({ name }) => name.length)) + 2;
  for (const { name, what } of MEASUREMENTS) console.log(`${name.padEnd(width)}${what}`);
}

/**
 * Runs a suite, or the benchmarks in `--only`, and prints the results. Returns the number of failed
 * benchmarks.
 */
export async function benchRun(
  suite: keyof typeof SUITES,
  args: readonly string[],
): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      rounds: { type: "string", default: String(ROUNDS) },
      only: { type: "string" },
      scale: { type: "string", default: "1" },
      members: { type: "string", default: "1" },
      docs: { type: "boolean", default: false },
      release: { type: "string" },
      upstream: { type: "string" },
      alertmanager: { type: "string" },
      vmalert: { type: "string" },
    },
  });
  usePeers(values);
  const [rounds, scale] = [positive("--rounds", values.rounds), positive("--scale", values.scale)];
  const members = positive("--members", values.members);
  const usual = SUITES[suite].map(({ name }) => name);
  const chosen = choose(values.only?.split(",") ?? usual);
  const origin = originOf();
  const measured: Kept[] = [];
  let failed = 0;
  for (const bench of chosen) {
    try {
      const releaseRounds: Figures[] = [];
      const figures = await roundsOf(bench, rounds, async () => {
        const own = await bench.run(scale, members);
        if (values.release !== undefined && !bench.runsRelease)
          releaseRounds.push(await roundOfRelease(values.release, bench.name, scale, members));
        if ((releaseRounds.at(-1) ?? own).checksum !== own.checksum)
          throw new Error("the release has other results");
        return own;
      });
      measured.push({ ...origin, bench: bench.name, rounds: figures, releaseRounds });
      if (scale === 1 && members === 1) keep(measured);
    } catch (error) {
      failed++;
      console.error(`FAILED ${bench.name}: ${error instanceof Error ? error.message : error}`);
    }
  }
  console.log(`${origin.machine}, ${origin.build}, ${rounds} rounds`);
  if (suite === "peers") console.log(peerVersions().join("; "));
  console.log(textTable(rowsOf(MEASUREMENTS, measured)));
  if (values.docs) writeFigures();
  return failed;
}

function positive(option: string, text: string): number {
  const value = Number(text);
  if (value > 0) return value;
  console.error(`${option} must be a number above 0, not ${text}`);
  return process.exit(2);
}

function choose(names: readonly string[]): readonly Measurement[] {
  const unknown = names.find((name) => MEASUREMENTS.every((bench) => bench.name !== name));
  if (unknown !== undefined) {
    console.error(`there is no bench ${unknown}; ./scripts/bench list prints all`);
    process.exit(2);
  }
  const chosen = MEASUREMENTS.filter(({ name }) => names.includes(name));
  if (chosen.some(({ missing }) => missing?.() !== undefined)) installServers();
  return chosen.filter(({ name, missing }) => {
    const reason = missing?.();
    if (reason !== undefined) console.error(`skip  ${name}: ${reason}`);
    return reason === undefined;
  });
}

async function roundsOf(
  bench: Measurement,
  rounds: number,
  run: () => Promise<Figures>,
): Promise<Figures[]> {
  const figures: Figures[] = [];
  for (let round = 1; round <= rounds; round++) {
    const values = await run();
    figures.push(values);
    const shown = Object.entries(values).map(([name, value]) => `${shortNumber(value)} ${name}`);
    console.error(`${bench.name} ${round}/${rounds}: ${shown.join(", ")}`);
  }
  return figures;
}

function originOf(): Omit<Kept, "bench" | "rounds"> {
  const [core] = cpus();
  const version = Bun.spawnSync([BINARY, "version"]).stdout.toString().trim().split("\n")[0] ?? "";
  const machine = `${cpus().length} × ${core?.model.trim()}`;
  return { when: new Date().toISOString(), build: version, machine };
}

function kept(): readonly Kept[] {
  return existsSync(LATEST) ? (JSON.parse(readFileSync(LATEST, "utf8")) as readonly Kept[]) : [];
}

function keep(measured: readonly Kept[]): void {
  const others = kept().filter(({ bench }) => measured.every((result) => result.bench !== bench));
  mkdirSync("bench", { recursive: true });
  writeFileSync(LATEST, `${JSON.stringify([...others, ...measured], undefined, 1)}\n`);
}

function writeFigures(): void {
  const results = kept().filter(({ bench }) => USUAL_BENCHES.some(({ name }) => name === bench));
  const machines = new Set(results.map(({ machine }) => machine));
  const rounds = Math.min(...results.map((result) => result.rounds.length));
  const method = rounds === 1 ? "One round" : `Medians of ${rounds} rounds`;
  const text = `${markdownTable(rowsOf(MEASUREMENTS, results))}\n\n${method} on ${[...machines].join("; ")}.`;
  writeFileSync(PAGE, withTable(readFileSync(PAGE, "utf8"), text));
}

/** Replaces the table between the document's markers. Throws if the markers are missing. */
export function withTable(document: string, table: string): string {
  if (!TABLE.test(document)) throw new Error("no markers <!-- speed --> and <!-- /speed -->");
  return document.replace(TABLE, (_, open: string, close: string) => `${open}${table}\n${close}`);
}

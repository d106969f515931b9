/**
 * `bench rules`: measures whether the cost of a point grows with the total number of rules, when
 * only ten rules match its host.
 *
 * The tasks either share a template and differ in their vars, or have separate scripts that differ
 * only in constants. They are written directly to the database, so startup time is measured too.
 * One load writes points of a single host, whose rules stay in the CPU caches. The other writes
 * points of all hosts, which causes cache misses.
 */

import { join } from "node:path";
import { parseArgs } from "node:util";
import { systemClock } from "#daemon/process/system.ts";
import { silentLog } from "#lib/log.ts";
import { SqliteStore } from "#storage/sqlite.ts";
import { put } from "#storage/store.ts";
import { type StoredTask, taskKind, templateKind } from "#tasks/task-store.ts";
import { BASE_TIME_MS, until } from "../lab/lab.ts";
import { drive } from "./bench-client.ts";
import { BenchDaemon, DATABASE } from "./bench-daemon.ts";
import { feedsOf, sizeOf } from "./bench-load.ts";

const COUNTS = [10, 1_000, 10_000, 100_000];
const RULES_PER_HOST = 10;
const POINTS = 400_000;
/** Fewer points are written to all hosts, because cache misses make each point slower. */
const SPREAD_POINTS = 100_000;
const START_BOUND_MS = 600_000;
/** Tasks written in one commit. */
const CHUNK = 10_000;

const TEMPLATE = "rule";
const SCRIPT = `var host string
var limit = 90.0

stream
    |from()
        .measurement('cpu')
        .groupBy('host')
        .where(lambda: "host" == host AND "usage_user" > limit)
    |alert()
        .crit(lambda: "usage_user" > 99.9)
        .stateChangesOnly()
        .topic('rules')
`;

export const RULES_ARGUMENTS = {
  "--tasks": `how many rules for bench rules (${COUNTS.join(",")})`,
  "--texts": "each rule of bench rules has a text of its own instead of a template's",
} as const;

/** Prints a line for each number of rules. */
export async function benchRules(args: readonly string[]): Promise<void> {
  const options = { tasks: { type: "string" }, texts: { type: "boolean" } } as const;
  const { values } = parseArgs({ args: [...args], options });
  const counts = values.tasks?.split(",").map(Number) ?? COUNTS;
  const start = ["s until all run", "s of CPU", "MiB", "KiB each"];
  print(["rules", ...start, "ns CPU per point", "… of all hosts"]);
  for (const count of counts) print(await measure(count, values.texts === true));
}

function print(cells: readonly string[]): void {
  console.log(cells.map((cell) => cell.padStart(16)).join("  "));
}

async function measure(count: number, hasTexts: boolean): Promise<string[]> {
  await using daemon = await BenchDaemon.start();
  const empty = daemon.memoryMiB();
  await daemon.stop("SIGTERM");
  await seed(join(daemon.directory, "kapacitor.db"), count, hasTexts);
  const begin = performance.now();
  await daemon.restart();
  // Tasks start in the order of their IDs.
  await until(`${count} rules run`, () => isRunning(daemon, count - 1), START_BOUND_MS);
  const seconds = (performance.now() - begin) / 1000;
  const cpu = daemon.cpuSeconds();
  const memory = daemon.memoryMiB();
  const one = await costOf(daemon, 1, POINTS);
  const all = await costOf(daemon, Math.max(1, count / RULES_PER_HOST), SPREAD_POINTS);
  return [
    count.toLocaleString("en"),
    seconds.toFixed(2),
    cpu.toFixed(2),
    memory.toFixed(0),
    (((memory - empty) * 1024) / count).toFixed(1),
    one.toFixed(0),
    all.toFixed(0),
  ];
}

async function isRunning(daemon: BenchDaemon, task: number): Promise<boolean> {
  const answer = await daemon.request(`/tasks/${idOf(task)}?fields=executing`);
  return Reflect.get(Object(answer), "executing") === true;
}

/** Returns the CPU time per point in ns, with points spread over the given number of hosts. */
async function costOf(daemon: BenchDaemon, hosts: number, points: number): Promise<number> {
  const data = { measurements: ["cpu"], hosts, points };
  const size = sizeOf(data, 1);
  const before = await collected(daemon);
  await drive(daemon.url, feedsOf(data, size));
  const start = daemon.cpuSeconds();
  await drive(daemon.url, feedsOf(data, size, { firstRound: size.rounds }));
  const cost = (daemon.cpuSecondsSince(start) * 1e9) / size.each;
  const seen = (await collected(daemon)) - before;
  if (seen !== 2 * size.each) throw new Error(`a rule counted ${seen} of ${2 * size.each} points`);
  return cost;
}

/** Points that the first rule has counted. */
async function collected(daemon: BenchDaemon): Promise<number> {
  return (await daemon.counters(idOf(0)))["from1"]?.["collected"] ?? 0;
}

const idOf = (task: number): string => `rule-${String(task).padStart(6, "0")}`;

async function seed(path: string, count: number, hasTexts: boolean): Promise<void> {
  const store = SqliteStore.open(path, [taskKind, templateKind], systemClock, silentLog);
  const stamp = new Date(BASE_TIME_MS).toISOString();
  const common = {
    type: "stream",
    script: SCRIPT,
    error: "",
    created: stamp,
    modified: stamp,
  } as const;
  await store.commit([put(templateKind, TEMPLATE, { id: TEMPLATE, ...common })]);
  for (let from = 0; from < count; from += CHUNK) {
    const size = Math.min(CHUNK, count - from);
    const tasks = Array.from({ length: size }, (_, i): StoredTask => {
      const host = `host-${String(Math.floor((from + i) / RULES_PER_HOST)).padStart(6, "0")}.example.net`;
      const limit = 80 + ((from + i) % RULES_PER_HOST) + 0.5;
      return {
        ...common,
        id: idOf(from + i),
        status: "enabled",
        lastEnabled: stamp,
        dbrps: [{ db: DATABASE, rp: "autogen" }],
        ...(hasTexts ? textWith(host, limit) : templateWith(host, limit)),
      };
    });
    await store.commit(tasks.map((task) => put(taskKind, task.id, task)));
  }
  await store.close();
}

type Rule = Pick<StoredTask, "templateId" | "script" | "vars">;

function templateWith(host: string, limit: number): Rule {
  const vars = {
    host: { type: "string", value: host, description: "" },
    limit: { type: "float", value: limit, description: "" },
  };
  return { templateId: TEMPLATE, script: SCRIPT, vars };
}

function textWith(host: string, limit: number): Rule {
  const script = SCRIPT.replace("var host string", `var host = '${host}'`);
  return { templateId: "", script: script.replace("limit = 90.0", `limit = ${limit}`), vars: {} };
}

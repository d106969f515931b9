/** Benchmarks of startup, idle memory, task definition, and restarts with a large state. */

import { until } from "../lab/lab.ts";
import { drive, post } from "./bench-client.ts";
import { BenchDaemon } from "./bench-daemon.ts";
import type { Figures, Measurement, Targets } from "./bench-figures.ts";
import { WRITE_PATH } from "./bench-load.ts";

/** Idle memory is read after this time, when the startup garbage is gone and periodic work has run. */
const IDLE_MS = 60_000;
const RUNNING_BOUND_MS = 120_000;
/** The numbers of tasks that are defined before and during the measurement. */
const TEXTS_BEFORE = 1_000;
const TEXTS = 9_000;
const AT_ONCE = 16;
const IDS_PER_TASK = 100;
const WRITERS = 8;

async function start(scale: number): Promise<Figures> {
  await using daemon = await BenchDaemon.start();
  await daemon.stop("SIGTERM");
  const ms = await daemon.restart();
  await Bun.sleep(IDLE_MS * Math.min(1, scale));
  return { "ms to /ping": ms, "MiB idle": daemon.memoryMiB() };
}

async function define(scale: number): Promise<Figures> {
  await using daemon = await BenchDaemon.start();
  const tasks = Math.max(10, Math.round(1_000 * scale));
  // The code that the daemon loads for its first task must not count as a cost of each task.
  await daemon.define("first", "stream|from()|window().period(1s).every(1s)|mean('v')|alert()");
  const memory = daemon.memoryMiB();
  const cpu = daemon.cpuSeconds();
  for (let i = 0; i < tasks; i++) {
    await daemon.define(
      `t${i}`,
      `stream|from().measurement('m${i}').groupBy('host')|window().period(10s).every(10s)
        |mean('usage_user').as('m')|eval(lambda: "m" * 2.0).as('x').keep()
        |alert().crit(lambda: "x" > ${i}.0).stateChangesOnly()`,
    );
  }
  const perTask = {
    "ms CPU per task": ((daemon.cpuSeconds() - cpu) * 1000) / tasks,
    "KiB per task": ((daemon.memoryMiB() - memory) * 1024) / tasks,
  };
  await daemon.stop("SIGTERM");
  return { ...perTask, ...(await restarted(daemon, tasks + 1)) };
}

/** Generates a distinct script for each rule, as a form-based tool would. */
function ruleText(rule: number): string {
  const host = `host-${Math.floor(rule / 10)}.example.net`;
  return `var name = 'rule ${rule}'
var message = '{{ .ID }} is {{ .Level }}'
var where = lambda: ("host" == '${host}')
var crit = ${80 + (rule % 10)}

var data = stream
    |from()
        .measurement('cpu')
        .groupBy([])
        .where(where)
    |eval(lambda: "usage_user")
        .as('value')

var trigger = data
    |alert()
        .id(name)
        .message(message)
        .crit(lambda: "value" > crit)
        .stateChangesOnly()

trigger
    |httpOut('output')
`;
}

async function defineTexts(scale: number): Promise<Figures> {
  await using daemon = await BenchDaemon.start();
  const first = Math.round(TEXTS_BEFORE * scale);
  const last = first + Math.round(TEXTS * scale);
  let next = 0;
  const defineTo = async (end: number): Promise<void> => {
    while (next < end) await daemon.define(`rule-${next}`, ruleText(next++));
  };
  const all = (end: number) => Promise.all(Array.from({ length: AT_ONCE }, () => defineTo(end)));
  await all(first);
  const [memory, cpu, begin] = [daemon.memoryMiB(), daemon.cpuSeconds(), performance.now()];
  await all(last);
  const tasks = last - first;
  return {
    "ms per task": (performance.now() - begin) / tasks,
    "ms CPU per task": ((daemon.cpuSeconds() - cpu) * 1000) / tasks,
    "KiB per task": ((daemon.memoryMiB() - memory) * 1024) / tasks,
  };
}

/** Restarts the daemon and waits until all tasks run. */
async function restarted(daemon: BenchDaemon, tasks: number): Promise<Figures> {
  const begin = performance.now();
  const ping = await daemon.restart();
  await until(
    `${tasks} tasks run`,
    async () => {
      const running = listIn(await daemon.request("/tasks?fields=executing&limit=-1"), "tasks");
      return running.filter((task) => Reflect.get(Object(task), "executing")).length === tasks;
    },
    RUNNING_BOUND_MS,
  );
  return { "ms to /ping": ping, "ms until all run": performance.now() - begin };
}

function listIn(body: unknown, key: string): readonly unknown[] {
  const list: unknown = Reflect.get(Object(body), key);
  return Array.isArray(list) ? list : [];
}

/**
 * Raises one critical alert per ID and topic, and checks that a restart restores all their states.
 */
async function states(count: number): Promise<Figures> {
  await using daemon = await BenchDaemon.start();
  const tasks = Math.ceil(count / IDS_PER_TASK);
  for (let i = 0; i < tasks; i++) {
    await daemon.define(
      `t${i}`,
      `stream|from().measurement('m${i}').groupBy('host')|alert().topic('topic${i}')
        .id('{{ index .Tags "host" }}').crit(lambda: "v" > 0.0).stateChangesOnly()`,
    );
  }
  const bodies = Array.from({ length: tasks }, (_, i) => {
    const lines = Array.from(
      { length: IDS_PER_TASK },
      (_, host) => `m${i},host=host-${host}.example.net v=1 1700000000000000000\n`,
    );
    return post(WRITE_PATH, new TextEncoder().encode(lines.join("")), IDS_PER_TASK);
  });
  const feeds = Array.from({ length: WRITERS }, (_, writer) =>
    bodies.filter((_, i) => i % WRITERS === writer),
  );
  const { seconds } = await drive(daemon.url, feeds);
  const peak = daemon.memoryMiB("peak");
  await daemon.stop("SIGTERM");
  const again = await restarted(daemon, tasks);
  for (const topic of ["topic0", `topic${tasks - 1}`]) {
    const kept = listIn(await daemon.request(`/alerts/topics/${topic}/events`), "events").length;
    if (kept !== IDS_PER_TASK) throw new Error(`${topic} has ${kept} states after the restart`);
  }
  return { "ms until stored": seconds * 1000, "MiB peak": peak, ...again };
}

function stored(count: number, targets: Targets): Measurement {
  return {
    name: `stored-${count}`,
    what: `${count.toLocaleString("en")} alert states of ${count / IDS_PER_TASK} topics stored; restart with them`,
    targets,
    run: (scale) => states(Math.max(IDS_PER_TASK, count * scale)),
  };
}

export const LIFECYCLE_BENCHES: readonly Measurement[] = [
  {
    name: "start",
    what: "start of an empty daemon, and its memory after an idle minute",
    targets: { "ms to /ping": "release", "MiB idle": 85 },
    run: start,
  },
  {
    name: "define-1000",
    what: "1,000 tasks defined over the API; restart with them",
    targets: {
      "ms CPU per task": "release",
      "KiB per task": "release",
      "ms until all run": "release",
    },
    run: define,
  },
  {
    name: "define-texts",
    what: "9,000 tasks after 1,000 others, each with a text of its own, 16 requests at once",
    targets: { "ms per task": "release", "ms CPU per task": "release", "KiB per task": "release" },
    run: defineTexts,
  },
  stored(50_000, { "ms until stored": "release", "ms until all run": "release" }),
  stored(100_000, {}),
];

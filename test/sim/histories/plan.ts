/** The plan of one run: tasks, handlers, the level of each alert at each tick, and disturbances. */

import { CRITICAL, type Level, OK, WARNING } from "#alert/level.ts";
import { SeededRandom } from "#lib/random.ts";
import type { Fault } from "./receivers.ts";

/** Each host writes one point for each task at every tick. */
export const TICK_MS = 1_000;

/** `each` raises an event for every point that is not OK, and `changes` has `stateChangesOnly`. */
export const TASKS = ["each", "changes"] as const;
export type TaskId = (typeof TASKS)[number];

/** The hosts, which are also the alert IDs, with their `dc` tags. */
export const DC_OF: Readonly<Record<string, string>> = { a: "eu", b: "eu", c: "us" };

/** Match expressions, with the levels that they accept. */
export const MATCHES = {
  "": [OK, WARNING, CRITICAL],
  "changed() == TRUE": [OK, WARNING, CRITICAL],
  "level() == CRITICAL": [CRITICAL],
  "level() == CRITICAL OR level() == OK": [OK, CRITICAL],
  "changed() == TRUE AND level() != WARNING": [OK, CRITICAL],
} satisfies Record<string, readonly Level[]>;

export interface HandlerPlan {
  /** Also the name of its first receiver. */
  readonly id: string;
  readonly task: TaskId;
  readonly match: keyof typeof MATCHES;
  /** It is in the script, and has no other settings. */
  readonly isInline?: true;
  readonly keep?: "all";
  readonly group?: {
    readonly by: "topic" | readonly ["dc"];
    readonly wait: string;
    readonly interval: string;
  };
  readonly afterMs?: number;
  readonly repeatMs?: number;
}

export interface Series {
  readonly task: TaskId;
  readonly host: string;
  /** By tick. The last level stays. */
  readonly levels: readonly Level[];
}

type Action =
  | { readonly kind: "silence"; readonly task: TaskId; readonly host?: string }
  | { readonly kind: "ack"; readonly task: TaskId; readonly host: string }
  | { readonly kind: "inhibit"; readonly host: string }
  | { readonly kind: "receiver"; readonly handler: string; readonly fault: Fault }
  /** `edit` keeps the receiver, `move` changes it, and `redefine` deletes the handler for a while. */
  | { readonly kind: "edit" | "move" | "redefine"; readonly handler: string }
  /** A `late` member gets its points at the end of the disturbance. */
  | { readonly kind: "kill" | "late"; readonly member: number }
  /** `restart` is a graceful shutdown, and `pause` is SIGSTOP. */
  | { readonly kind: "restart" | "pause"; readonly member: number }
  /** The member still gets points and reaches the receivers. */
  | { readonly kind: "partition"; readonly member: number };

/** Times count from the first tick. */
export type Disturbance = Action & { readonly atMs: number; readonly forMs: number };

export const KINDS = [
  "silence",
  "ack",
  "inhibit",
  "receiver",
  "edit",
  "move",
  "redefine",
  "kill",
  "late",
] as const satisfies readonly Action["kind"][];

export interface Plan {
  readonly seed: number;
  readonly members: number;
  readonly redundancy?: number;
  readonly handlers: readonly HandlerPlan[];
  readonly series: readonly Series[];
  readonly disturbances: readonly Disturbance[];
  /** The writer repeats a failed write, as Telegraf does. Otherwise it drops it, as InfluxDB does. */
  readonly isWriteRetried: boolean;
  /** A root cause gets a point only when its level changes, and at every tenth tick. */
  readonly isCauseSparse?: boolean;
  /** The time after the last tick of `series` until the histories are checked. */
  readonly calmMs: number;
  /** Kills the member that performs this storage operation, counted from the first tick. */
  readonly killAtOperation?: number;
  /** Every member stalls again and again for up to this long, as on an overloaded machine. */
  readonly stallMaxMs?: number;
}

const TICKS = 50;
const HANDLERS_PER_TASK = 6;
/** Covers the longest disturbance, the longest backoff and a sweep. */
const CALM_MS = 130_000;

export function randomPlan(seed: number, members: number): Plan {
  const random = new SeededRandom(seed * 2 + members);
  const handlers = TASKS.flatMap((task): HandlerPlan[] => [
    { id: `${task}-inline`, task, match: "", isInline: true },
    ...Array.from({ length: HANDLERS_PER_TASK }, (_, i) => randomHandler(random, task, i)),
  ]);
  const series = TASKS.flatMap((task) =>
    Object.keys(DC_OF).map((host) => ({ task, host, levels: randomLevels(random) })),
  );
  const disturbances: Disturbance[] = KINDS.filter(() => random.float() < 0.45)
    .flatMap((kind) => Array.from({ length: 1 + random.below(4) }, () => kind))
    .map((kind) => ({
      ...randomAction(random, kind, handlers, members),
      atMs: random.below(TICKS * TICK_MS),
      forMs: 200 + random.below(kind === "kill" || kind === "late" ? 9_000 : 20_000),
    }));
  const isWriteRetried = random.float() < 0.6;
  disturbances.push(...randomOutages(random, members));
  disturbances.sort((a, b) => a.atMs - b.atMs);
  return { seed, members, handlers, series, disturbances, isWriteRetried, calmMs: CALM_MS };
}

/**
 * A plan for three members on an overloaded machine, with several outages in a row. With `editsScripts`,
 * members run different scripts for a while, which can repeat and reorder notifications.
 */
export function overloadedPlan(seed: number, { editsScripts = false } = {}): Plan {
  const isInScript = (one) => one.handler?.endsWith("inline");
  const plan = randomPlan(seed, 3);
  const random = new SeededRandom(~seed);
  const handlers = plan.handlers.map((one): HandlerPlan => {
    const { id, task, match } = one;
    return one.isInline || random.float() < 0.6 ? one : { id, task, match, keep: "all" };
  });
  const disturbances: Disturbance[] = (["silence", "silence", "receiver", "receiver"] as const)
    .map((kind) => ({
      ...randomAction(random, kind, handlers, 3),
      atMs: random.below(TICKS * TICK_MS),
      forMs: 1_000 + random.below(9_000),
    }))
    .concat(
      plan.disturbances.filter(
        (one) => !("member" in one) && (random.float() < 0.3 || (editsScripts && isInScript(one))),
      ),
    )
    .filter((one) => editsScripts || one.kind === "receiver" || !isInScript(one));
  for (
    let atMs = random.below(10_000);
    atMs < TICKS * TICK_MS;
    atMs += 6_000 + random.below(9_000)
  ) {
    const kind = pick(random, ["kill", "restart", "pause"] as const);
    const members = kind === "kill" && random.float() < 0.3 ? [0, 1, 2] : [random.below(3)];
    for (const member of members) {
      disturbances.push({ kind, member, atMs, forMs: 1_000 + random.below(5_000) });
    }
  }
  disturbances.sort((a, b) => a.atMs - b.atMs);
  return { ...plan, handlers, disturbances, stallMaxMs: pick(random, [100, 400, 900]) };
}

/** A plan for three members with partitions, in which every second seed has two owners. */
export function partitionedPlan(seed: number): Plan {
  const plan = randomPlan(seed, 3);
  const random = new SeededRandom(~seed);
  const partitions = [0, 1].map((half): Disturbance => {
    const atMs = ((half + random.float()) * TICKS * TICK_MS) / 2;
    return { kind: "partition", member: random.below(3), atMs, forMs: 500 + random.below(15_000) };
  });
  // An edit takes effect on one side only, which only `split-edit-plan.ts` covers.
  const others = plan.disturbances.filter((one) => "member" in one || one.kind === "receiver");
  const disturbances = [...others, ...partitions].sort((a, b) => a.atMs - b.atMs);
  return { ...plan, disturbances, redundancy: 2 + (seed % 2) };
}

/**
 * A short partition that heals while one side is still sending older events to receivers that fail.
 * No later level change hides a wrong outcome.
 */
export function healingPlan(seed: number): Plan {
  const random = new SeededRandom(seed);
  const task = "changes";
  const series = Object.keys(DC_OF).map((host): Series => {
    const levels = Array.from({ length: 6 + random.below(4) }, () =>
      pick(random, [OK, WARNING, CRITICAL] as const),
    );
    return { task, host, levels };
  });
  const healMs = 8_000 + random.below(9_000);
  const handlers: HandlerPlan[] = [
    { id: "changes-inline", task, match: "", isInline: true },
    { id: "p", task, match: "" },
    { id: "k", task, match: "changed() == TRUE", keep: "all" },
    { id: "q", task, match: "changed() == TRUE" },
  ];
  const disturbances: Disturbance[] = [];
  const add = (action: Action, atMs: number, forMs: number) =>
    disturbances.push({ ...action, atMs, forMs });
  add({ kind: "partition", member: random.below(3) }, 1_900, healMs - 1_900);
  for (const { id: handler } of handlers.slice(1)) {
    const fault = random.float() < 0.7 ? "down" : "slow";
    add(
      { kind: "receiver", handler, fault },
      healMs - random.below(4_000),
      1_000 + random.below(6_000),
    );
  }
  if (random.float() < 0.5) add({ kind: "silence", task }, healMs + random.below(2_500), 5_000);
  const killMs = healMs + random.below(7_000);
  if (random.float() < 0.3) add({ kind: "pause", member: random.below(3) }, killMs - 1_500, 1_490);
  for (const member of random.float() < 0.8 ? [0, 1, 2] : [])
    add({ kind: "kill", member }, killMs, 1_500 + random.below(2_000));
  if (random.float() < 0.4)
    add({ kind: "restart", member: random.below(3) }, killMs + 4_500, 1_000);
  disturbances.sort((a, b) => a.atMs - b.atMs);
  return { seed, members: 3, handlers, series, disturbances, isWriteRetried: true, calmMs: 60_000 };
}

export function levelAt({ levels }: Series, tick: number): Level {
  return levels[Math.min(tick, levels.length - 1)] ?? OK;
}

export function escalates({ afterMs, repeatMs }: HandlerPlan): boolean {
  return afterMs !== undefined || repeatMs !== undefined;
}

/** The receiver of a handler after it has been moved `moves` times. */
export function receiverName(handler: string, moves: number): string {
  return `${handler}/${moves}`;
}

/** A graceful restart, a pause, and a crash of all members, which come back one by one. */
function randomOutages(random: SeededRandom, members: number): Disturbance[] {
  const outage = (kind: "restart" | "pause" | "kill", member: number, atMs: number) => {
    return { kind, member, atMs, forMs: 200 + random.below(kind === "pause" ? 7_000 : 3_000) };
  };
  const sometime = (): number => random.below(TICKS * TICK_MS);
  const crashMs = sometime();
  return [
    [outage("restart", random.below(members), sometime())],
    [outage("pause", random.below(members), sometime())],
    Array.from({ length: members }, (_, member) => outage("kill", member, crashMs)),
  ].flatMap((outages) => (random.float() < 0.3 ? outages : []));
}

function randomHandler(random: SeededRandom, task: TaskId, index: number): HandlerPlan {
  const match = pick(random, Object.keys(MATCHES) as HandlerPlan["match"][]);
  const by = pick(random, ["topic", ["dc"]] as const);
  const group = { by, wait: pick(random, ["1s", "3s"]), interval: pick(random, ["3s", "8s"]) };
  const afterMs = pick(random, [2_000, 6_000]);
  const settings = pick<Partial<HandlerPlan>>(random, [
    {},
    { keep: "all" },
    { group },
    { group },
    { afterMs },
    { afterMs, group },
    { repeatMs: 15_000 },
    { afterMs, repeatMs: 15_000 },
    { repeatMs: 15_000, group },
  ]);
  return { id: `${task}-${index}`, task, match, ...settings };
}

function randomLevels(random: SeededRandom): Level[] {
  const levels: Level[] = [OK];
  while (levels.length < TICKS) {
    const others = ([OK, WARNING, CRITICAL] as const).filter((level) => level !== levels.at(-1));
    const ticks = 1 + random.below(pick(random, [2, 6, 16]));
    levels.push(...new Array<Level>(ticks).fill(pick(random, others)));
  }
  return levels.slice(0, TICKS);
}

function randomAction(
  random: SeededRandom,
  kind: Action["kind"],
  handlers: readonly HandlerPlan[],
  members: number,
): Action {
  const task = pick(random, TASKS);
  const host = pick(random, Object.keys(DC_OF));
  const inScripts = handlers.filter(({ isInline }) => isInline);
  const inFiles = handlers.filter(({ isInline }) => !isInline);
  const isInScript = kind !== "redefine" && random.float() < 0.3;
  const handler = pick(random, isInScript ? inScripts : inFiles).id;
  switch (kind) {
    case "silence":
      return random.float() < 0.5 ? { kind, task } : { kind, task, host };
    case "ack":
      return { kind, task, host };
    case "inhibit":
      return { kind, host };
    case "receiver": {
      const fault = pick<Fault>(random, ["down", "down", "hangs", "slow", "mute"]);
      return { kind, fault, handler: random.float() < 0.5 ? "*" : handler };
    }
    case "kill":
    case "late":
    case "restart":
    case "pause":
      return { kind, member: random.below(members) };
    default:
      return { kind, handler };
  }
}

function pick<T>(random: SeededRandom, list: readonly T[]): T {
  return list[random.below(list.length)] as T;
}

/**
 * Plans whose timestamps do not show the order in which points arrive, crossed with member faults.
 * They are short, so that many seeds can run.
 */

import { SeededRandom } from "#lib/random.ts";
import {
  type Draw,
  FAULT_KINDS,
  type Fault,
  HOSTS,
  type Plan,
  RECOVERY_MS,
  type Sent,
  STREAM,
  THRESHOLDS,
} from "./plan.ts";

const SECONDS = 80;
/** Levels and senders are steady from here on, so that nothing is in flight at the end. */
const CALM_SECOND = SECONDS - 14;

const STATEFUL: Record<string, (draw: Draw) => string> = {
  reset: () => `${STREAM}|alert().crit(lambda: "v" > 1).critReset(lambda: "v" < 1)`,
  count: (draw) =>
    `${STREAM}|stateCount(lambda: "v" > 0)|alert().crit(lambda: "state_count" >= ${draw(2, 4)})`,
  average: (draw) => `${STREAM}|movingAverage('v', ${draw(2, 5)}).as('v')${THRESHOLDS}`,
};

class Dice {
  readonly #random: SeededRandom;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed ^ 0x3c6ef372);
  }

  readonly draw: Draw = (min, max) => min + this.#random.below(max - min + 1);

  pick<T>(items: readonly T[]): T {
    return items[this.draw(0, items.length - 1)];
  }
}

/** Faults either follow each other on any member, or overlap while one member keeps all points. */
function faultsOf(dice: Dice, members: number): Fault[] {
  const fault = (kind, member, atMs): Fault => ({
    kind,
    member,
    atMs,
    forMs: kind === "lost write" ? 1_000 : dice.draw(2_000, 12_000),
    skewMs: dice.pick([-90_000, -20_000, 90_000, 3_600_000]),
  });
  const kinds = [...FAULT_KINDS, "kill", "restart"];
  const first = fault(dice.pick(kinds), dice.draw(0, members - 1), dice.draw(10_000, 25_000));
  const next = (first.member + 1) % members;
  if (dice.draw(0, 1) === 0) {
    const atMs = first.atMs + first.forMs + RECOVERY_MS + dice.draw(0, 3_000);
    return [first, fault(dice.pick(kinds), next, atMs)];
  }
  const during = () => first.atMs + dice.draw(0, first.forMs);
  const second = fault("no data", first.member, during());
  return [first, second, fault(members > 2 ? dice.pick(kinds) : "clock", next, during())];
}

function basePlan(seed: number, members: number, dice: Dice): Plan {
  const [name, script] = dice.pick(Object.entries(STATEFUL));
  const values = new Map(
    HOSTS.map((host) => {
      const course = [0, 0, 0];
      while (course.length < SECONDS) {
        const others = [0, 1, 2].filter((value) => value !== course.at(-1));
        course.push(...Array(dice.draw(6, 14)).fill(dice.pick(others)));
      }
      return [host, course];
    }),
  );
  const isLocal = dice.draw(0, 2) === 0;
  return {
    seed,
    members,
    redundancy: 3,
    seconds: SECONDS,
    tasks: [
      { id: "threshold", script: STREAM + THRESHOLDS, isLocal },
      { id: name, script: script(dice.draw), isLocal },
    ],
    faults: faultsOf(dice, members),
    valueAt: (host, second) => values.get(host)[Math.min(second, CALM_SECOND)],
  };
}

/** Each sender's clock steps twice. Half of the senders round their timestamps, which then recur. */
function steppingClocks(seed: number, members: number): Plan {
  const dice = new Dice(seed);
  const plan = basePlan(seed, members, dice);
  const stepsOf = () => {
    const fraction = dice.pick([0, 0.25]);
    return [dice.draw(5, 30), dice.draw(31, CALM_SECOND)].map((second) => ({
      second,
      by: dice.pick([-3_600, -300, -20, -5, 20, 90, 3_600]) + fraction,
    }));
  };
  const steps = new Map(HOSTS.map((host) => [host, stepsOf()]));
  return {
    ...plan,
    // After a step back, a recovery waits for a minute, in which downtime does not count.
    seconds: SECONDS + 75,
    sends(host, second) {
      const past = steps.get(host).filter((step) => step.second <= second);
      const time = past.reduce((sum, { by }) => sum + by, second);
      return [{ time, value: plan.valueAt(host, second) }];
    },
  };
}

/** Now and then, a sender writes another value to a recent timestamp instead of a new point. */
function overwrites(seed: number, members: number): Plan {
  const dice = new Dice(seed);
  const plan = basePlan(seed, members, dice);
  const sentBy = (host) =>
    Array.from({ length: CALM_SECOND }, (_, second): Sent => {
      if (second < 8 || dice.draw(0, 11) > 0)
        return { time: second, value: plan.valueAt(host, second) };
      const time = second - dice.pick([1, 1, 2, 6]);
      return { time, value: (plan.valueAt(host, time) + dice.draw(1, 2)) % 3 };
    });
  const sent = new Map(HOSTS.map((host) => [host, sentBy(host)]));
  return {
    ...plan,
    sends: (host, time) => [sent.get(host)[time] ?? { time, value: plan.valueAt(host, time) }],
  };
}

/** Twice, each sender repeats its last points to all members before it sends the next one. */
function repeatedBatches(seed: number, members: number): Plan {
  const dice = new Dice(seed);
  const plan = basePlan(seed, members, dice);
  const repeatsOf = () =>
    new Map([dice.draw(12, 35), dice.draw(36, CALM_SECOND)].map((at) => [at, dice.draw(2, 12)]));
  const repeats = new Map(HOSTS.map((host) => [host, repeatsOf()]));
  return {
    ...plan,
    hasRepeats: true,
    sends(host, second) {
      const first = second - (repeats.get(host).get(second) ?? 0);
      const times = Array.from({ length: second - first + 1 }, (_, i) => first + i);
      return times.map((time) => ({ time, value: plan.valueAt(host, time) }));
    },
  };
}

/** Twice, each host's healthy points arrive late: a copy of its first write, or a backfill of yesterday. */
function oldPoints(seed: number, members: number): Plan {
  const dice = new Dice(seed);
  const plan = basePlan(seed, members, dice);
  const old = (): Sent[] => {
    const [first, length] = dice.pick([
      [0, 3],
      [-86_400, 20],
    ]);
    return Array.from({ length }, (_, i) => ({ time: first + i, value: 0 }));
  };
  const oldOf = () =>
    new Map([dice.draw(12, 35), dice.draw(36, CALM_SECOND - 6)].map((at) => [at, old()]));
  const sent = new Map(HOSTS.map((host) => [host, oldOf()]));
  return {
    ...plan,
    hasOldPoints: true,
    sends: (host, time) => [
      ...(sent.get(host).get(time) ?? []),
      { time, value: plan.valueAt(host, time) },
    ],
  };
}

/**
 * Every member loses other points in an outage, and then the members restart in turn or fail. Values
 * are steady around the outage, so any member's state gives the right levels, but a new one does not.
 */
function outage(seed: number, members: number): Plan {
  const dice = new Dice(seed);
  const plan = basePlan(seed, members, dice);
  const [from, to] = [8, 14];
  const losers = new Map(
    HOSTS.map((host) => [host, Array.from({ length: to }, () => dice.draw(0, members))]),
  );
  const rolling = Array.from({ length: members }, (_, i): Fault => {
    const [member, atMs] = [(seed + i) % members, 17_000 + 12_000 * i + dice.draw(0, 2_000)];
    return { kind: dice.pick(["restart", "kill"]), member, atMs, forMs: dice.draw(1_000, 4_000) };
  });
  const [period, every] = [dice.draw(4, 9), dice.draw(3, 7)];
  const window = `|window().period(${period}s).every(${every}s)|max('v').as('v')`;
  // Without the point that ends a window, even one server has another phase.
  const isSafe = (second) => second < from || second % every === 0;
  const later = plan.faults.map((fault) => ({ ...fault, atMs: fault.atMs + 6_000 }));
  return {
    ...plan,
    tasks: [...plan.tasks, { id: "window", script: STREAM + window + THRESHOLDS }],
    faults: dice.draw(0, 1) === 0 ? rolling : later,
    gets: (member, host, second) => isSafe(second) || losers.get(host)[second] !== member,
    valueAt: (host, second) => plan.valueAt(host, second < to + 2 ? 0 : Math.min(second, 60)),
  };
}

export const ORDER_PLANS = {
  clocks: steppingClocks,
  overwrites,
  twice: repeatedBatches,
  old: oldPoints,
  outage,
};

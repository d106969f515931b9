/** Hosts move between two partitions at random, under every stateful node, alone and chained. */

import { SeededRandom } from "#lib/random.ts";
import { type Draw, type Fault, type Plan, randomPlan, STREAM, THRESHOLDS } from "./plan.ts";

const HOSTS = ["a", "b", "c", "d"];
export const flagged = (condition) => `|eval(lambda: if(${condition}, 2.0, 0.0)).as('v')`;
const OTHER = "stream|from().measurement('n').groupBy('host')";

/** Each step turns `v` into a new `v`, which is 0 while the host is healthy and 2 once it is critical. */
export const STEPS: Record<string, (draw: Draw) => string> = {
  duration: (draw) =>
    `|stateDuration(lambda: "v" > 0.5)${flagged(`"state_duration" >= ${draw(3, 12)}`)}`,
  count: (draw) => `|stateCount(lambda: "v" > 0.5)${flagged(`"state_count" >= ${draw(2, 4)}`)}`,
  average: (draw) => `|movingAverage('v', ${draw(2, 5)}).as('v')`,
  sliding: (draw) => `|window().period(${draw(6, 15)}s).every(${draw(1, 3)}s)|mean('v').as('v')`,
  tumbling: () => "|window().period(3s).every(3s).align()|max('v').as('v')",
  counted: (draw) => `|window().periodCount(${draw(2, 5)}).everyCount(2)|min('v').as('v')`,
  derivative: () => "|cumulativeSum('v').as('v')|derivative('v')",
  difference: () => "|cumulativeSum('v').as('v')|difference('v').as('v')",
  elapsed: () => `|where(lambda: "v" >= 0)|elapsed('v', 1s).as('v')${flagged('"v" > 9')}`,
  sample: () => "|sample(2)",
  sum: () => "|sum('v').as('v')",
  regrouped: () => "|groupBy('host', 'none')|last('v').as('v')|groupBy('host')",
  barrier: () => "|barrier().idle(60s)",
};

/** No restart of these can be told from a recovery, so they run only while their state survives. */
export const TOTALS: Record<string, (draw: Draw) => string> = {
  total: (draw) => `|cumulativeSum('v').as('v')${flagged(`int("v") / ${draw(15, 40)} % 2 == 1`)}`,
  counter: (draw) => flagged(`count() / ${draw(15, 40)} % 2 == 1`),
  sigma: () => flagged(`sigma("v") > 1.0`),
  changes: () => "|changeDetect('v')",
};

export const SOURCES = [
  STREAM,
  STREAM,
  `var other = ${OTHER}\n${STREAM}|join(other).as('m', 'n')|eval(lambda: "m.v" * "n.v").as('v')`,
  // One input of the join and of the union lags, so that points wait in them when the host moves.
  `var other = ${OTHER}|sum('v').as('v')\n${STREAM}|join(other).as('m', 'n')|eval(lambda: "m.v" * "n.v").as('v')`,
  `var other = ${STREAM}|sum('v').as('v')\n${STREAM}|union(other)`,
];

export const ALERTS: readonly ((draw: Draw) => string)[] = [
  () => THRESHOLDS,
  () => `|alert().crit(lambda: "v" > 1).critReset(lambda: "v" < 0.5)`,
  (draw) => `${THRESHOLDS}.for(${draw(3, 12)}s).keepFiringFor(${draw(0, 9)}s)`,
];

/** The field `v` is missing while its value is 1. */
const LACKING = `var all = ${STREAM}\nvar lacking = all|where(lambda: "v" == 1)|delete().field('v')
  all|where(lambda: "v" != 1)|union(lacking)`;
export const SILENCE = [
  `${STREAM}|deadman(0.0, 5s)`,
  ...["fire", "resolve", "keep"].flatMap((mode) => [
    `${STREAM}${THRESHOLDS}.missingData('${mode}', 6s)`,
    `${STREAM}|groupBy('host', 'none')${THRESHOLDS}.missingData('${mode}', 6s)`,
    `${LACKING}${THRESHOLDS}.missingData('${mode}')`,
  ]),
];

/** Each partition has `size` members. Every third seed loses a partition, and removes its members. */
export function movesPlan(seed: number, size: number): Plan {
  const random = new SeededRandom(seed ^ 0x3c6ef372);
  const draw: Draw = (min, max) => min + random.below(max - min + 1);
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)];
  const base = randomPlan(seed, 2 * size);
  const lostSecond = seed % 3 === 0 ? 210 : Number.POSITIVE_INFINITY;
  const isLost = Number.isFinite(lostSecond);
  const seconds = isLost ? 400 : Math.max(base.seconds, 200);

  const steps = Object.entries(isLost ? STEPS : { ...STEPS, ...TOTALS });
  const tasks = [1, 1, 2, 2, 3].map((length, n) => {
    const chain = Array.from({ length }, () => pick(steps));
    const nodes = chain.map(([, step]) => step(draw)).join("");
    const id = chain.map(([name]) => name).join("-") + n;
    return { id, script: pick(SOURCES) + nodes + pick(ALERTS)(draw) };
  });
  for (const n of [1, 2]) tasks.push({ id: `silence${n}`, script: pick(SILENCE) });
  const selected = `stream|from().measurement('m').where(lambda: "host" == 'a')`;
  tasks.push({ id: "selected", script: selected + STEPS.duration(draw) + THRESHOLDS });

  const courseOf = <T>(lengthOf: (value: T) => number, next: (last: T) => T, first: T): T[] => {
    const course = Array(8).fill(first);
    while (course.length <= seconds) {
      const value = next(course.at(-1));
      course.push(...Array(lengthOf(value)).fill(value));
    }
    return course;
  };
  const hosts = new Map(
    HOSTS.map((host) => {
      // Host `d` never stops, so that the silence of the others is noticed at the same time.
      const values = courseOf(
        () => draw(20, 35),
        () => pick(host === "d" ? [0, 1, 2] : [0, 1, 2, 2, undefined]),
        0,
      );
      const homes = courseOf(
        () => pick([draw(2, 8), draw(10, 70)]),
        (last) => 1 - last,
        draw(0, 1),
      );
      return [host, { values, homes, steady: host === "a" ? 2 : pick([0, 2, 2]) }];
    }),
  );

  const rightMembers = Array.from({ length: size }, (_, i) => 2 * i + 1);
  const faults: readonly Fault[] = isLost
    ? rightMembers.map((member) => ({
        kind: "remove",
        member,
        atMs: 1_000 * lostSecond,
        forMs: draw(1, 12) * 1_000,
      }))
    : base.faults.filter(({ kind }) => size > 1 && seed % 3 === 2 && MEMBER_FAULTS.includes(kind));
  // Hosts reach the other partition before the members are removed, or afterwards.
  const homeOf = (host, second) => (second < lostSecond ? hosts.get(host).homes[second] : 0);
  return {
    ...base,
    seconds,
    tasks,
    faults,
    redundancy: 0,
    taskRedundancy: base.redundancy,
    partitionOf: (member) => (member % 2 === 0 ? "left" : "right"),
    agents: HOSTS.map((host) => [host]),
    gets: (member, host, second) => member % 2 === homeOf(host, second),
    valueAt(host, second) {
      const { steady, values } = hosts.get(host);
      // State that is lost cannot time a change, so nothing changes for a while around the loss.
      if (second >= lostSecond - 90) return second < lostSecond + 90 ? steady : 0;
      return values[Math.min(second, seconds - 30)];
    },
  };
}

/** The right partition is down for a minute, in which each host moves there and back. */
export function visitsPlan(seed: number, size: number): Plan {
  const random = new SeededRandom(seed ^ 0x510e527f);
  const draw: Draw = (min, max) => min + random.below(max - min + 1);
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)];
  // A gap is itself a long `elapsed`, and shifts the points that `sample` keeps.
  const { elapsed: _elapsed, sample: _sample, ...steps } = STEPS;
  const tasks = [0, 1, 1, 2].map((length, n) => {
    const period = draw(4, 12);
    const full = `|window().period(${period}s).every(1s)|sum('v')${flagged(`"sum" > ${1.5 * period}`)}`;
    const chain = Array.from({ length }, () => pick(Object.values(steps))(draw)).join("");
    return { id: `visit${n}`, script: STREAM + (n === 1 ? "" : full) + chain + pick(ALERTS)(draw) };
  });
  const visits = new Map(HOSTS.map((host) => [host, [draw(75, 90), draw(95, 115)]]));
  const isAway = (host, second) => visits.get(host)[0] <= second && second < visits.get(host)[1];
  const kind = pick(["restart", "kill", "power off"] as const);
  return {
    ...movesPlan(seed, size),
    seconds: 260,
    tasks,
    faults: Array.from({ length: size }, (_, i) => ({
      kind,
      member: 2 * i + 1,
      atMs: 60_000,
      forMs: 60_000,
    })),
    isBuffered: () => true,
    gets: (member, host, second) => member % 2 === Number(isAway(host, second)),
    valueAt: (host, second) => (host !== "d" && second < 190 ? 2 : 0),
  };
}

/** A member that is cut off from the other partition cannot know of a move. */
const MEMBER_FAULTS = ["kill", "restart", "power off", "no data", "lost write", "pause"];

/** Plans in which handlers get new receivers on one side of a partition, and members crash. */

import { CRITICAL, OK, WARNING } from "#alert/level.ts";
import { SeededRandom } from "#lib/random.ts";
import { DC_OF, type Disturbance, type HandlerPlan, type Plan, TASKS } from "./plan.ts";

const HEALED_MS = 16_000;

export function splitEditPlan(seed: number): Plan {
  const random = new SeededRandom(seed);
  const task = TASKS[random.below(2)];
  const member = random.below(3);
  const handlers: HandlerPlan[] = [
    { id: `${task}-inline`, task, match: "", isInline: true },
    { id: "plain", task, match: "" },
    { id: "all", task, match: "", keep: "all" },
    { id: "group", task, match: "", group: { by: "topic", wait: "1s", interval: "2s" } },
    { id: "after", task, match: "", afterMs: 500 },
  ];
  const series = Object.keys(DC_OF).map((host) => {
    const phases = [OK, CRITICAL, WARNING, OK, CRITICAL].slice(0, 2 + random.below(4));
    const levels = phases.flatMap((level) => new Array(1 + random.below(10)).fill(level));
    return { task, host, levels: random.below(4) === 0 ? levels : [...levels, OK] };
  });
  const atMs = 2_000 + random.below(12_000);
  const kill = { kind: "kill", member, atMs: 2_000 + random.below(13_000), forMs: 20_000 } as const;
  const failures: Disturbance[][] = [
    [],
    [kill],
    [kill, { kind: "receiver", fault: "slow", handler: "*", atMs: 0, forMs: HEALED_MS }],
    [0, 1, 2].map((one) => {
      const forMs = one === member ? 9_000 : 1_000;
      return { kind: "kill", member: one, atMs: HEALED_MS - 500, forMs };
    }),
  ];
  const disturbances: Disturbance[] = [
    { kind: "partition", member, atMs: 1_000, forMs: HEALED_MS - 1_000 },
    ...handlers.map(({ id }) => ({ kind: "move", handler: id, atMs, forMs: 0 }) as const),
    ...failures[random.below(failures.length)],
  ];
  const plan = { seed, members: 3, handlers, series, disturbances };
  return { ...plan, isWriteRetried: true, calmMs: 130_000, killAtOperation: random.below(1_500) };
}

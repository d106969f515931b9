/**
 * Replays seeds of the comparison with a reference server.
 *
 *   bun test/sim/reference/run.ts SEED|FIRST-LAST [--members N] [--plan NAME] [--log]
 */

import { parseArgs } from "node:util";
import { compare } from "./compare.ts";
import { kafkaPlan } from "./kafka-plan.ts";
import { movesPlan, visitsPlan } from "./moves-plan.ts";
import { ORDER_PLANS } from "./order-plans.ts";
import { partitionPlan } from "./partition-plan.ts";
import { backlogPlan, fleetPlan, overloadPlan, randomPlan } from "./plan.ts";
import { Play } from "./play.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    members: { type: "string", default: "3" },
    plan: { type: "string", default: "random" },
    log: { type: "boolean" },
  },
});

function logOf({ index }, nowMs) {
  const print = (message, fields) =>
    console.log((nowMs() / 1_000).toFixed(3), `m${index}`, message, JSON.stringify(fields ?? {}));
  const log = { debug() {}, info: print, warn: print, error: print, with: () => log };
  return log;
}

const [first = 1, last = first] = (positionals[0] ?? "1").split("-").map(Number);
const plans = {
  random: randomPlan,
  fleet: fleetPlan,
  backlog: backlogPlan,
  partitions: partitionPlan,
  moves: movesPlan,
  kafka: kafkaPlan,
  visits: visitsPlan,
  overload: overloadPlan,
  ...ORDER_PLANS,
};
const planOf = plans[values.plan];
if (planOf === undefined) throw new Error(`the plans are ${Object.keys(plans).join(", ")}`);
const failed = { any: 0, lost: 0, false: 0, stuck: 0 };
for (let seed = first; seed <= last; seed++) {
  const plan = planOf(seed, Number(values.members));
  const wrong = compare(plan, new Play(plan, values.log ? logOf : undefined));
  if (wrong.length === 0) continue;
  const counts = { any: wrong.length, lost: 0, false: 0, stuck: 0 };
  for (const { lost, untrue, isStuck } of wrong) {
    counts.lost += lost;
    counts.false += untrue;
    counts.stuck += Number(isStuck);
  }
  for (const kind of Object.keys(failed)) failed[kind] += Math.sign(counts[kind]);
  const faults = plan.faults.map(
    ({ kind, member, atMs, forMs }) => `${kind} m${member} ${atMs}-${atMs + forMs}`,
  );
  console.log(`seed ${seed}: levels ${summaryOf(counts)}; ${faults.join(", ")}`);
  const texts = wrong.toSorted((a, b) => b.lost - a.lost).map(({ text }) => text);
  console.log(first === last ? texts.join("\n") : texts[0]);
}
console.log(`${failed.any} of ${last - first + 1} seeds failed: ${summaryOf(failed)}`);
process.exitCode = failed.any === 0 ? 0 : 1;

function summaryOf(counts) {
  return `${counts.lost} lost, ${counts.false} false, ${counts.stuck} stuck`;
}

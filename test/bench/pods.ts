/**
 * Prints the heap for each hour of virtual time, while 1,000 pods are each replaced after 20 minutes.
 *
 *   bun test/bench/pods.ts [--hours N] [--keep]
 *
 * `--keep` turns off `forget-silent`.
 */

import { heapStats } from "bun:jsc";
import { parseArgs } from "node:util";
import { TestEngine } from "../support/engine.ts";

const PODS = 1_000;
const LIFETIME_MINUTES = 20;
const FLUSH_MS = 30_000;
const PIPELINES = [
  "|window().period(5m).every(1m)|mean('cpu').as('value')",
  "|derivative('bytes').nonNegative().as('value')",
  `|stateDuration(lambda: "cpu" > 90).as('value')`,
  `|eval(lambda: "cpu").as('value')`,
];

const { values } = parseArgs({
  options: { hours: { type: "string", default: "12" }, keep: { type: "boolean" } },
});
const forgetsSilent = values.keep !== true;
const t = new TestEngine({ idleGroups: { forgetsSilent, isMemoryShort: () => false } });
for (const [i, pipeline] of PIPELINES.entries()) {
  const alert = `|alert().crit(lambda: "value" > 1000).topic('pods')`;
  t.start(`t${i}`, `stream|from().measurement('pod').groupBy(*)${pipeline}${alert}`);
}

function flush(ms) {
  const oldest = Math.floor((ms * PODS) / (LIFETIME_MINUTES * 60_000));
  const line = (pod) => `pod,name=web-${pod} cpu=${pod % 50},bytes=${ms / 1000}i ${ms}000000\n`;
  return Array.from({ length: PODS }, (_, i) => line(oldest + i)).join("");
}

for (let hour = 1; hour <= Number(values.hours); hour++) {
  while (t.clock.now().ms < hour * 3_600_000) {
    await t.write(flush(t.clock.now().ms));
    t.clock.advance(FLUSH_MS);
  }
  Bun.gc(true);
  const groups = [...t.engine.replicas.tasks()].reduce((sum, task) => sum + task.groups, 0);
  console.log(`hour ${hour}: ${groups} groups, ${(heapStats().heapSize / 2 ** 20).toFixed(0)} MiB`);
}

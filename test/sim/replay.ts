/** The plans of the cluster simulator, for `./scripts/sim`. */

import type { Plan, Theme } from "./faults/plan.ts";
import { missingCoverage } from "./invariants/coverage.ts";
import { saveRun } from "./saved-runs.ts";
import { playScenario, SCENARIOS } from "./scenarios.ts";
import { invariantOf, shrink } from "./shrink.ts";
import type { ReplayOptions, SimPlan } from "./sim-plan.ts";
import { type RunResult, run } from "./simulation.ts";

export const CLUSTER_PLANS: readonly SimPlan[] = [
  themePlan("membership", "Members join, leave and fail on a lossy network"),
  themePlan("alerts", "Such members also send alerts"),
  themePlan("zones", "Such members run on hosts and in zones, of which one dies"),
  {
    name: "cluster/scenarios",
    description: "The acceptance scenarios, or the one with the given number",
    options: ["--only"],
    play(seed, { values }) {
      const only = new RegExp(`^(${values.get("--only") ?? ".*"})$`);
      const chosen = SCENARIOS.filter(({ number }) => only.test(`${number}`));
      if (chosen.length === 0) throw new Error("no scenario has this number");
      return chosen.flatMap((one) =>
        playScenario(one, seed).map((wrong) => `scenario ${one.number} (${one.name}): ${wrong}`),
      );
    },
  },
];

function themePlan(theme: Theme, description: string): SimPlan {
  const totals: Record<string, number> = {};
  let healthPeak = 0;
  return {
    name: `cluster/${theme}`,
    description,
    options: ["--trace", "--shrink", "--save", "--title", "--counters", "--coverage"],
    play(seed, options) {
      const { flags, isVerbose } = options;
      const result = run(seed, flags.has("--trace") ? { theme, trace: console.log } : { theme });
      healthPeak = Math.max(healthPeak, result.healthPeak);
      for (const [name, value] of Object.entries(result.counters))
        totals[name] = (totals[name] ?? 0) + value;
      if (isVerbose) {
        console.log(`seed ${seed}`);
        show(result);
        if (flags.has("--counters")) showCounters(result.counters);
      }
      if (flags.has("--shrink") && result.failures.length > 0) showShrunk(result, theme, options);
      return result.failures;
    },
    summarize({ flags }) {
      if (flags.has("--counters")) showCounters(totals);
      const missing = flags.has("--coverage") ? missingCoverage(theme, totals, healthPeak) : [];
      return missing.map((name) => `coverage: ${name} never happened`);
    },
  };
}

function show({ plan, steps, traceHash, virtualMs }: RunResult): void {
  showPlan(plan);
  console.log(`  ${steps} steps, ${virtualMs / 1000} s virtual, trace ${traceHash}`);
}

function showPlan(plan: Plan): void {
  const { faults, alerts, ...rest } = plan;
  for (const [name, value] of Object.entries(rest)) {
    console.log(`  ${name.padEnd(10)} ${JSON.stringify(value)}`);
  }
  for (const fault of faults) console.log(`  fault      ${JSON.stringify(fault)}`);
  if (alerts === undefined) return;
  const { events, ...options } = alerts;
  console.log(`  alerts     ${JSON.stringify(options)}`);
  if (events.length > 12) console.log(`  events     ${events.length}`);
  else for (const event of events) console.log(`  event      ${JSON.stringify(event)}`);
}

function showShrunk({ failures, plan }: RunResult, theme: Theme, { values }: ReplayOptions): void {
  const invariant = invariantOf(failures[0]);
  const shrunk = shrink(plan, invariant, { theme });
  console.log(`shrunk in ${shrunk.runs} runs, ${invariant} still fails:`);
  show(shrunk.result);
  for (const failure of shrunk.result.failures) console.log(`  ${failure}`);
  const [name, sentence, bug] = ["--save", "--title", "--inject"].map((one) => values.get(one));
  if (name === undefined) return;
  if (sentence === undefined) throw new Error("--save needs a --title");
  const injected = bug === undefined ? {} : { injected: bug };
  console.log(saveRun(name, { sentence, invariant, ...injected, plan: shrunk.plan }));
}

function showCounters(counters: Readonly<Record<string, number>>): void {
  for (const name of Object.keys(counters).sort()) console.log(`  ${name}  ${counters[name]}`);
}

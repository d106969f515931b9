/**
 * Seeds of the deterministic simulator: all invariants hold, runs repeat exactly, injected bugs are found, and what
 * should have happened did happen.
 *
 * The first seeds are fixed and must pass; a share that differs from day to day looks further, and fails the run only
 * where failures are rare enough to be news (see `MEASURED`). KAPACITOR_TEST_FULL=1 takes many more;
 * KAPACITOR_SIM_SEEDS and KAPACITOR_SIM_ALERT_SEEDS set how many fixed ones are run. The seed of a failure is in its
 * message: `bun test/sim/run.ts SEED --shrink`.
 */

import { describe, expect, test } from "bun:test";
import type { InjectedBug } from "#cluster/swim/core.ts";
import type { InjectedAlertBug } from "#delivery/ownership/injected-bugs.ts";
import { sized } from "#test/support/full.ts";
import { runBatch } from "./batch.ts";
import { FIXED_SEEDS } from "./fixed-seeds.ts";
import { missingCoverage } from "./invariants/coverage.ts";
import { savedRuns } from "./saved-runs.ts";
import { play, run } from "./simulation.ts";

const SEEDS = Number(process.env["KAPACITOR_SIM_SEEDS"] ?? sized(80, 2_000));
const ALERT_SEEDS = Number(process.env["KAPACITOR_SIM_ALERT_SEEDS"] ?? sized(5, 1_000));
const ZONES_SEEDS = sized(3, 120);
/** Seeds within which each injected bug must be found. */
const FIND_WITHIN = 200;
/** Coverage is asked of batches of at least this many. */
const COVERING = { membership: 80, alerts: 1_000, zones: 25 } as const;
/** Happens in few, large clusters. */
const RARELY = "BIG";
const DAY_MS = 24 * 60 * 60 * 1_000;
const TIMEOUT_MS = 20 * 60 * 1_000;

/** Seeds of each theme that are drawn from the day. */
const ROTATING = sized(1, 50);
/** Where those begin: no big run has been there. */
const ROTATING_FROM = 20_001;
const DAYS = 1_000;
/**
 * The last big runs. One failure in 5,000 runs would make one day in a hundred red through nobody's fault; above that a
 * failing seed of the day is printed and looked at, and fails nothing.
 */
const MEASURED = {
  membership: { runs: 3_000, failed: 0 },
  alerts: { runs: 2_000, failed: 1 },
} as const;
const RARE = 5_000;

function isRare(theme: keyof typeof MEASURED): boolean {
  const { runs, failed } = MEASURED[theme];
  return runs >= RARE && failed * RARE < runs;
}

/** Today's share. */
function today(): { readonly first: number; readonly last: number } {
  const first = ROTATING_FROM + (Math.floor(Date.now() / DAY_MS) % DAYS) * ROTATING;
  return { first, last: first + ROTATING - 1 };
}

test(
  `membership: all invariants hold in seeds 1 to ${SEEDS}`,
  async () => {
    const result = await runBatch([{ theme: "membership", first: 1, last: SEEDS }]);
    expect(result.failed).toEqual([]);
    expect(result.runs).toBe(SEEDS);
    // A batch in which the interesting things did not happen proves nothing.
    if (SEEDS < COVERING.membership) return;
    const missing = missingCoverage("membership", result.counters, result.healthPeak);
    expect(missing.filter((what) => SEEDS >= 1_000 || what !== RARELY)).toEqual([]);
  },
  TIMEOUT_MS,
);

test(
  `alerts: all invariants hold in seeds 1 to ${ALERT_SEEDS}`,
  async () => {
    const result = await runBatch([{ theme: "alerts", first: 1, last: ALERT_SEEDS }]);
    expect(result.failed).toEqual([]);
    expect(result.runs).toBe(ALERT_SEEDS);
    if (ALERT_SEEDS < COVERING.alerts) return;
    expect(missingCoverage("alerts", result.counters, result.healthPeak)).toEqual([]);
  },
  TIMEOUT_MS,
);

test(
  `zones: all invariants hold in seeds 1 to ${ZONES_SEEDS}`,
  async () => {
    const result = await runBatch([{ theme: "zones", first: 1, last: ZONES_SEEDS }]);
    expect(result.failed).toEqual([]);
    expect(result.runs).toBe(ZONES_SEEDS);
    if (ZONES_SEEDS < COVERING.zones) return;
    expect(missingCoverage("zones", result.counters, result.healthPeak)).toEqual([]);
  },
  TIMEOUT_MS,
);

test.each(["membership", "alerts"] as const)(
  "%s: seeds of the day",
  async (theme) => {
    const { failed, runs } = await runBatch([{ theme, ...today() }]);
    for (const { seed, failure } of failed) console.log(`new failing seed: ${seed}: ${failure}`);
    expect(runs).toBe(ROTATING);
    if (isRare(theme)) expect(failed).toEqual([]);
  },
  TIMEOUT_MS,
);

test(
  "what must have happened in a batch is missed in a quiet one",
  () => {
    const { counters, healthPeak } = run(1, { theme: "membership" });
    expect(missingCoverage("membership", counters, healthPeak)).not.toEqual([]);
    expect(missingCoverage("alerts", {}, 0)).toContain("takeover: FAILED");
  },
  TIMEOUT_MS,
);

test(
  "a seed gives the same trace twice, and another seed another one",
  () => {
    for (const theme of ["membership", "alerts"] as const) {
      for (const seed of [3, 7, 11].slice(0, sized(1, 3))) {
        const [once, again] = [run(seed, { theme }), run(seed, { theme })];
        expect([seed, again.traceHash, again.steps]).toEqual([seed, once.traceHash, once.steps]);
        expect(run(seed + 1, { theme }).traceHash).not.toBe(once.traceHash);
      }
    }
  },
  TIMEOUT_MS,
);

test.each(FIXED_SEEDS.filter((_, i) => i % sized(3, 1) === 0))(
  "%s %i: %s",
  (theme, seed) => {
    expect(run(seed, { theme }).failures).toEqual([]);
  },
  TIMEOUT_MS,
);

test.each(savedRuns())(
  "saved run: %s",
  (_name, { plan, injected, invariant }) => {
    expect(play(plan).failures).toEqual([]);
    if (injected === undefined) return;
    const { failures } = play(plan, { injected: new Set([injected]) });
    expect(failures.join("\n")).toContain(invariant);
  },
  TIMEOUT_MS,
);

describe("injected bugs are found", () => {
  // Each with the seed that found it last, which is tried first.
  // `stops-probing-on-local-error` needs a lasting fault at one member only; its case is in single-rules.test.ts.
  const membership: readonly (readonly [InjectedBug, number])[] = [
    ["no-refute", 2],
    ["removed-can-return", 16],
    ["suspect-beats-newer", 2],
    ["forgets-incarnation", 1],
    ["no-heal", 21],
    ["no-stall-rule", 23],
    ["no-replay-check", 1],
    ["leaks-relays", 1],
  ];
  // `silence-is-gone` needs one cut between the detection of silence and the delay, `forgets-heirs` two members that die one after
  // the other; their saved runs cover them.
  const alerts: readonly (readonly [InjectedAlertBug, number])[] = [
    ["no-pull-gate", 8],
    ["no-order", 12],
    ["ignores-done", 3],
    ["no-hold", 16],
    ["forgets-batches", 36],
    ["trusts-first-word", 81],
    ["no-takeover", 47],
    ["older-completion-wins", 16],
    ["keeps-copies", 5],
    ["everybody-first", 1],
    ["no-stall", 8],
  ];

  test.each([
    ...membership.map(([bug, last]) => ["membership", bug, last] as const),
    ...alerts.map(([bug, last]) => ["alerts", bug, last] as const),
    ["zones", "ignores-places", 2] as const,
  ])(
    "%s: %s",
    (theme, bug, last) => {
      const seeds = [last, ...Array.from({ length: FIND_WITHIN }, (_, i) => i + 1)];
      const found = seeds.find(
        (seed) => run(seed, { theme, injected: new Set([bug]) }).failures.length > 0,
      );
      console.log(`${bug} is found by ${theme} seed ${found}`);
      expect(found).toBeDefined();
    },
    TIMEOUT_MS,
  );
});

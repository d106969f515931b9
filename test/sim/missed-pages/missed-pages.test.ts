/**
 * After any fault, the alert arrives, a health alert names the cause, or the heartbeat fails. No rule
 * is shown as working while it cannot fire.
 */

import { expect, test } from "bun:test";
import { HEALTH_CHECKS } from "#health/checks/registry.ts";
import { SeededRandom } from "#lib/random.ts";
import { repeats } from "#test/support/tier.ts";
import { type Kind, RULES } from "./chain.ts";
import { FAULTS } from "./faults.ts";
import { planOf, play } from "./play.ts";

const KINDS = Object.keys(RULES) as Kind[];
const SEED = 1;

const faultNamed = (name: string) => FAULTS.find((one) => one.name === name);
const PAIRS = FAULTS.flatMap((fault) => fault.kinds.map((kind) => [kind, fault.name] as const));
/** One pair of each kind of rule, which the default tier runs. */
const SAMPLE = [
  ["stream", "the field is renamed"],
  ["delayed", "the agents send seconds"],
  ["ratio", "the sides stop matching"],
  ["influxql", "all hosts but one rename the field"],
  ["flux", "the route has no integration"],
  ["promql", "the data comes an hour late"],
  ["sql", "an edit misspells the field"],
  ["logs", "the source hangs"],
  ["posted", "all receivers reject their keys"],
] as const;
const OTHERS = PAIRS.filter((pair) => !SAMPLE.some((one) => Bun.deepEquals(one, pair)));

test.each(repeats([...SAMPLE, ...OTHERS], SAMPLE.length))(
  "a single member notifies somebody when a rule stops working (%s rule: %s)",
  (kind, name) => expect(play(planOf(kind, faultNamed(name), 1, SEED))).toEqual([]),
);

const DATA_PAIRS = PAIRS.filter(([kind, name]) => kind !== "posted" && faultNamed(name).change);

test.each(repeats(DATA_PAIRS.toReversed(), 3))(
  "a rule that has never worked is not shown as working (%s rule: %s)",
  (kind, name) =>
    expect(play({ ...planOf(kind, faultNamed(name), 1, SEED), isFromStart: true })).toEqual([]),
);

/** Each fault of the data comes first once, and is followed by another that the seed picks. */
const random = new SeededRandom(SEED);
const SEQUENCES = DATA_PAIRS.map(([kind, first], i) => {
  const others = DATA_PAIRS.filter((pair) => pair[0] === kind && pair[1] !== first);
  return [kind, first, i % 3 === 1, others[random.below(others.length)][1]] as const;
}).toReversed();

test.each(repeats(SEQUENCES, 3))(
  "somebody is notified if a %s rule stops working for two different reasons in a row (case %#)",
  (kind, first, isFromStart, second) => {
    const plan = planOf(kind, faultNamed(second), 1, SEED);
    expect(play({ ...plan, earlier: faultNamed(first), isFromStart })).toEqual([]);
  },
);

/** Three members cost much more, so each fault gets one kind of rule. */
const ROTATED = FAULTS.map(({ kinds, name }, i) => [kinds[i % kinds.length], name] as const);

test.each(repeats(ROTATED))(
  "three members notify somebody when a rule stops working (%s rule: %s)",
  (kind, name) => expect(play(planOf(kind, faultNamed(name), 3, SEED))).toEqual([]),
);

test("the cases that this file samples cover every kind of rule", () => {
  for (const cases of [SAMPLE, ROTATED])
    expect(new Set(cases.map(([kind]) => kind))).toEqual(new Set(KINDS));
});

test.each(
  repeats(
    [
      ["lostInputs", "promql", "the measurement is renamed"],
      ["dailySummary", "stream", "a silence is forgotten"],
      ["unusableInputs", "ratio", "the status label is renamed"],
      ["unusableInputs", "delayed", "the agents send seconds"],
      ["lostInputs", "influxql", "all hosts but one rename the field"],
    ] as const,
    2,
  ),
)(
  "the simulation detects a missed page without the relevant health check (case %#)",
  (check, kind, name) => {
    const { [check]: removed } = HEALTH_CHECKS;
    delete HEALTH_CHECKS[check];
    try {
      const problems = play(planOf(kind, faultNamed(name), 1, SEED));
      expect(problems).toEqual([expect.stringMatching(/^nobody has noticed in time/)]);
    } finally {
      HEALTH_CHECKS[check] = removed;
    }
  },
);

/** The plan of the simulator of missed pages, for `./scripts/sim`. */

import type { SimPlan } from "../sim-plan.ts";
import { FAULTS } from "./faults.ts";
import { planOf, play } from "./play.ts";

const CASES = FAULTS.flatMap((fault) =>
  fault.kinds.map((kind) => ({ fault, kind, name: `${kind}: ${fault.name}` })),
);

export const MISSED_PAGES_PLAN: SimPlan = {
  name: "missed-pages",
  description:
    "Something breaks between source and receiver; consecutive seeds take the cases in turn",
  members: [1, 3],
  options: ["--only"],
  play(seed, { isVerbose, members, values }) {
    const cases = CASES.filter(({ name }) => new RegExp(values.get("--only") ?? "").test(name));
    if (cases.length === 0) throw new Error("no case matches");
    const { fault, kind, name } = cases[seed % cases.length];
    if (isVerbose) console.log(name);
    const violations = play(planOf(kind, fault, members, seed));
    return isVerbose ? violations : violations.map((text) => `${name}: ${text.split("\n")[0]}`);
  },
};

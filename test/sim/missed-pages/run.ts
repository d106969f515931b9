/** `bun test/sim/missed-pages/run.ts SEED MEMBERS [PATTERN]` plays each kind and fault that matches. */

import { FAULTS } from "./faults.ts";
import { planOf, play } from "./play.ts";

const [seed = "1", members = "1", pattern = ""] = process.argv.slice(2);
let count = 0;
for (const fault of FAULTS) {
  for (const kind of fault.kinds) {
    const name = `${kind}: ${fault.name}`;
    if (!new RegExp(pattern).test(name)) continue;
    count++;
    for (const violation of play(planOf(kind, fault, Number(members), Number(seed)))) {
      console.log(`${name}: ${violation}`);
      process.exitCode = 1;
    }
  }
}
console.log(`${count} cases played`);

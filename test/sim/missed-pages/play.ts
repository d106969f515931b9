/** Breaks one thing in a working chain, starts an incident, and tells how people learn of either. */

import { SeededRandom } from "#lib/random.ts";
import { Chain, type Kind, type Setup } from "./chain.ts";
import type { Fault } from "./faults.ts";
import { VICTIM } from "./sources.ts";

/** All times are in minutes. Input is steady after ten. */
const WARM_UP = 16;
/** The summary is checked every five minutes, and then lasts for `trouble-after`. */
const SUMMARY = 7;
/** The time down, the checks that begin again, and the route's `group_wait`. */
const RESTART = 3;
/** An inherited issue that is not found again ends within this time. */
const AFTERMATH = 6;

export interface Plan extends Setup {
  readonly fault: Fault;
}

export function planOf(kind: Kind, fault: Fault, members: number, seed: number): Plan {
  const mixed = Number(Bun.hash.crc32(`${kind} ${fault.name} ${members} ${seed}`)) >>> 8;
  return { kind, fault, members, seed: mixed, hasHealthRoute: mixed % 3 > 0 };
}

/** Returns the broken promises. */
export function play(plan: Plan): readonly string[] {
  const chain = new Chain(plan);
  const { fetch } = globalThis;
  globalThis.fetch = (url, init) => chain.respond(url, init);
  try {
    return [...violationsOf(chain, plan)].map((text) => [text, ...chain.story].join("\n  "));
  } finally {
    globalThis.fetch = fetch;
  }
}

function* violationsOf(chain: Chain, { fault, members, seed }: Plan): Generator<string> {
  const random = new SeededRandom(seed);
  const isNoticed = (): boolean => hasNoticed(chain, fault);
  chain.start();
  chain.run(WARM_UP + 10 * random.float());
  if (chain.pages.size + chain.failedBeats.size > 0) return yield "the working chain is not quiet";

  chain.note(fault.name);
  fault.inject(chain);
  chain.run(random.float());
  chain.fleet.hasIncident = true;
  chain.note("the incident begins");
  if (fault.within === "day") {
    chain.run(2);
    chain.skipDay();
  }
  const within = fault.within === "day" ? SUMMARY : fault.within;
  const restartAt = within * random.float();
  chain.run(restartAt);
  const wasNoticed = isNoticed();
  chain.restart(random.below(members), random.float() < 0.6, random.below(45_000));
  if (wasNoticed) chain.run(1);
  else chain.run(within + RESTART - restartAt, isNoticed);
  if (!wasNoticed && !isNoticed()) return yield "nobody has noticed in time";

  chain.run(AFTERMATH);
  chain.run(within, isNoticed);
  if (!isNoticed()) yield "the report has ended, but the fault has not";
  for (const text of chain.recoveries)
    if (fault.cause.test(text) && !hasArrived(chain)) yield `a false recovery: ${text}`;
}

/** The rule that watches an SQL table or a log stream counts too. */
function hasArrived({ pages }: Chain): boolean {
  return [...pages.values()].some(
    ({ isFiring, labels }) =>
      isFiring && (labels["host"] === VICTIM || labels["alertname"] === "watch"),
  );
}

function hasNoticed(chain: Chain, { cause }: Fault): boolean {
  const isReported = [...chain.pages.values()].some(
    ({ isFiring, labels, text }) =>
      isFiring && labels["kapacitor_topic"] === "kapacitor" && cause.test(text),
  );
  return hasArrived(chain) || isReported || chain.failedBeats.size > 0;
}

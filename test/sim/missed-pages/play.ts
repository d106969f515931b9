/** Breaks things in a chain, starts an incident, and tells how people learn of either. */

import { SeededRandom } from "#lib/random.ts";
import { Chain, type Kind, type Setup } from "./chain.ts";
import type { Fault } from "./faults.ts";
import { Fleet, HOSTS, VICTIM } from "./sources.ts";

/** All times are in minutes. Input is steady after ten. */
const WARM_UP = 16;
/** The summary is checked every five minutes, and then lasts for `trouble-after`. */
const SUMMARY = 7;
/** The time down, the checks that begin again, and the route's `group_wait`. */
const RESTART = 3;
/** An inherited issue that is not found again ends within this time. */
const AFTERMATH = 6;
/** By then, the state of a rule must show a fault of its data. */
const LONGEST_WAIT = 25;

export interface Plan extends Setup {
  readonly fault: Fault;
  /** A fault of the data that comes before `fault`, and is repaired after it. */
  readonly earlier?: Fault;
  /** True if the first fault is there before the rule has ever worked. */
  readonly isFromStart?: boolean;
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

function* violationsOf(chain: Chain, plan: Plan): Generator<string> {
  const { earlier, fault, isFromStart, members, seed } = plan;
  const random = new SeededRandom(seed);
  // A rule that has had no data in between keeps the health alert of its first fault.
  const cause = earlier ? new RegExp(`${fault.cause.source}|no usable data`) : fault.cause;
  const isNoticed = (): boolean => hasNoticed(chain, { ...fault, cause });
  // A rule that has only ever known some of the hosts works, so all of them have the incident.
  if (isFromStart) Object.assign(chain.fleet, (earlier ?? fault).change, { victims: HOSTS });
  chain.start();
  if (isFromStart) {
    // Such a rule may raise no health alert, because it may watch something that does not exist.
    chain.fleet.hasIncident = true;
    chain.run(LONGEST_WAIT);
    yield* falseStates(chain);
    if (earlier === undefined) return;
    Object.assign(chain.fleet, repairOf(earlier), { hasIncident: false });
    chain.note("the fault is repaired");
    chain.run(WARM_UP);
    if (stateOf(chain)?.state !== "working") return yield "the repaired rule does not work";
    chain.note(fault.name);
    fault.inject(chain);
    chain.fleet.hasIncident = true;
    chain.run(LONGEST_WAIT);
    return yield* falseStates(chain);
  }
  chain.run(WARM_UP + 10 * random.float());
  if (chain.pages.size + chain.failedBeats.size > 0) return yield "the working chain is not quiet";

  if (earlier !== undefined) {
    chain.note(earlier.name);
    earlier.inject(chain);
    chain.run(LONGEST_WAIT * random.float());
  }
  chain.note(fault.name);
  fault.inject(chain);
  if (earlier !== undefined) {
    chain.run(5 * random.float());
    Object.assign(chain.fleet, repairOf(earlier), fault.change);
    chain.note("the first fault is repaired");
  }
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
  chain.run(LONGEST_WAIT, () => stateOf(chain)?.state !== "working" || isFiring(chain));
  yield* falseStates(chain);
  // The alert about the first fault has every right to resolve.
  for (const text of earlier === undefined ? chain.recoveries : [])
    if (fault.cause.test(text) && !hasArrived(chain)) yield `a false recovery: ${text}`;
}

function repairOf({ change }: Fault): Partial<Fleet> {
  const healthy = new Fleet();
  return Object.fromEntries(Object.keys(change).map((key) => [key, healthy[key]]));
}

function statusOf(chain: Chain) {
  return chain.call(({ tasks }) =>
    tasks.clusterTasks.ruleStatus({ tasks: ["rule"], examples: 0 }),
  )[0];
}

const stateOf = (chain: Chain) => statusOf(chain)?.input;
const isFiring = (chain: Chain): boolean => statusOf(chain)?.counts.firing > 0;

/** The incident has lasted for a while, so a rule that is not firing cannot fire. */
function* falseStates(chain: Chain): Generator<string> {
  const { state, reason } = stateOf(chain) ?? {};
  // An empty result of SQL or logs may be healthy, and the state says that it is empty.
  if (state === "working" && reason !== "no rows" && !isFiring(chain))
    yield "the rule is shown as working, but cannot fire";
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

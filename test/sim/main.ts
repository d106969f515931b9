/** `./scripts/sim`: lists the plans of all simulators, replays seeds, and hunts with fresh ones. */

import { randomInt } from "node:crypto";
import { scriptArguments } from "#scripts/arguments.ts";
import { runWithBug } from "./bugs/replacements.ts";
import details from "./help.txt" with { type: "text" };
import { PLANS } from "./plans.ts";
import type { ReplayOptions, SimPlan } from "./sim-plan.ts";

const { flags, values, rest } = scriptArguments({
  name: "sim",
  description: "Lists the plans of the simulators, replays seeds, or hunts for seeds that fail.",
  arguments: {
    "PLAN SEED": "replays a seed, and prints its story",
    "PLAN FIRST-LAST": "plays a range of seeds, and prints a command for each failure",
    "--hunt MINUTES":
      "shares this much CPU time among all plans, or those whose names contain an argument",
    "--from SEED": "the first seed of a hunt, instead of a random one",
    "--members N": "the size of the cluster, or of each of its partitions",
    "--inject BUG": "plays with a deliberate bug from test/sim/bugs/",
    "--log": "prints the members' logs",
    "--trace": "prints each change, send and fault",
    "--only PATTERN": "plays only the disturbances or cases that match",
    "--shrink": "minimizes a failing run of cluster/, reference/ or paging/",
    "--save NAME": "keeps the minimized run in test/sim/saved-runs/, with --title",
    "--title SENTENCE": "what the saved run shows",
    "--counters": "prints the sums of all counters",
    "--coverage": "fails if an expected situation never occurs in a range of 1,000 seeds",
  },
  details,
});

/** Errors that no caller gets, such as a written value that cannot be decoded, fail the current seed. */
const uncaught: string[] = [];

const bug = values.get("--inject");
if (bug !== undefined && process.env["KAPACITOR_SIM_BUG"] !== bug) {
  const { code, output } = runWithBug(bug, "run", process.argv.slice(1));
  console.log(output);
  process.exitCode = code;
} else if (values.has("--hunt")) await hunt();
else if (rest.length === 0) list();
else await replay();

function list(): void {
  for (const { name, description, members, options = [] } of PLANS) {
    const usage = [...(members ? [`--members ${members.join("|")}`] : []), ...options];
    console.log(
      `${name.padEnd(24)}${description}${usage.length > 0 ? ` (${usage.join(", ")})` : ""}`,
    );
  }
}

async function replay(): Promise<void> {
  const [name, seeds = "1", ...others] = rest;
  const plan = PLANS.find((one) => one.name === name);
  if (plan === undefined) usageError(`${name} is not a plan; ./scripts/sim lists them`);
  if (others.length > 0) usageError(`unexpected argument ${others[0]}`);
  checkOptions(name, [...(plan.members ? ["--members"] : []), ...(plan.options ?? [])]);
  const members = wholeNumber("--members") ?? plan.members?.[0] ?? 0;
  const options = { members, isVerbose: !seeds.includes("-"), flags, values };
  if (/^\d+$/.test(seeds)) return report(await violationsOf(plan, Number(seeds), options));
  if (!/^\d+-\d+$/.test(seeds)) {
    if (plan.playStory === undefined) usageError(`${seeds} is neither a seed nor a range of seeds`);
    return report(await plan.playStory(seeds));
  }
  const [first, last] = seeds.split("-").map(Number);
  if (last < first) usageError(`the range ${seeds} is empty`);
  let failed = 0;
  for (let seed = first; seed <= last; seed++) if (await fails(plan, seed, options)) failed++;
  report(plan.summarize?.(options) ?? []);
  console.log(`${failed} of ${last - first + 1} seeds failed`);
}

/** The plan that has used the least CPU time plays next, so a hunt can be stopped at any time. */
async function hunt(): Promise<void> {
  checkOptions("a hunt", ["--hunt", "--from"]);
  const seconds = 60 * Number(values.get("--hunt"));
  if (!(seconds > 0)) usageError("--hunt takes a number of minutes above 0");
  const first = wholeNumber("--from") ?? randomInt(100_000, 1_000_000_000);
  const targets = PLANS.filter(
    ({ name }) => rest.length === 0 || rest.some((part) => name.includes(part)),
  ).flatMap((plan) =>
    (plan.members ?? [0]).map((members) => ({ plan, members, played: 0, failed: 0, used: 0 })),
  );
  if (targets.length === 0) usageError("no plan matches; ./scripts/sim lists them");
  console.log(`hunting from seed ${first}`);
  let isStopped = false;
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => (isStopped = true));
  const endSeconds = cpuSeconds() + seconds;
  while (cpuSeconds() < endSeconds && !isStopped) {
    const target = targets.reduce((least, one) => (one.used < least.used ? one : least));
    const { members, plan } = target;
    const start = cpuSeconds();
    if (await fails(plan, first + target.played++, { members, isVerbose: false, flags, values }))
      target.failed++;
    target.used += cpuSeconds() - start;
  }
  for (const { plan, members, played, failed } of targets)
    console.log(`${plan.name}${sizeOption(plan, members)}: ${failed} of ${played} seeds failed`);
}

/** Prints the command that replays a failure, and its first violation. */
async function fails(plan: SimPlan, seed: number, options: ReplayOptions): Promise<boolean> {
  const [violation] = await violationsOf(plan, seed, options);
  if (violation === undefined) return false;
  const more = ["--only", "--inject"].flatMap((option) =>
    values.has(option) ? ` ${option} ${Bun.$.escape(values.get(option))}` : [],
  );
  const command = `./scripts/sim ${plan.name} ${seed}${sizeOption(plan, options.members)}`;
  console.log(`FAILED ${command}${more.join("")}\n  ${violation}`);
  process.exitCode = 1;
  return true;
}

async function violationsOf(
  plan: SimPlan,
  seed: number,
  options: ReplayOptions,
): Promise<string[]> {
  const record = (error): void => void uncaught.push(options.isVerbose ? error.stack : `${error}`);
  process.on("uncaughtException", record);
  const violations = await Promise.try(plan.play, seed, options).catch(record);
  // Most plans never yield to the event loop, which reports such errors and delivers signals.
  await new Promise(setImmediate);
  process.off("uncaughtException", record);
  return [...new Set(uncaught.splice(0)), ...(violations ?? [])];
}

function report(violations: readonly string[]): void {
  for (const violation of violations) console.log(`Violates ${violation}`);
  if (violations.length > 0) process.exitCode = 1;
}

function sizeOption(plan: SimPlan, members: number): string {
  return plan.members ? ` --members ${members}` : "";
}

function checkOptions(subject: string, known: readonly string[]): void {
  const other = [...flags, ...values.keys()].find(
    (one) => one !== "--inject" && !known.includes(one),
  );
  if (other !== undefined) usageError(`${other} does not apply to ${subject}`);
}

function wholeNumber(option: string): number | undefined {
  const text = values.get(option);
  if (text === undefined) return undefined;
  return /^[1-9]\d*$/.test(text)
    ? Number(text)
    : usageError(`${option} takes a whole number above 0`);
}

function cpuSeconds(): number {
  const { system, user } = process.cpuUsage();
  return (system + user) / 1e6;
}

function usageError(message: string): never {
  console.error(message);
  process.exit(2);
}

/** Compares a story with one server that gets the same data punctually and once. */

import {
  ALLOWED_DIFFERENCES,
  type Expectation,
  type Incident,
  isUnrepaired,
} from "./allowed-differences.ts";
import { type Outcome, play } from "./play.ts";
import { DELAY, STEP, type Story, settledAt } from "./story.ts";

const UNDELAYED = ["program", "chat", "prompt rota"];
/** A takeover waits for each member's turn. */
const TOLERANCE = { 1: 3, 3: 12 };

const endOf = (story: Story): number =>
  Math.max(story.lastBad + (story.user === "reboot" ? 55 : 15), settledAt(story)) + 45;

/** Plays a story without its oracle. */
export const outcomeOf = (story: Story): Outcome => play(story, endOf(story));

export function compare(story: Story) {
  const end = endOf(story);
  const calm = { ...story, members: 1, disturbance: "none" };
  const punctual = play(calm, end);
  const unmuted = story.muting.includes("silence")
    ? play({ ...calm, muting: "none" }, end)
    : punctual;
  const actual = Bun.deepEquals(story, calm) ? punctual : play(story, end);
  return { ...judge(story, { actual, punctual, unmuted }), punctual, actual };
}

/** `owed` has an entry for each receiver that punctual data pages. */
export function judge(story: Story, { actual, punctual, unmuted }) {
  const incidents = incidentsOf(unmuted.messages.program);
  const violations: string[] = [];
  const owed: { isExcused: boolean; isPaged: boolean }[] = [];
  for (const receiver of Object.keys(punctual.messages)) {
    const expected = expectationOf(story, receiver, { actual, incidents, punctual });
    for (const text of checkReceiver(story, receiver, { actual, expected, incidents, punctual }))
      violations.push(`${receiver} ${text}`);
    if (punctual.messages[receiver].length > 0)
      owed.push({ isExcused: expected.least <= 0, isPaged: actual.messages[receiver].length > 0 });
  }
  violations.push(...checkOutputs(story, punctual, actual));
  violations.push(...checkPendingAlert(story, actual));
  violations.push(...checkRepairedLevels(story, punctual, actual));
  if (actual.levels.some((level) => level !== punctual.levels[0]))
    violations.push(`the members end at the levels ${actual.levels}`);
  return { violations, owed };
}

/** No allowed difference restarts the `.for(30s)` of a failure that lasts throughout a restart. */
function checkPendingAlert(story: Story, { messages }: Outcome): string[] {
  const { bad, disturbance, from, isSql, members, muting, rule, to } = story;
  if (!isSql || !rule.startsWith("for") || disturbance !== "restart" || muting !== "none")
    return [];
  return bad.flatMap(([start, end]) => {
    const deadline = Math.max(start + 30, to) + STEP + TOLERANCE[members];
    const isOwed = start < from && end > deadline;
    const hasFired = messages.program.some(({ at }) => at <= deadline);
    return isOwed && !hasFired ? `the pending alert has not fired at second ${deadline}` : [];
  });
}

/** Once a quick SQL rule trusts its source again, its level follows that of punctual data. */
function checkRepairedLevels(story: Story, punctual: Outcome, actual: Outcome): string[] {
  const { bad, disturbance, from, isSql, members, muting, rule, to, user } = story;
  if (!isSql || muting !== "none" || !["ordinary", "shipper"].includes(user)) return [];
  const shippersWait = disturbance === "failed source" ? Math.max(30, to - from) + 2 * STEP : 0;
  // Rows that the gap lacks do not count, for as long as a window or a timer would hold them.
  const lacksRows = bad.some(([start, end]) => start <= to + STEP && end >= from - 40);
  const memory = rule.startsWith("missing rows") && lacksRows ? 40 : 0;
  const trustedAt = to + shippersWait + memory;
  const signAt = ({ messages }: Outcome, second: number) =>
    messages.program.findLast(({ at }) => at <= second)?.sign ?? "-";
  return punctual.messages.program.flatMap(({ at, sign }) => {
    const deadline = Math.max(at, trustedAt) + STEP + TOLERANCE[members];
    const isOwed = !punctual.messages.program.some((one) => one.at > at && one.at <= deadline);
    return isOwed && signAt(actual, deadline) !== sign
      ? `the level of second ${at} is not reached at second ${deadline}`
      : [];
  });
}

function incidentsOf(messages): Incident[] {
  return messages.flatMap(({ at, sign }, i) =>
    sign === "+" ? { from: at, to: messages[i + 1]?.at ?? Infinity } : [],
  );
}

function expectationOf(
  story: Story,
  receiver: string,
  { actual, incidents, punctual },
): Expectation {
  const wanted = incidentsOf(punctual.messages[receiver]);
  const hasDelay = !UNDELAYED.includes(receiver);
  const settled = settledAt(story);
  const isDisturbed = ({ from, to }) => to >= story.from && from <= settled + DELAY;
  const expected: Expectation = { least: wanted.length, most: wanted.length, isPunctual: true };
  const facts = {
    ...story,
    receiver,
    hasDelay,
    actual,
    incidents,
    disturbed: incidents.filter(isDisturbed),
    disturbedPages: wanted.filter(isDisturbed),
    undisturbedPages: wanted.filter((one) => !isDisturbed(one)).length,
  };
  for (const { allow, when } of ALLOWED_DIFFERENCES)
    if (when(facts)) Object.assign(expected, allow(expected, facts));
  return expected;
}

function checkReceiver(
  story: Story,
  receiver: string,
  { actual, expected, incidents, punctual },
): string[] {
  const [wanted, got] = [punctual, actual].map(({ messages }) => incidentsOf(messages[receiver]));
  const hasDelay = !UNDELAYED.includes(receiver);
  const settled = settledAt(story);
  const violations: string[] = [];
  // The oracle runs the same code, so it could share a fault that shortens a delay.
  if (hasDelay && wanted.length > 0 && incidents.at(-1)?.to - incidents[0]?.from < DELAY - 1)
    violations.push("is paged by punctual data for an alert that is shorter than its delay");
  if (got.length < expected.least || got.length > expected.most)
    violations.push(
      `is paged ${got.length} times instead of ${expected.least} to ${expected.most}`,
    );
  if (got.at(-1)?.to === Infinity) violations.push("gets no recovery");

  const tolerance = TOLERANCE[story.members];
  for (const { from } of expected.isPunctual ? wanted : []) {
    const isLate = from + tolerance >= story.from && from <= settled + DELAY;
    const deadline = (isLate ? settled + DELAY : from) + tolerance;
    if (!got.some((one) => one.from <= deadline && one.to >= from - tolerance))
      violations.push(`lacks the page of second ${from} at second ${deadline}`);
  }
  // A digest sends its recovery later than the alert resolves, so the alert's own end counts.
  const [only] =
    expected.isPunctual && incidents.length === 1 && wanted.length > 0 ? incidents : [];
  if (only && actual.messages[receiver].some(({ at, sign }) => sign === "-" && at < only.to - 1))
    violations.push(`gets a recovery before second ${only.to}`);
  return violations;
}

/** After a fault, each member may send the rows that it evaluates. */
function checkOutputs(story: Story, punctual: Outcome, actual: Outcome): string[] {
  const allowed = ALLOWED_DIFFERENCES.flatMap(({ outputs }) => outputs?.(story) ?? []);
  // The totals of periods that do not wait for a repair can be wrong, but each is still sent once.
  const mayBeWrong = (second: number) =>
    isUnrepaired(story) && second >= story.to - STEP && second <= settledAt(story);
  const checkedPart = (row: string) =>
    row.replace(/^(\d+),total,.*/, (all, second) =>
      mayBeWrong(Number(second)) ? `${second},total` : all,
    );
  const [wanted, got] = [punctual, actual].map(({ outputs }) => Map.groupBy(outputs, checkedPart));
  const wrong = [...new Set([...wanted.keys(), ...got.keys()])].filter((row) => {
    const [once, count] = [wanted, got].map((rows) => rows.get(row)?.length ?? 0);
    if (once === 0) return !allowed.includes("changed");
    if (count < once) return !allowed.includes("missing");
    return count > once * story.members && !allowed.includes("repeated");
  });
  return wrong.slice(0, 1).map((row) => `httpPost sends ${row} ${got.get(row)?.length ?? 0} times`);
}

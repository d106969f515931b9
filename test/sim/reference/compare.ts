/** Compares a cluster's notifications with those of one server that gets every point. */

import { levelName } from "#alert/level.ts";
import type { Notification } from "../histories/receivers.ts";
import type { Plan } from "./plan.ts";
import { Play } from "./play.ts";

/** A history that differs from the reference server's. */
export interface Difference {
  /** The numbers of level changes that are missing, and that did not happen. */
  readonly lost: number;
  readonly untrue: number;
  /** True if the history ends at another level. */
  readonly isStuck: boolean;
  readonly text: string;
}

/** The plan of one server that gets every point directly. */
export function referenceOf(plan: Plan): Plan {
  const direct = { gets: undefined, partitionOf: undefined, kafka: undefined };
  return { ...plan, ...direct, members: 1, faults: [] };
}

export function compare(plan: Plan, play = new Play(plan)): Difference[] {
  const alone = referenceOf(plan);
  // Nothing is in flight at this point of a second.
  const historiesOf = (one: Play) => one.runUntil(plan.seconds + 0.4).histories();
  const expected = historiesOf(new Play(alone));
  const once = plan.hasRepeats ? historiesOf(new Play({ ...alone, sends: undefined })) : expected;
  const actual = historiesOf(play);
  if (expected.size === 0) throw new Error("the plan raises no alert");
  return [...new Set([...expected.keys(), ...actual.keys()])].flatMap((key) => {
    const [wanted = [], got = []] = [expected.get(key), actual.get(key)];
    const changes = changesOf(withoutRepeats(got, plan));
    const references = [wanted, once.get(key) ?? []].map(changesOf);
    // What looks like a repeat may be a level that has returned, so it counts as received.
    const lost = Math.min(...references.map((one) => countMissing(one, changesOf(got))));
    const untrue = Math.min(...references.map((one) => countMissing(changes, one)));
    const isStuck = got.at(-1)?.level !== wanted.at(-1)?.level;
    const text = `${key}\n  expected ${timeline(wanted)}\n  received ${timeline(got)}`;
    return lost + untrue > 0 || isStuck ? { lost, untrue, isStuck, text } : [];
  });
}

/** Returns one description for each history with a lost, false or stuck level. */
export function differences(plan: Plan, play = new Play(plan)): string[] {
  return compare(plan, play).map(({ text }) => text);
}

/** Counts the levels of `wanted` that are not in the longest common subsequence. */
function countMissing(wanted: readonly number[], got: readonly number[]): number {
  let row = Array(got.length + 1).fill(0);
  for (const level of wanted) {
    const next = [0];
    for (const [i, other] of got.entries())
      next.push(level === other ? row[i] + 1 : Math.max(row[i + 1], next[i]));
    row = next;
  }
  return wanted.length - row[got.length];
}

/** Both sides of a partition send, and one side may be a whole incident behind the other. */
function withoutRepeats(history: readonly Notification[], { faults }: Plan): Notification[] {
  const isPartitioned = (ms) =>
    faults.some(
      ({ kind, atMs, forMs }) => kind === "partition" && atMs <= ms && ms <= atMs + forMs,
    );
  return history.filter(
    (one, i) =>
      !isPartitioned(one.atMs) ||
      i === history.findIndex((x) => x.tick === one.tick && x.level === one.level),
  );
}

/** A crash may repeat the last event, but never a finished incident. */
function changesOf(history: readonly Notification[]): number[] {
  return history.map(({ level }) => level).filter((level, i, levels) => level !== levels[i - 1]);
}

export function timeline(history: readonly Notification[]): string {
  return history
    .map(({ level, tick, atMs, member }) => {
      const sent = `${(atMs / 1_000).toFixed(1)} by m${member}`;
      return `${levelName(level)} ${tick - 1_700_000_020} (${sent})`;
    })
    .join(", ");
}

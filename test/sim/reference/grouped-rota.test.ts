/** A rota's group is not sent as resolved while one of its alerts fires. */

import { expect, test } from "bun:test";
import { OK } from "#alert/level.ts";
import { SeededRandom } from "#lib/random.ts";
import { seeds } from "#test/support/seeds.ts";
import { type Plan, STREAM } from "./plan.ts";
import { Play } from "./play.ts";

const HOSTS = ["a", "b", "c", "d", "e", "f"];

/** Returns the rota's notifications. Some host fires from the fourth second on. */
function pagesOf(seed: number, random: SeededRandom, more: Partial<Plan>) {
  const plan = {
    seed,
    members: 2 + (seed % 2),
    redundancy: 0,
    seconds: 130,
    agents: [HOSTS],
    tasks: [{ id: "r", script: `${STREAM}|alert().crit(lambda: "v" > 1)` }],
    routed: "r",
    groupTiming: `group_wait: 2s, group_interval: ${[3, 5, 10][random.below(3)]}s`,
    ...more,
  };
  const histories = new Play(plan).runUntil(plan.seconds).histories();
  return HOSTS.flatMap((host) => histories.get(`rota ${host}`) ?? []);
}

const resolvesGroup = ({ group, level }) => (group?.level ?? level) === OK;

test.each([3, 57, ...seeds(2, 200)])(
  "a member that is added after the page for a finished incident keeps its group open (seed %i)",
  (seed) => {
    const random = new SeededRandom(seed);
    const at = 30 + random.below(10);
    const forMs = 2_000 + random.below(3_000);
    const valueAt = (host, second) => (host === "a" && second > 3 ? 2 : 0);
    const backlog = Array.from({ length: at + 1 }, (_, time) => ({
      time,
      value: time > 4 && time < 21 ? 2 : 0,
    }));
    const pages = pagesOf(seed, random, {
      faults: [{ kind: "join", member: 1 + (seed % 2), atMs: 1_000 * at, forMs }],
      valueAt,
      sends(host, time) {
        if (host === "f" && time <= at) return time === at ? backlog : [];
        return [{ time, value: valueAt(host, time) }];
      },
    });
    expect(pages.filter(resolvesGroup)).toEqual([]);
    expect(pages.findLast(({ host }) => host === "f").level).toBe(OK);
  },
);

test.each([149, 225, 292, ...seeds(2, 200)])(
  "a group whose hosts keep changing stays open while members crash, until all have recovered (seed %i)",
  (seed) => {
    const random = new SeededRandom(seed);
    const length = 8 + random.below(16);
    const step = length - 1 - random.below(6);
    const pages = pagesOf(seed, random, {
      faults: [30_000, 65_000].map((atMs) => ({
        kind: "kill",
        member: random.below(2 + (seed % 2)),
        atMs: atMs + random.below(10_000),
        forMs: 1_000 + random.below(15_000),
      })),
      valueAt(host, second) {
        const since = second - 3 - HOSTS.indexOf(host) * step;
        return second < 100 && since >= 0 && since % (HOSTS.length * step) < length ? 2 : 0;
      },
    });
    expect(pages.filter((one) => one.atMs < 100_000 && resolvesGroup(one))).toEqual([]);
    expect(resolvesGroup(pages.reduce((a, b) => (b.atMs > a.atMs ? b : a)))).toBe(true);
  },
);

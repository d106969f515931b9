/** All members lose power, and return one by one on hosts that are still busy or offline. */

import { describe, expect, test } from "bun:test";
import { levelName } from "#alert/level.ts";
import { SeededRandom } from "#lib/random.ts";
import { seeds } from "#test/support/seeds.ts";
import { STREAM } from "./plan.ts";
import { Play } from "./play.ts";

const [CUT_MS, BACK_MS, SECONDS] = [15_000, 30_000, 100];
const PROMQL = "batch|queryProm('v > 0').every(1s).align()|alert().crit(lambda: TRUE)";
const CRITICAL = `|alert().crit(lambda: "v" > 1)`;

const SCRIPTS = {
  promql: PROMQL,
  delayed: `${PROMQL}.for(3s).keepFiringFor(2s)`,
  influxql: `batch|query('SELECT last(v) AS v FROM "db"."rp".m').period(1m).every(2s).align().groupBy('host')${CRITICAL}`,
  stream: STREAM + CRITICAL,
};

/** When each host has its problem, and the level changes that its receivers must get. */
const HOSTS = {
  a: { isBad: (second) => second >= 5 && second < 20, levels: ["CRITICAL", "OK"] },
  b: { isBad: (second) => second >= 5, levels: ["CRITICAL"] },
  c: { isBad: (second) => second >= 20, levels: ["CRITICAL"] },
};

/** With three members, every member drops its event in these seeds, or copies an unpublished level. */
const FIXED_SEEDS = [12, 147, 156];

function faultsOf(seed, member) {
  const random = new SeededRandom(10 * seed + member);
  const backMs = BACK_MS + random.below(5_000);
  const cut = { kind: "power off", member, atMs: CUT_MS, forMs: backMs - CUT_MS };
  const kind = ["pause", "starve", "unplug"][random.below(4)];
  const [atMs, forMs] = [backMs + 100 + random.below(3_000), 1_000 + random.below(8_000)];
  return kind === undefined ? [cut] : [cut, { kind, member, atMs, forMs }];
}

describe.each([2, 3])("%d members", (members) => {
  test.each([...new Set([...seeds(4, 300), ...FIXED_SEEDS])])(
    "after a power cut, only the alerts whose problem has ended resolve, and new ones fire (seed %d)",
    (seed) => {
      const histories = new Play({
        seed,
        members,
        redundancy: 0,
        seconds: SECONDS,
        tasks: Object.entries(SCRIPTS).map(([id, script]) => ({ id, script })),
        faults: Array.from({ length: members }, (_, member) => faultsOf(seed, member)).flat(),
        valueAt: (host, second) => (HOSTS[host].isBad(second) ? 2 : 0),
      })
        .runUntil(SECONDS)
        .histories();
      for (const id of Object.keys(SCRIPTS)) {
        for (const [host, { levels }] of Object.entries(HOSTS)) {
          const received = (histories.get(`${id} ${host}`) ?? []).map((one) =>
            levelName(one.level),
          );
          // A member that is cut off may repeat a notification.
          const changes = received.filter((level, i) => level !== received[i - 1]);
          expect([id, host, changes]).toEqual([id, host, levels]);
        }
      }
    },
  );
});

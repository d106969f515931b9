/** Stories of late, repeated and missed data. `./scripts/sim` replays a seed, and prints what happened. */

import { expect, test } from "bun:test";
import { CRITICAL, OK } from "#alert/level.ts";
import { seeds } from "#test/support/seeds.ts";
import { repeats } from "#test/support/tier.ts";
import { compare, outcomeOf } from "./compare.ts";
import { compareLevels, GROUPED, levelStoryOf, playLevels } from "./levels.ts";
import { play } from "./play.ts";
import { storyOf } from "./story.ts";

const SEEDS = seeds(200, 3_000);

test.each(repeats([SEEDS.slice(0, 20), SEEDS.slice(20)]).flat())(
  "on one member, late data causes the same pages as on-time data, with documented exceptions (seed %i)",
  (seed) => expect(compare(storyOf(seed, 1)).violations).toEqual([]),
);

test.each(repeats(seeds(30, 500)))(
  "on three members, late data causes the same pages as on-time data, with documented exceptions (seed %i)",
  (seed) => expect(compare(storyOf(seed, 3)).violations).toEqual([]),
);

const LEVEL_SEEDS = seeds(60, 1_000);

test.each(repeats([LEVEL_SEEDS.slice(0, 5), LEVEL_SEEDS.slice(5)]).flat())(
  "with late data for many series, each incident is sent once, at its highest level (seed %i)",
  (seed) => expect(compareLevels(levelStoryOf(seed, seed % 10 === 0 ? 3 : 1))).toEqual([]),
);

test.each([
  [
    "a brief alert outlasts a handler's delay, and is sent, if the server freezes before the recovery",
    1_220_068,
    3,
    "after",
  ],
  [
    "an alert on a window with missing data can go from critical to OK without the warning in between",
    1_220_157,
    14,
    "chat",
  ],
])("%s", (_, seed, host, receiver) => {
  const story = levelStoryOf(seed, 1);
  const messages = playLevels(story, 200).filter(
    (one) => one.host === host && one.receiver === receiver,
  );
  expect(messages.map(({ level }) => level)).toEqual([CRITICAL, OK]);
});

test.each(repeats(["failed source", "restart"].flatMap((one) => [10, 800].map((ms) => [one, ms]))))(
  "a critical alert that was missed during a %s is sent without needless repeats (queries take %i ms)",
  (disturbance, queryMs) => {
    const hosts = [3, 5, 7, 9].flatMap((warnings) =>
      [0, 4, 6].map((criticals) =>
        [
          [10, 0],
          [4, 31],
          [warnings, 21],
          [criticals, 31],
        ].flatMap(([count, value]) => Array(count).fill(value)),
      ),
    );
    const story = { members: 1, from: 47, to: 102, rule: "for", disturbance, queryMs, hosts };
    const isAllowed = (violation) =>
      hosts[/gets a repeat of incident 1 of host (\d+)/.exec(violation)?.[1]]?.at(-1) === 31;
    expect(compareLevels(story).filter((one) => !isAllowed(one))).toEqual([]);
  },
);

test.each(
  repeats([1, 3]).flatMap((members) =>
    ["slow source", "stall", "restart", "failed source"].map((one) => [one, members]),
  ),
)(
  "a warning that turns critical in late data causes one critical notification per group (case %#)",
  (disturbance, members) => {
    // In periods: the critical begins before or in the gap, and ends in it, at its edge or after it.
    const hosts = [2, 10, 11, 13].flatMap((rise) =>
      [19, 20, 21, 22, 23, 27].flatMap((fall) =>
        [fall, 34].map((length) => [0, ...Array(length - 1).fill(21)].fill(31, rise, fall)),
      ),
    );
    const story = {
      members,
      from: 47,
      to: 104,
      rule: "threshold",
      disturbance,
      queryMs: 10,
      hosts,
    };
    const criticals = playLevels({ ...story, hasGroups: true }, 280).filter(
      ({ level, receiver }) => level === CRITICAL && GROUPED.includes(receiver),
    );
    expect(criticals.map(({ host, receiver }) => `${receiver} ${host}`).sort()).toEqual(
      GROUPED.flatMap((receiver) => hosts.map((_, host) => `${receiver} ${host}`)).sort(),
    );
  },
);

test.each([
  ["a second critical in the gap", 31, 2],
  ["no critical if the gap has only the warning", 21, 1],
])(
  "a route pages again only if late data contains a second critical incident (case %#)",
  (_, value, count) => {
    const hosts = [Array(40).fill(21).fill(31, 0, 7).fill(value, 10, 20)];
    const story = { members: 1, from: 47, to: 104, rule: "threshold", queryMs: 10, hosts };
    const messages = playLevels({ ...story, disturbance: "slow source", hasGroups: true }, 280);
    const routed = messages.filter(({ receiver }) => receiver === "route");
    expect(routed.map(({ level }) => level)).toEqual(Array(count).fill([CRITICAL, OK]).flat());
  },
);

const STREAM = {
  flushMs: 50,
  isSql: false,
  rule: "threshold",
  bad: "70-140",
  disturbance: "restart",
  from: 62,
  to: 162,
  user: "ordinary",
  muting: "none",
};
const SQL = { ...STREAM, isSql: true };
const CUT = { ...STREAM, disturbance: "network cut" };
const STALL = { ...STREAM, disturbance: "stall" };
const OUTAGE = { ...SQL, disturbance: "failed source" };

/** Each is a rare story, and the number of pages that the route sends. */
const CASES = {
  "a spike before a reboot": [
    { ...STREAM, rule: "window", bad: "45-50", disturbance: "none", user: "reboot" },
    0,
  ],
  "a spike before the reboot of an agent that flushes late": [
    {
      ...STREAM,
      rule: "window",
      bad: "45-50",
      disturbance: "none",
      user: "reboot",
      flushMs: 3_400,
    },
    0,
  ],
  "an incident that a poller writes again": [{ ...STREAM, disturbance: "overlapping poller" }, 1],
  "a healthy service behind a network cut": [{ ...CUT, rule: "several hosts", bad: "" }, 0],
  "a healthy service behind a long cut": [{ ...CUT, rule: "several hosts", bad: "", to: 662 }, 0],
  "the incident of a single host behind a cut": [{ ...CUT, rule: "ungrouped window" }, 1],
  "an incident of several hosts in a stall": [{ ...STALL, rule: "several hosts" }, 1],
  "an incident in a stall, before another host comes back": [
    { ...STALL, rule: "several hosts", bad: "70-125", user: "repaired host" },
    1,
  ],
  "a spike that a script retries": [
    { ...STALL, rule: "stateCount", bad: "65-70", user: "impatient script" },
    0,
  ],
  "a resend through another proxy": [{ ...STREAM, disturbance: "stall behind two proxies" }, 1],
  "a delay that runs out in a stall": [{ ...STALL, rule: "several hosts", bad: "55-100" }, 1],
  "an incident in a stall, soon after a spike": [{ ...STALL, bad: "30-40 65-115" }, 1],
  "a second spike in a stall": [{ ...STALL, bad: "25-30 100-110" }, 0],
  "a restart inside a backlog": [{ ...STREAM, disturbance: "restart inside a backlog" }, 1],
  "a share of failed rows in a restart": [{ ...SQL, rule: "product" }, 1],
  "a failure that is pending before a restart": [{ ...SQL, rule: "for", bad: "40-85" }, 1],
  "a count that continues after a restart": [{ ...SQL, rule: "stateCount", bad: "140-210" }, 1],
  "two short failures around a restart": [{ ...SQL, rule: "for", bad: "45-65 155-175" }, 0],
  "two short failures around an outage": [{ ...OUTAGE, rule: "for", bad: "45-65 155-175" }, 0],
  "a failure whose rows a shipper keeps": [
    { ...OUTAGE, rule: "for", bad: "40-85", user: "shipper" },
    1,
  ],
  "an incident that ends soon after a restart": [{ ...SQL, bad: "100-170" }, 1],
  "an incident that ends soon after an outage": [{ ...OUTAGE, bad: "100-170" }, 1],
  "a spike in the period whose query hangs": [
    { ...SQL, bad: "65-70", disturbance: "slow source", to: 122 },
    0,
  ],
  "an incident that begins in the period whose query hangs": [
    { ...SQL, bad: "65-110", disturbance: "slow source", to: 122 },
    1,
  ],
  "a missed incident under a past silence": [{ ...SQL, muting: "past silence" }, 0],
  "a lasting failure in overwritten rows": [
    { ...SQL, rule: "stateCount", bad: "5-250", user: "table updated in place" },
    1,
  ],
  "a firing window over overwritten rows": [
    { ...OUTAGE, rule: "window", bad: "5-260", to: 92, user: "table updated in place" },
    1,
  ],
  "a long incident that a poller writes again": [
    { ...STREAM, bad: "55-185", disturbance: "overlapping poller" },
    1,
  ],
  "a timer that runs out during a slow repair": [
    { ...SQL, rule: "for", bad: "135-180", user: "slow query" },
    1,
  ],
  "a count that is reached during a slow repair": [
    { ...SQL, rule: "stateCount", bad: "135-180", user: "slow query" },
    1,
  ],
  "an incident that outlasts a slow repair": [
    { ...SQL, rule: "for", bad: "40-260", user: "slow query" },
    1,
  ],
  "a spike in a window that waits for a slow repair": [
    { ...SQL, rule: "average window", bad: "125-130", from: 67, to: 127, user: "slow query" },
    0,
  ],
  "a window that has resolved before its slow gap is read": [
    { ...SQL, rule: "window", bad: "30-95", from: 67, to: 127, user: "slow query", queryMs: 1_900 },
    1,
  ],
  "an incident that begins in an unrepaired window": [
    { ...SQL, rule: "average window", bad: "125-195", from: 67, to: 127, user: "slow query" },
    1,
  ],
  "a steady count of overwritten rows": [
    { ...SQL, rule: "change of a count", bad: "", user: "table updated in place" },
    0,
  ],
  "a pending failure in overwritten rows": [
    { ...SQL, rule: "for on selected rows", bad: "45-250", user: "table updated in place" },
    1,
  ],
  "two short failures with empty results between them": [
    { ...SQL, rule: "for on selected rows", bad: "45-65 155-175" },
    0,
  ],
  "rows that stop while the rule waits for shippers": [
    { ...OUTAGE, rule: "missing rows in a long window", bad: "115-165", to: 92 },
    1,
  ],
  "a steady number of rows that a shipper keeps": [
    { ...OUTAGE, rule: "missing rows in a long window", bad: "", user: "shipper" },
    0,
  ],
  "totals of overlapping periods during a slow repair": [
    { ...SQL, rule: "stateCount of overlapping periods", bad: "65-70", user: "slow query" },
    0,
  ],
  "a healthy window over overwritten rows": [
    { ...SQL, rule: "missing rows in a window", bad: "", user: "table updated in place" },
    0,
  ],
};

test.each(repeats([1, 3]).flatMap((members) => Object.keys(CASES).map((name) => [name, members])))(
  "late data causes as many pages as on-time data (scenario: %s; %i members)",
  (name, members) => {
    const [story, pages] = CASES[name];
    const bad = (story.bad.match(/\S+/g) ?? []).map((span) => span.split("-").map(Number));
    const { actual, violations } = compare({
      ...story,
      members,
      bad,
      lastBad: bad.at(-1)?.[1] ?? 0,
    });
    expect(violations).toEqual([]);
    expect(actual.messages.route.map(({ sign }) => sign).join("")).toBe("+-".repeat(pages));
  },
);

test.each(["ordinary", "table updated in place"])(
  "an incident soon after a database outage pages as soon as its .for() has passed (case %#)",
  (user) => {
    for (let start = 165; start < 300; start += 30) {
      const story = { ...OUTAGE, members: 1, rule: "for on selected rows", user, lastBad: 400 };
      const [page] = outcomeOf({ ...story, bad: [[start, 400]] }).messages.chat;
      expect([start, page.at - start]).toEqual([start, 30]);
    }
  },
);

test("an alert whose .for() ran out during a restart pages at once, even if some rows were overwritten", () => {
  const story = {
    ...SQL,
    members: 1,
    rule: "for on selected rows",
    bad: [[55, 250]],
    user: "table updated in place",
    overwrittenAfter: 1,
    lastBad: 250,
  };
  expect(outcomeOf(story).messages.chat[0]).toMatchObject({ sign: "+", at: 165 });
});

test.each([
  [1, [[100, 250]]],
  [0, []],
])(
  "after a restart, a rule warns if it withheld an alert because of missing rows (case %#)",
  (count, bad) => {
    const story = { ...SQL, members: 1, rule: "missing rows in a long window", bad, lastBad: 250 };
    const { warnings } = outcomeOf(story);
    expect(warnings).toEqual(
      Array(count).fill(expect.stringContaining("raised no alert because it may lack")),
    );
  },
);

test.each([
  ["rows are missing", "ordinary", [[95, 250]], 110, 1],
  ["no rows are missing", "ordinary", [], 110, 0],
  ["a shipper has resent the missing rows", "shipper", [], 150, 0],
])(
  "after a database outage, a rule's status warns only while missing rows delay an alert (case %#)",
  (_, user, bad, end, count) => {
    const story = { ...OUTAGE, members: 1, rule: "missing rows", to: 92, user, bad };
    const { messages, warnings } = play(story, end);
    expect(messages.chat).toEqual([]);
    expect(warnings).toEqual(
      Array(count).fill(expect.stringContaining("rows may still be on their way")),
    );
  },
);

test.each([
  ["outlasts", 180, "+-"],
  ["ends during", 140, ""],
])(
  "a silenced incident in late data is sent only if it outlasted the silence (case %#)",
  (_, end, signs) => {
    const story = {
      ...STREAM,
      members: 1,
      flushMs: 3_400,
      rule: "for",
      disturbance: "stall behind two proxies",
      from: 67,
      to: 167,
      muting: "past silence",
      bad: [[50, end]],
      lastBad: end,
    };
    expect(
      outcomeOf(story)
        .messages.digest.map(({ sign }) => sign)
        .join(""),
    ).toBe(signs);
  },
);

test.each([
  ["ends right after its repair", 185, 1],
  ["ends right after its repair on three members", 185, 3],
  ["goes on for longer than the digest's wait", 205, 1],
])(
  "an incident that spans a database outage is sent once to a grouped handler (case %#)",
  (_, end, members) => {
    const story = { ...OUTAGE, members, rule: "for", to: 122, user: "shipper" };
    const { actual, violations } = compare({ ...story, bad: [[55, end]], lastBad: end });
    expect([violations, actual.messages.digest.map(({ sign }) => sign)]).toEqual([[], ["+", "-"]]);
  },
);

test("a false alert from rows that an agent resends does not reach receivers that have a delay", () => {
  const story = {
    ...OUTAGE,
    members: 1,
    rule: "change of a count",
    from: 67,
    to: 82,
    user: "shipper",
  };
  const { chat, rota, route } = outcomeOf({ ...story, bad: [[40, 170]], lastBad: 170 }).messages;
  expect([chat, rota, route].map(({ length }) => length)).toEqual([2, 0, 0]);
});

test("with slow queries, an alert resolves once the missed period has left the rule's window", () => {
  const story = { ...SQL, members: 1, rule: "window", to: 127, user: "slow query", queryMs: 2_400 };
  const { chat } = outcomeOf({ ...story, from: 67, bad: [[30, 65]], lastBad: 200 }).messages;
  expect(chat).toEqual([
    { sign: "+", at: 52 },
    { sign: "-", at: 152 },
  ]);
});

test.each([
  ["restart", "growth of a counter"],
  ["failed source", "growth of a counter"],
  ["failed source", "average window"],
])(
  "after a %s, a brief false alert does not reach receivers that have a delay (rule: %s)",
  (disturbance, rule) => {
    const story = { ...SQL, members: 1, disturbance, rule, user: "slow query", queryMs: 1_500 };
    const { after, chat, digest, rota, route } = outcomeOf({
      ...story,
      bad: [[160, 170]],
      lastBad: 170,
    }).messages;
    expect([chat, after, digest, rota, route].map(({ length }) => length)).toEqual([2, 0, 0, 0, 0]);
  },
);

test("an incident in late data is not sent if its last point falls within a silence", () => {
  const story = {
    ...STREAM,
    members: 1,
    flushMs: 3_400,
    rule: "flatten",
    to: 122,
    muting: "past silence",
  };
  const { actual, punctual, violations } = compare({ ...story, bad: [[70, 115]], lastBad: 115 });
  expect([violations, punctual.messages.route.length, actual.messages.route]).toEqual([[], 2, []]);
});

test("a rota can be paged needlessly if a member was down when a silence ended", () => {
  const { actual, punctual, violations } = compare(storyOf(1_210_064, 3));
  expect([violations, punctual.messages.rota]).toEqual([[], []]);
  expect(actual.messages.rota.map(({ sign }) => sign)).toEqual(["+", "-"]);
});

test.each(repeats(["skewed clock", "ordinary"]))(
  "a route gets an incident whose group_wait runs out during a server freeze (%s)",
  (user) => {
    const { rota, route } = outcomeOf({ ...storyOf(1_310_032, 3), user, bad: [[25, 90]] }).messages;
    expect([rota.length, route.length]).toEqual([2, 2]);
  },
);

test("a brief alert on incomplete data that spans a restart reaches no receiver with a delay", () => {
  const { actual, violations } = compare(storyOf(1_440_051, 3));
  expect([violations, actual.messages["grouped rota"], actual.messages.route]).toEqual([
    [],
    [],
    [],
  ]);
});

test("waiting for a dead host's data can prolong a brief alert beyond a handler's delay", () => {
  const story = {
    ...STALL,
    members: 1,
    flushMs: 3_400,
    rule: "several hosts",
    to: 77,
    user: "dead host",
    muting: "inhibition",
  };
  const { actual, violations } = compare({ ...story, bad: [[50, 55]], lastBad: 55 });
  expect([violations, actual.messages.after.map(({ sign }) => sign)]).toEqual([[], ["+", "-"]]);
});

test.each([
  ["table updated in place", 2],
  ["ordinary", 0],
])(
  "two spikes page as one long incident only if the healthy rows between them were overwritten (case %#)",
  (user, count) => {
    const { actual, violations } = compare({ ...storyOf(1_400_951, 1), user });
    expect([violations, actual.messages.chat.length]).toEqual([[], count]);
  },
);

test.each(
  repeats([
    ["an alert on an incomplete window resolves briefly", 1_430_194, 1, "chat", "+-+-"],
    ["an alert on incomplete data returns while its group waits", 1_470_153, 1, "digest", "+-"],
    ["the server shuts down while a group waits", 1_470_861, 1, "grouped rota", "+-"],
    ["a member is down when a silence ends", 1_440_132, 3, "grouped rota", "+-"],
  ]),
)("late data may cause one extra page if %s", (_, seed, members, receiver, signs) => {
  const { actual, violations } = compare(storyOf(seed, members));
  expect([violations, actual.messages[receiver].map(({ sign }) => sign).join("")]).toEqual([
    [],
    signs,
  ]);
});

test("a restarted member does not repeat a finished incident from the backlog of a second, equal agent", () =>
  expect(compare(storyOf(7005, 3)).violations).toEqual([]));

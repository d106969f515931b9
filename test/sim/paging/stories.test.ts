/** The rules of paging, for generated stories and for chosen ones. `./scripts/sim` prints a story. */

import { afterAll, expect, test } from "bun:test";
import { seeds } from "#test/support/seeds.ts";
import { repeats } from "#test/support/tier.ts";
import { PAGING_BUGS } from "../bugs/paging-bugs.ts";
import { KNOWN_DELAYED_SEEDS, KNOWN_SEEDS } from "./known-seeds.ts";
import { ExceptionCounts, violationsOf } from "./oracle.ts";
import { play } from "./play.ts";
import {
  AFTER,
  delayedStoryOf,
  KINDS,
  loneStoryOf,
  MANAGER,
  misledStoryOf,
  NEXT,
  parseStory,
  storyOf,
} from "./story.ts";

const ALL_SEEDS = 2_700;

/** A story that detects a deliberate bug must pass without it. */
const DETECTING = Object.values(PAGING_BUGS).flatMap(({ story }) => story ?? []);

const counts = new ExceptionCounts();
afterAll(() => counts.print());

test.each(repeats(seeds(200, ALL_SEEDS), 50))(
  "a random incident causes no missed, late or needless page (seed %i)",
  async (seed) => {
    const story = storyOf(seed);
    expect(counts.check(story, await play(story))).toEqual(KNOWN_SEEDS[seed] ?? []);
  },
);

test.each(repeats(seeds(60, 300), 20))(
  "every open alert is heard, although only one person escalates or the server stays down (seed %i)",
  async (seed) => {
    const story = loneStoryOf(seed);
    expect(violationsOf(story, await play(story))).toEqual([]);
  },
);

test.each(repeats(seeds(40, 300), 8))(
  "a random incident causes no missed, late or needless page for a rota with `after` (seed %i)",
  async (seed) => {
    const story = delayedStoryOf(seed);
    expect(counts.check(story, await play(story))).toEqual(KNOWN_DELAYED_SEEDS[seed] ?? []);
  },
);

test.each(repeats(seeds(16, 100), 2))(
  "a random incident with a wrong clock or a restored disk causes no missed, late or needless page (seed %i)",
  async (seed) => {
    const story = misledStoryOf(seed);
    expect(counts.check(story, await play(story))).toEqual([]);
  },
);

test.each(repeats(DETECTING))(
  "the scenarios that detect deliberate bugs pass on the unmodified code (story %#)",
  async (line) => {
    const story = parseStory(line);
    expect(counts.check(story, await play(story))).toEqual([]);
  },
);

/** Each story has the people and services that it pages, in order. */
const CASES = {
  "a second critical after a warning": [": 0 crit, 20 warn, 400 crit, 430 ack", "anna anna"],
  "a warning that turns critical again just before the third person is due": [
    "route=all group=false: 0 crit, 20 warn, 330 crit, 400 ack",
    "anna ben anna chris",
  ],
  "a warning that turns critical again after everybody was paged": [
    "route=all group=false: 0 crit, 20 warn, 400 crit, 500 ack",
    "anna ben chris anna",
  ],
  "an acknowledgement that is removed just after the last person was due": [
    "caller=anna: 0 crit, 200 key, 365.5 unack, 400 ack",
    "anna ben chris",
  ],
  "an acknowledgement that is removed at once, after everybody was paged": [
    ": 0 crit, 366 snooze, 366.5 unack, 450 ack",
    "anna ben chris anna",
  ],
  "an alert that escalates after another alert of its group was reassigned": [
    ": 0 crit bravo, 400 crit, 408 reassign bravo, 600 ack, 610 ok bravo",
    "anna ben chris anna ben ben",
  ],
  "the end of a long silence": [": 0 crit, 20 silence, 400 silence, 600 ack", "anna anna ben"],
  "the end of a short silence": [": 0 crit, 20 silence, 300 silence, 330 ack", "anna ben"],
  "the end of the silence button's two hours": [": 0 crit, 20 button, 7300 ack", "anna anna"],
  "a warning that turns critical again during a silence": [
    "route=all group=false: 0 crit, 20 warn, 30 silence, 400 crit, 500 silence, 600 ack",
    "anna anna",
  ],
  "a value that hovers at the threshold": [
    ": 0 crit, 20 warn, 60 crit, 100 warn, 140 crit, 170 ack",
    "anna",
  ],
  "an incident whose hosts change": [": 0 crit, 100 replace bravo, 200 ack bravo", "anna anna ben"],
  "a new incident after an acknowledged one": [
    ": 0 crit, 20 ack, 170 replace bravo, 250 ack bravo",
    "anna anna",
  ],
  "the end of an inhibition": [": 0 inhibit, 10 crit, 500 inhibit, 600 ack", "anna"],
  "a critical after two silenced warnings": [
    "route=all: 0 warn, 1 warn bravo, 20 button, 60 crit delta, 120 ack delta",
    "anna anna",
  ],
  "an outage right after a silence": [
    ": 0 crit, 20 silence, 40 ok, 400 silence, 402 crit, 500 ack",
    "anna anna",
  ],
  "a kill during group_wait": [": 0 crit, 3 kill, 7 ok", "anna"],
  "a receiver that is renamed during group_wait": [": 0 crit, 4 rename, 7 ok", "anna"],
  "an alert that resolves within group_wait, after a kill": [": 0 crit, 1 kill, 3.5 ok", ""],
  "a silenced alert beside one that is acknowledged by link": [
    ": 0 crit, 1 silence bravo, 2 crit bravo, 20 ack, 100 silence bravo, 150 ack bravo",
    "anna anna",
  ],
  "a reassignment that is removed within a minute": [
    ": 0 crit, 20 reassign, 50 unack, 300 ack",
    "anna ben anna ben",
  ],
  "a receiver that is renamed between two escalation steps": [
    ": 0 crit, 170 rename, 200 ack",
    "anna ben",
  ],
  "a receiver that is renamed after the fallback was paged": [
    "group=false fallback=pagerduty: 0 crit, 600 rename",
    "anna ben chris pagerduty",
  ],
  "a former person on call whose only alert is replaced": [
    ": 0 crit, 4 handoff, 6 handoff, 126 replace bravo, 160 ack bravo",
    "ben chris chris ben",
  ],
  "an alert that fires again for less than group_wait": [
    ": 0 crit, 20 ok, 200 crit, 202 ok",
    "anna",
  ],
  "an alert that fires again when the next step is due": [
    ": 0 crit, 20 ok, 200 crit, 220 ack",
    "anna anna ben",
  ],
  "an alert that fires again and is inhibited within group_wait": [
    ": 0 crit, 20 ok, 200 crit, 202 inhibit",
    "anna",
  ],
  "an alert that fires again and resolves within group_interval": [
    ": 0 crit, 100 ok, 108 crit, 128 ok",
    "anna",
  ],
  "an alert that is acknowledged before its page": [": 0 crit, 2 snooze, 100 ok", ""],
  "an alert that briefly fires again before its recovery is sent": [
    ": 0 crit, 160 crit bravo, 170 ok, 171 ok bravo, 187 crit, 189 ok",
    "anna anna",
  ],
  "an alert that briefly fires again when a step is due, after its recovery was sent": [
    ": 0 crit, 100 ok, 183 crit, 187 ok",
    "anna",
  ],
  "a brief new alert when a step is due": [
    ": 0 crit, 182 ok, 183 crit bravo, 186 ok bravo",
    "anna",
  ],
  "a brief alert whose points are late": [
    "lag=10: 0 crit, 8 crit bravo, 30 ok bravo, 60 ack",
    "anna",
  ],
  "an address that is corrected during an inhibition": [
    ": 0 crit, 62 inhibit, 262 correct, 282 inhibit, 320 ack",
    "anna ben anna",
  ],
  "a critical that reaches the second person as a warning": [
    "route=all group=false: 0 crit, 8 warn, 248 crit, 260 ack",
    "anna ben ben",
  ],
  "time off soon after an event was acknowledged": [
    "source=event group=false: 0 crit, 8 ack, 200 away, 220 ack",
    "anna ben",
  ],
  "time off long after an event was acknowledged": [
    "source=event group=false: 0 crit, 8 ack, 450 away",
    "anna",
  ],
  "a pager's critical right after its warning was resolved": [
    "source=pager route=all: 0 warn, 10 end, 12 crit, 60 ack",
    "anna anna",
  ],
  "a receiver that is renamed while a call and a recovery are rate-limited": [
    "group=false caller=anna: 0 crit, 8 replace bravo, 52 rename, 120 ack bravo",
    "anna anna",
  ],
  "a step that is removed and added several times": [
    "source=event policy=steps: 0 crit, 620 steps, 820 steps, 923 steps, 1453 steps, 1623 steps, 1625 steps, 1795 steps",
    "anna ben chris emil",
  ],
  "a member that restarts after a corrected address was paged": [
    "members=3 owners=3: 0 crit, 20 kill, 30 correct, 102 kill, 170 ack",
    "anna anna",
  ],
  "a pager's critical after its warning was silenced": [
    "source=pager route=all: 0 warn, 8 button, 196 crit, 220 ack",
    "anna anna",
  ],
  "a pager's warning after its critical was silenced": [
    "source=pager route=all: 0 crit, 20 button, 80 ok, 122 warn, 150 ack",
    "anna anna",
  ],
  "a receiver that is renamed after an alert without recoveries has fired again": [
    "source=event group=false fallback=hook: 0 crit, 466 crit, 746 rename",
    "anna ben chris anna hook ben chris",
  ],
  "a takeover after a rename and a handoff": [
    "members=3 owners=3 policy=loop: 0 crit, 620 rename, 640 handoff, 810 kill, 900 ack",
    "anna ben anna ben ben chris",
  ],
  "a receiver that is renamed after a corrected address was paged": [
    ": 0 crit, 280 correct, 320 rename, 400 ack",
    "anna ben anna chris",
  ],
  "a receiver that is renamed just after an address was corrected": [
    ": 0 crit, 286 correct, 288 rename, 400 ack",
    "anna ben anna chris",
  ],
  "a new incident after a fallback was removed and restored": [
    "group=false fallback=pagerduty: 0 crit, 600 fallback, 1300 ok, 1400 fallback, 1700 crit",
    "anna ben chris pagerduty hook anna ben chris pagerduty",
  ],
  "a wait that begins with an alarm, while the call waits for group_interval": [
    "route=all caller=anna alarms=true: 0 warn, 20 ack, 100 ok, 116 crit bravo, 320 ack bravo",
    "anna anna ben",
  ],
  "a corrected number": ["group=false caller=anna: 0 crit, 10 correct, 20 ack", "anna anna"],
  "an answered reassignment": ["caller=ben: 0 crit, 10 ack, 12 reassign, 30 key", "anna ben"],
  "an unanswered reassignment": [": 0 crit, 10 ack, 12 reassign, 960 ack", "anna ben anna"],
  "an unacknowledgement after steps that end before their rota does": [
    "policy=loop: 0 crit, 800 snooze, 810 unack, 900 ack",
    "anna ben anna ben anna",
  ],
  "a declined reassignment": [": 0 crit, 10 reassign, 80 unack, 120 ack", "anna ben anna"],
  "an unacknowledgement by the person on call": [": 0 crit, 10 ack, 80 unack, 120 ack", "anna"],
  "a reassignment whose acknowledgement expires": [
    ": 0 crit, 10 snooze, 12 reassign, 700 ack",
    "anna ben anna ben",
  ],
  "an acknowledged alert whose first point was late": [": 0 late, 20 ack, 400 ok", "anna"],
  "a late alert that is over within group_wait": [": 0 late, 2 ok", "anna"],
  "an acknowledged alert that briefly returns in a backlog": [
    ": 0 crit, 200 ack, 210 ok, 300 late, 302 ok",
    "anna ben ben",
  ],
  "an acknowledged alert that fires again after its assignee's shift": [
    ": 0 crit, 20 ack, 40 handoff, 60 ok, 120 crit, 200 ack",
    "anna ben",
  ],
  "an acknowledged alert that fires again during its assignee's shift": [
    ": 0 crit, 20 ack, 60 ok, 120 crit",
    "anna anna",
  ],
  "an acknowledged alert that fires again, and whose assignee was never paged": [
    ": 0 crit, 20 volunteer, 60 ok, 120 crit",
    "anna ben",
  ],
  "an alert that was acknowledged before any page, and fires again": [
    ": 0 crit, 2 volunteer, 60 ok, 120 crit",
    "ben",
  ],
  "an acknowledged alert that fires again before its recovery is sent": [
    ": 0 crit, 8 volunteer, 10 ok, 12 crit",
    "anna",
  ],
  "an acknowledged alert that fires again while its assignee is unreachable": [
    ": 0 crit, 20 volunteer, 60 ok, 100 break bravo, 120 crit, 300 ok",
    "anna anna",
  ],
  "an acknowledged alert that fires again, and whose assignee is in no rota": [
    ": 0 crit, 20 outsider, 60 ok, 120 crit",
    "anna anna",
  ],
  "a handoff after an acknowledged alert has fired again": [
    ": 0 crit, 20 outsider, 60 ok, 120 crit, 200 handoff",
    "anna anna",
  ],
  "an acknowledged alert that fires again after its receiver was renamed": [
    ": 0 crit, 20 ack, 60 ok, 100 rename, 120 crit",
    "anna anna",
  ],
  "an alert that is unacknowledged right after it fires again": [
    ": 0 crit, 20 outsider, 60 ok, 120 crit, 140 unack, 200 ack",
    "anna anna anna",
  ],
  "an escalation to someone who has only been told that the alert fired again": [
    "group=false: 0 crit, 20 volunteer, 60 ok, 120 crit, 140 unack, 400 ack",
    "anna ben anna ben",
  ],
  "a posted alert that returns after the shift": [
    "source=webhook: 0 crit, 20 ack, 40 handoff, 60 ok, 120 crit, 200 ack",
    "anna ben",
  ],
  "an acknowledged alert that returns during a silence": [
    ": 0 crit, 20 ack, 30 silence, 60 ok, 120 crit, 200 silence",
    "anna",
  ],
  "a job that fails again at once": ["source=job: 0 crit, 20 ack, 600 crit", "anna"],
};

test.each(Object.entries(CASES))(
  "the right people are paged on time in this scenario: %s",
  async (_, [line, paged]) => {
    const story = parseStory(line);
    const run = await play(story);
    expect(violationsOf(story, run)).toEqual([]);
    const pages = run.messages.filter(({ pages, to }) => pages.length > 0 && to !== "direct");
    expect(pages.map(({ to }) => to).join(" ")).toBe(paged);
  },
);

test.each([
  ["an unacknowledged alert resolves", "700 ok bravo", "acknowledge"],
  ["an acknowledged alert resolves", "700 ok alpha", "trigger"],
])(
  "a fallback's PagerDuty incident mirrors the remaining alert's acknowledgement when %s",
  async (_, recovery, action) => {
    const story = parseStory(`fallback=pagerduty: 0 crit, 1 crit bravo, 600 snooze, ${recovery}`);
    const run = await play(story);
    expect(violationsOf(story, run)).toEqual([]);
    expect(run.messages.findLast(({ at, to }) => to === "pagerduty" && at < 900).action).toBe(
      action,
    );
  },
);

test.each([
  ["stays open if its hosts change", "policy=short", "", "trigger"],
  ["stays open if its hosts change", "policy=steps members=3 owners=3", "", "trigger"],
  ["stays open, and no step is skipped", "policy=loop", "", "trigger"],
  [
    "is not triggered by a new host once the alert is acknowledged",
    "policy=short",
    "1060 ack, ",
    "resolve",
  ],
  [
    "is not triggered early when the alert is unacknowledged",
    "policy=short",
    "1040 ack, 1080 unack, ",
    "resolve",
  ],
])(
  "after a handoff, a fallback's PagerDuty incident %s (case %#)",
  async (_, setup, response, action) => {
    const actions = `0 crit, 1020 handoff, ${response}1100 crit bravo, 1160 ok alpha, 1300 ok bravo`;
    const story = parseStory(`${setup} fallback=pagerduty: ${actions}`);
    const run = await play(story);
    const sent = run.messages.filter(({ at, to }) => to === "pagerduty" && at > 1100);
    expect(sent.filter(({ at }) => at < 1300).map((one) => one.action)).toEqual([action]);
    expect(sent.filter((one) => one.action === "resolve")).toHaveLength(1);
    expect(violationsOf(story, run)).toEqual([]);
  },
);

test.each(["policy=short", "policy=steps members=3 owners=3"])(
  "a fallback's PagerDuty incident stays open when one host recovers and another fails after a silence (case %#)",
  async (setup) => {
    const actions = "0 crit, 1020 silence, 1400 silence, 1420 crit bravo, 1460 ok alpha";
    const story = parseStory(`${setup} fallback=pagerduty: ${actions}, 1600 ok bravo`);
    const run = await play(story);
    const sent = run.messages.filter(({ at, to }) => to === "pagerduty" && at > 1400);
    expect(sent.map(({ action }) => action)).toEqual(["trigger", "resolve"]);
    expect(violationsOf(story, run)).toEqual([]);
  },
);

test.each([
  ["after the second step", "250 crit", { anna: 255, ben: 255, chris: 365 }],
  ["just before the third step", "363 crit", { anna: 368, ben: 368, chris: 368 }],
  ["a group_wait before the third step", "359 crit", { anna: 364, ben: 364, chris: 365 }],
  ["before the second step", "100 crit", { anna: 105, ben: 185, chris: 365 }],
  ["as an address is corrected", "250 crit, 252 correct", { anna: 252, ben: 255, chris: 365 }],
])(
  "a contact method for critical alerts is paged once if a warning turns critical %s",
  async (_, actions, times) => {
    const story = parseStory(`route=all alarms=true: 0 warn, ${actions}, 400 ack`);
    const run = await play(story);
    expect(violationsOf(story, run)).toEqual([]);
    const rung = run.alarms.filter(({ isFiring }) => isFiring);
    expect(rung.map(({ at, to }) => [to, Math.floor(at)]).sort()).toEqual(Object.entries(times));
    const third = run.messages.find(({ to }) => to === "chris");
    expect(Math.floor(third.at)).toBe(365);
  },
);

test.each([
  ["177 ok, 180 crit", 1],
  ["179 ok, 182 crit", 1],
  ["183 ok, 184 crit", 1],
  ["181 ok, 183 crit", 3],
])(
  "a brief recovery that was never sent does not postpone the next escalation step (case %#)",
  async (actions, members) => {
    const setup = `members=${members} owners=${members} route=all alarms=true`;
    const story = parseStory(`${setup}: 0 crit, ${actions}, 220 ack`);
    const run = await play(story);
    expect(violationsOf(story, run)).toEqual([]);
    const pages = [...run.messages, ...run.alarms].filter(
      (one) => one.to === "ben" && one.isFiring,
    );
    expect(pages.map(({ at }) => Math.floor(at))).toEqual([185, 185]);
  },
);

test.each([
  ["the end of a long silence", "470 silence, 900 silence", [455, 1355]],
  ["the end of a long silence before its first page", "20 silence, 900 silence", [1355]],
  ["the end of a short silence", "470 silence, 570 silence", [455]],
  ["the end of a snooze", "470 snooze", [455, 1325]],
  ["the end of a snooze before its first page", "200 snooze", [1055]],
  ["an acknowledgement within the new delay", "470 silence, 900 silence, 1000 ack", [455]],
  ["a kill late in the new delay", "470 silence, 900 silence, 1240 kill", [455, 1355]],
  [
    "a short silence and a kill within the new delay",
    "470 silence, 900 silence, 950 silence, 1000 silence, 1050 kill",
    [455, 1355],
  ],
  ["an unacknowledgement", "20 ack, 600 unack", [605]],
  ["an inhibition", "20 inhibit, 600 inhibit", [605]],
  ["a handoff in the first rota", "200 handoff, 600 handoff", [455]],
])(
  "a rota's `after` delay starts over when a long silence or snooze ends (case %#)",
  async (_, actions, times) => {
    const story = parseStory(`after=${AFTER}: 0 crit, ${actions}`);
    const run = await play(story);
    expect(violationsOf(story, run)).toEqual([]);
    const pages = run.messages.filter(({ isFiring, to }) => isFiring && to === MANAGER);
    expect(pages.map(({ at }) => Math.floor(at / 5) * 5)).toEqual(times);
  },
);

test.each([
  ["before", "20 silence, 100 kill, 900 silence, 950 kill", [1355]],
  ["after", "470 silence, 500 kill, 900 silence, 1300 kill", [455, 1355]],
])(
  "a rota's `after` delay starts over after a silence, even if a member is killed %s the first page",
  async (_, actions, times) => {
    const story = parseStory(`members=3 owners=3 after=${AFTER}: 0 crit, ${actions}`);
    const run = await play(story);
    expect(violationsOf(story, run)).toEqual([]);
    const pages = run.messages.filter(({ isFiring, to }) => isFiring && to === MANAGER);
    expect(pages.map(({ at }) => Math.floor(at / 5) * 5)).toEqual(times);
  },
);

test.each([
  ["a long silence", "470 silence, 900 silence, 920 ack", "ben chris emil"],
  ["a snooze that was already reported", "470 snooze, 920 ack", ""],
  ["a snooze and a second page", "470 snooze, 1100 volunteer", "anna"],
  ["a takeover", "470 ack, 920 volunteer", "anna chris emil"],
  ["a handoff", "470 handoff, 920 snooze", "anna chris emil"],
  ["a handoff and a second page", "900 handoff, 920 ack", "emil"],
])(
  "each paged person is told of an acknowledgement only once (case %#)",
  async (_, actions, told) => {
    const story = parseStory(`after=${AFTER}: 0 crit, ${actions}`);
    const run = await play(story);
    expect(violationsOf(story, run)).toEqual([]);
    const notices = run.messages.filter(
      ({ at, text }) => at > 900 && /^(Acknowledged|Snoozed)/.test(text),
    );
    expect(
      notices
        .map(({ to }) => to)
        .sort()
        .join(" "),
    ).toBe(told);
  },
);

test("a reassignment pages the new assignee, while others only get an acknowledgement notice", async () => {
  const story = parseStory("source=pager route=all: 0 warn, 10 crit, 500 reassign");
  const sent = (await play(story)).messages.filter(
    ({ at, level }) => level && at > 500 && at < 600,
  );
  expect(sent.map(({ isFiring, text, to }) => [to, isFiring, text.includes("take care")])).toEqual([
    ["ben", true, true],
    ["chris", false, false],
  ]);
});

test("a job that fails again half a day after its acknowledgement pages again", async () => {
  const { messages } = await play(parseStory("source=job: 0 crit, 20 ack, 43300 crit, 43400 ack"));
  const pages = messages.filter(({ pages, to }) => pages.length > 0 && to === "anna");
  expect(pages.map(({ at }) => at > 43_300)).toEqual([false, true]);
});

test("the random scenarios cover every pair of actions", () => {
  const met = new Set();
  for (let seed = 1; seed <= ALL_SEEDS; seed++) {
    const { actions } = storyOf(seed);
    for (const a of actions)
      for (const b of actions) if (Math.abs(a.at - b.at) < 3 * NEXT) met.add(`${a.kind} ${b.kind}`);
  }
  const pairs = KINDS.flatMap((a) => KINDS.filter((b) => a < b).map((b) => `${a} ${b}`));
  // Only posted alerts can be ended, and only points can arrive as a backlog.
  expect(pairs.filter((pair) => !met.has(pair))).toEqual(["end relapse", "backlog end"]);
});

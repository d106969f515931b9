/**
 * The only ways in which a story may differ from punctual data. `docs/contributing/late-data-details.md` lists them too.
 * Whether one applies follows from the story alone, so that the product cannot excuse itself.
 */

import { DELAY, STEP } from "./story.ts";

export interface Incident {
  readonly from: number;
  readonly to: number;
}

/** How often a receiver is paged, and whether the times of its messages are checked. */
export interface Expectation {
  least: number;
  most: number;
  isPunctual: boolean;
}

const GROUPED = ["route", "digest", "grouped rota"];

const hasGap = ({ disturbance }) =>
  !["none", "edit", "takeover", "overlapping poller"].includes(disturbance);
const isCut = ({ disturbance }) => /network cut|inside a backlog/.test(disturbance);
const isMuted = ({ muting, receiver }) =>
  muting === "silence" || (muting === "inhibition" && /route|rota/.test(receiver));
const isUnsilenced = (story) => (one: Incident) =>
  story.muting !== "past silence" || one.to >= story.to - 1;

/** Overwritten rows cannot be read again, and a slow query takes longer than a result waits. */
export const isUnrepaired = ({ disturbance, isSql, user }) =>
  isSql && disturbance !== "edit" && ["slow query", "table updated in place"].includes(user);

/** How long the rule must see a problem before it fires. */
function memoryOf({ rule }): number {
  if (rule.includes("long window")) return 40;
  if (/for|state/.test(rule)) return 30;
  return /window|several hosts/.test(rule) ? 20 : 0;
}

const shippersWaitOf = ({ from, to }) => Math.max(30, to - from) + STEP;

/** When the rule can fire again, at the latest, if it has learned nothing from the gap. */
function blindUntil(facts): number {
  const { disturbance, from, rule, to, user } = facts;
  const lacksRows = rule.startsWith("missing rows");
  const shippersWait = lacksRows && disturbance === "failed source" ? shippersWaitOf(facts) : 0;
  const backlog = disturbance.includes("inside a backlog") ? 2 * STEP : 0;
  const reading = lacksRows && user === "slow query" && memoryOf(facts) > 0 ? (to - from) / 4 : 0;
  return to + shippersWait + backlog + reading + memoryOf(facts) + STEP;
}

/** A page that precedes the disturbance, or whose incident outlasts it, is still owed. */
function mayMiss({ least }, facts) {
  const { disturbed, disturbedPages, from, hasDelay, members, undisturbedPages } = facts;
  const wait = (hasDelay ? DELAY : 0) + (members > 1 ? 2 * STEP : 0);
  const isOwed =
    disturbedPages.some((page) => page.from < from - 1) ||
    disturbed.some((one) => one.to > Math.max(one.from, blindUntil(facts)) + wait);
  return { least: Math.min(least, undisturbedPages + Number(isOwed)), isPunctual: false };
}

/** Incidents may merge, but not disappear. */
const mayMerge = ({ least }) => ({ least: Math.min(least, 1), isPunctual: false });

/** Each disturbed incident that `selects` accepts may page once, however short it is. */
const mayPageFor =
  (selects) =>
  ({ most }, facts) => ({
    most: Math.max(most, facts.undisturbedPages + facts.disturbed.filter(selects(facts)).length),
  });

export const ALLOWED_DIFFERENCES = [
  {
    name: "people get one notification for the finished incidents of an alert",
    when: (facts) =>
      hasGap(facts) && (facts.isSql || facts.hasDelay || facts.receiver === "prompt rota"),
    allow: ({ least }, { undisturbedPages }) => ({ least: Math.min(least, undisturbedPages + 1) }),
  },
  {
    name: "a shutdown sends the groups of handlers that are waiting",
    when: (facts) =>
      /restart|takeover/.test(facts.disturbance) &&
      (facts.receiver === "digest" || (facts.receiver === "grouped rota" && facts.members === 1)) &&
      !isMuted(facts),
    allow: mayPageFor(() => () => true),
  },
  {
    name: "an alert keeps firing until the data with its recovery arrives",
    when: (facts) => hasGap(facts) && !isMuted(facts),
    allow: ({ most }, { disturbed, from, incidents, user }) => {
      // The points up to a dead host's last one are evaluated, and later ones wait for that host.
      const evaluatedUntil = user === "dead host" ? from + STEP : from;
      const open = disturbed.filter((one) => one.from <= evaluatedUntil).length;
      return { most: Math.max(most, Math.min(incidents.length, most + open)) };
    },
  },
  {
    name: "a silence that has ended does not mute late data without a delay, or from a wrong clock",
    when: (facts) =>
      hasGap(facts) &&
      facts.muting === "past silence" &&
      (facts.hasDelay
        ? facts.user === "skewed clock"
        : !facts.isSql || facts.disturbance === "slow source"),
    allow: mayPageFor(() => () => true),
  },
  {
    name: "a silence mutes an incident whose data it covers, even if punctual points lag beyond it",
    when: (facts) =>
      hasGap(facts) &&
      facts.muting === "past silence" &&
      facts.incidents.some(
        ({ to }) => to >= facts.to - 1 && to - facts.flushMs / 1_000 < facts.to - 1,
      ),
    allow: ({ least }) => ({ least: least - 1, isPunctual: false }),
  },
  {
    name: "missed periods ignore group_wait",
    when: (facts) =>
      hasGap(facts) && facts.isSql && GROUPED.includes(facts.receiver) && !isMuted(facts),
    allow: mayPageFor(isUnsilenced),
  },
  {
    name: "programs get the part of an incident that lies in missed periods separately",
    when: (facts) =>
      hasGap(facts) && facts.isSql && facts.receiver === "program" && !isMuted(facts),
    allow: ({ most }, { disturbed, from, to }) => ({
      most: most + disturbed.filter((one) => one.from <= from + STEP || one.to >= to - STEP).length,
    }),
  },
  {
    name: "missed periods raise nothing for rows that are missing or were overwritten",
    when: (facts) =>
      hasGap(facts) &&
      (facts.rule.startsWith("missing rows") || facts.user === "table updated in place"),
    allow: mayMiss,
    outputs: (story) =>
      hasGap(story) && story.user === "table updated in place" ? ["changed", "missing"] : [],
  },
  {
    name: "after an outage, rows that follow overwritten or unsent ones look like a change",
    when: (facts) =>
      facts.disturbance === "failed source" &&
      facts.rule === "change of a count" &&
      ["table updated in place", "shipper"].includes(facts.user) &&
      !isMuted(facts),
    allow: ({ most }) => ({ most: most + 1 }),
  },
  {
    name: "an alert that has fired before a gap does not resolve while its window lacks the gap",
    when: (facts) =>
      facts.isSql &&
      hasGap(facts) &&
      facts.rule.includes("window") &&
      (facts.rule.startsWith("missing rows") || isUnrepaired(facts)) &&
      !isMuted(facts),
    allow: mayPageFor(
      (facts) => (one) => isUnsilenced(facts)(one) && one.from <= facts.from + STEP,
    ),
  },
  {
    name: "a window or a difference that is not repaired can raise a false alert, which shortens no delay",
    when: (facts) =>
      ["average window", "growth of a counter"].includes(facts.rule) &&
      !facts.hasDelay &&
      isUnrepaired(facts),
    allow: ({ most }) => ({ most: most + 1, isPunctual: false }),
  },
  {
    name: "a window that is not repaired can briefly resolve an alert that it raises right after the gap",
    when: (facts) =>
      facts.isSql &&
      facts.rule === "window" &&
      isUnrepaired(facts) &&
      facts.incidents.some(
        ({ from, to }) => from > facts.from && from <= facts.from + STEP && to > facts.to,
      ) &&
      !facts.hasDelay &&
      !isMuted(facts),
    allow: ({ most }) => ({ most: Math.max(most, 2), isPunctual: false }),
  },
  {
    name: "a timer that is not repaired can join short failures across an outage, or while recoveries wait after it",
    when: (facts) =>
      facts.disturbance === "failed source" &&
      facts.rule.startsWith("for") &&
      facts.user === "table updated in place" &&
      facts.bad
        .slice(0, -1)
        .some(
          ([start, end]) =>
            (start < facts.from && facts.from < end) ||
            (end > facts.to && start < facts.to + shippersWaitOf(facts)),
        ) &&
      !isMuted(facts),
    allow: ({ most }) => ({ most: most + 1 }),
  },
  {
    name: "recoveries wait after an outage of the source",
    when: (facts) => facts.disturbance === "failed source" && !isMuted(facts),
    allow: mayPageFor(isUnsilenced),
    outputs: ({ disturbance, user }) =>
      disturbance === "failed source" && user === "shipper" ? ["changed"] : [],
  },
  {
    name: "after a network cut, a rule over several hosts is wrong, which shortens no delay",
    when: (facts) => isCut(facts) && facts.rule === "several hosts",
    allow: (expected, facts) =>
      facts.hasDelay
        ? mayMiss(expected, facts)
        : { ...mayMerge(expected), most: expected.most + 2 },
  },
  {
    name: "such a wrong alert reaches a delayed receiver if it returns, or if the server shuts down",
    when: (facts) => isCut(facts) && facts.rule === "several hosts" && facts.hasDelay,
    allow: ({ most }, { actual, disturbance, incidents, muting, receiver }) => {
      const firings = actual.messages.program.filter(({ sign }) => sign === "+").length;
      const silenced = muting === "past silence" ? incidents.length : 0;
      const returns = firings + silenced > Math.max(1, incidents.length);
      const spansRestart =
        ["digest", "grouped rota"].includes(receiver) && disturbance.includes("restart");
      return { most: returns || spansRestart ? Math.max(most, firings) : most };
    },
  },
  {
    name: "windows, outputs and receivers without a delay see repeated points again",
    when: (facts) =>
      facts.disturbance === "overlapping poller" &&
      (!facts.hasDelay || facts.rule.includes("window")),
    allow: () => ({ most: Infinity, isPunctual: false }),
    outputs: ({ disturbance }) => (disturbance === "overlapping poller" ? ["repeated"] : []),
  },
  {
    name: "the backlogs of agents that write the same series are evaluated one after another",
    when: (facts) => hasGap(facts) && facts.user === "equal agents" && !isMuted(facts),
    allow: (expected, facts) => ({
      ...(facts.hasDelay || facts.muting === "past silence" ? mayMiss : mayMerge)(expected, facts),
      most: Infinity,
    }),
  },
  {
    name: "a short incident that follows another may or may not continue its delay",
    when: (facts) =>
      (hasGap(facts) || facts.members > 1) &&
      facts.hasDelay &&
      facts.incidents.length > 1 &&
      !isMuted(facts),
    allow: (expected, { disturbed, incidents, members }) => ({
      least:
        disturbed.length === 0 && members === 1
          ? expected.least
          : Math.min(expected.least, incidents.filter(({ from, to }) => to - from > DELAY).length),
      most: Math.max(
        expected.most,
        Math.min(incidents.length, expected.most + incidents.length - 1),
      ),
      isPunctual: false,
    }),
  },
  {
    name: "the time under a silence counts toward the delay of a rota or a digest",
    when: (facts) =>
      (hasGap(facts) || (facts.disturbance === "takeover" && facts.receiver !== "digest")) &&
      ["rota", "grouped rota", "digest"].includes(facts.receiver) &&
      facts.muting === "past silence",
    allow: mayPageFor(isUnsilenced),
  },
];

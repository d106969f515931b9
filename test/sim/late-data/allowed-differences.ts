/** The only ways in which a story may differ from punctual data. `docs/late-data.md` lists them too. */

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

const ANYTHING = { least: 0, most: Infinity, isPunctual: false };
const GROUPED = ["route", "digest", "grouped rota"];
export const INEXACT = "the results of a rule can be wrong";

const hasGap = ({ disturbance }) =>
  !["none", "edit", "takeover", "overlapping poller"].includes(disturbance);
const isCut = ({ disturbance }) => /network cut|inside a backlog/.test(disturbance);
const isMuted = ({ muting, receiver }) =>
  muting === "silence" || (muting === "inhibition" && /route|rota/.test(receiver));
const isUnsilenced = (story) => (one: Incident) =>
  story.muting !== "past silence" || one.to >= story.to - 1;

const mayMiss = (_, { undisturbedPages }) => ({ least: undisturbedPages, isPunctual: false });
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
    name: "when all members restart, a grouped rota waits for group_wait again",
    when: (facts) =>
      facts.members > 1 &&
      !facts.isSql &&
      facts.disturbance === "restart" &&
      facts.receiver === "grouped rota" &&
      facts.incidents.some(
        ({ from, to }) =>
          from <= facts.from &&
          from + DELAY > facts.from &&
          to >= facts.to &&
          to <= facts.to + STEP + DELAY,
      ),
    allow: mayMiss,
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
    name: "a wrong clock does not show whether an alert has outlasted a wait that ran out in a stall",
    when: (facts) =>
      facts.members > 1 &&
      facts.user === "skewed clock" &&
      facts.disturbance.startsWith("stall") &&
      GROUPED.includes(facts.receiver) &&
      facts.incidents.some(
        ({ from, to }) => from <= facts.from && from + DELAY > facts.from && to <= facts.to,
      ),
    allow: mayMiss,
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
      (facts.rule.startsWith("missing rows") || facts.actual.log.includes(INEXACT)) &&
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
      facts.actual.log.includes(INEXACT),
    allow: () => ANYTHING,
  },
  {
    name: "a window that is not repaired can briefly resolve an alert that it raises right after the gap",
    when: (facts) =>
      facts.isSql &&
      facts.rule === "window" &&
      facts.actual.log.includes(INEXACT) &&
      facts.incidents.some(
        ({ from, to }) => from > facts.from && from <= facts.from + STEP && to > facts.to,
      ) &&
      !facts.hasDelay &&
      !isMuted(facts),
    allow: ({ most }) => ({ most: Math.max(most, 2), isPunctual: false }),
  },
  {
    name: "a timer that is not repaired can join short failures on both sides of an outage",
    when: (facts) =>
      facts.disturbance === "failed source" &&
      facts.rule.startsWith("for") &&
      facts.user === "table updated in place" &&
      facts.actual.log.includes(INEXACT) &&
      facts.bad.slice(0, -1).some(([start, end]) => start < facts.from && facts.from < end) &&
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
    when: (facts) =>
      isCut(facts) && facts.rule === "several hosts" && facts.actual.log.includes(INEXACT),
    allow: (expected, facts) => (facts.hasDelay ? mayMiss(expected, facts) : ANYTHING),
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
    allow: () => ANYTHING,
  },
  {
    name: "a short incident that follows another may or may not continue its delay",
    when: (facts) =>
      (hasGap(facts) || facts.members > 1) &&
      facts.hasDelay &&
      facts.incidents.length > 1 &&
      !isMuted(facts),
    allow: (expected, { incidents }) => ({
      least: Math.min(expected.least, incidents.filter(({ from, to }) => to - from > DELAY).length),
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

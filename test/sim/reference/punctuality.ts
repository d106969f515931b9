/**
 * The reference server runs the cluster's engine, so the comparison cannot see a fault of that engine.
 * This checks simple rules on one server against the levels and times that follow from the plan.
 */

import { CRITICAL, type Level, levelName, OK, WARNING } from "#alert/level.ts";
import { HOSTS, type Plan, type Sent, STREAM, sentBy, THRESHOLDS } from "./plan.ts";
import { Play } from "./play.ts";

const WINDOW_SECONDS = 5;

const levelOf = (value: number): Level => [OK, WARNING, CRITICAL][value];
const branch = (condition, kind) =>
  `all|where(lambda: ${condition})|default().tag('kind', '${kind}')`;

/** `start` returns a function that gives the level after each point of a host, if the point decides one. */
const RULES: Record<string, { script: string; start(): (point: Sent) => Level | undefined }> = {
  threshold: { script: STREAM + THRESHOLDS, start: () => (point) => levelOf(point.value) },
  filters: {
    script: `var all = ${STREAM}\nvar high = ${branch('"v" > 1', "high")}
      ${branch('"v" <= 1', "low")}|union(high)${THRESHOLDS}`,
    start: () => (point) => levelOf(point.value),
  },
  count: {
    script: `${STREAM}|stateCount(lambda: "v" > 0)|alert().crit(lambda: "state_count" >= 3)`,
    start() {
      let count = 0;
      return ({ value }) => {
        count = value > 0 ? count + 1 : 0;
        return count >= 3 ? CRITICAL : OK;
      };
    },
  },
  window: {
    script: `${STREAM}|window().period(${WINDOW_SECONDS}s).every(${WINDOW_SECONDS}s).align()
      |max('v').as('v')${THRESHOLDS}`,
    start() {
      let open: { index: number; max: number } | undefined;
      return ({ time, value }) => {
        const index = Math.floor(time / WINDOW_SECONDS);
        const closed = open?.index === index ? undefined : open;
        open = { index, max: open?.index === index ? Math.max(open.max, value) : value };
        return closed && levelOf(closed.max);
      };
    },
  },
};

/** Describes each history that is not sent in the very seconds of its points. `plan` has one member. */
export function unpunctualHistories(plan: Plan): string[] {
  // Unions and windows order points by their timestamps, which such senders mix up.
  const ids = plan.sends ? ["threshold", "count"] : Object.keys(RULES);
  const tasks = ids.map((id) => ({ id, script: RULES[id].script }));
  const histories = new Play({ ...plan, tasks, edits: [], routed: undefined })
    .runUntil(plan.seconds + 0.4)
    .histories();
  return (plan.agents ?? [HOSTS]).flat().flatMap((host) =>
    ids.flatMap((id) => {
      const due = dueChanges(plan, host, RULES[id].start()).join(", ");
      const sent = (histories.get(`${id} ${host}`) ?? [])
        .map(({ atMs, level }) => `${levelName(level)} at ${Math.floor(atMs / 1_000)}`)
        .join(", ");
      return sent === due ? [] : `one server, ${id} ${host}\n  due  ${due}\n  sent ${sent}`;
    }),
  );
}

function dueChanges(plan: Plan, host: string, next: (point: Sent) => Level | undefined): string[] {
  const changes: string[] = [];
  let current: Level = OK;
  for (let second = 0; second < plan.seconds; second++) {
    for (const point of sentBy(plan, host, second)) {
      const level = next(point) ?? current;
      if (level !== current) changes.push(`${levelName(level)} at ${second}`);
      current = level;
    }
  }
  return changes;
}

/**
 * The reference server runs the cluster's engine, so the comparison cannot see a fault of that engine.
 * This checks simple rules on one server against the levels and times that follow from the plan.
 */

import { CRITICAL, type Level, levelName, OK, WARNING } from "#alert/level.ts";
import { HOSTS, type Plan, type Sent, STREAM, sentBy, THRESHOLDS } from "./plan.ts";
import { Play } from "./play.ts";

const WINDOW_SECONDS = 5;
/** An old point lowers a level once no newer one has arrived for a minute. Writes have some jitter. */
const HOLD_SECONDS = [60, 61];
/** A single timestamp that is further ahead than this makes no point old. */
const FUTURE_SECONDS = 60;

const levelOf = (value: number): Level => [OK, WARNING, CRITICAL][value];
const branch = (condition, kind) =>
  `all|where(lambda: ${condition})|default().tag('kind', '${kind}')`;

/** Gives the level after each point of a host, if the point decides one. */
type Rule = (point: Sent, followsHeld: boolean) => Level | undefined;

const RULES: Record<string, { script: string; start(): Rule }> = {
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
      return ({ value }, followsHeld) => {
        count = value > 0 ? count + 1 : 0;
        // A held point has not ended the alert's run of points.
        if (followsHeld && value > 0 && count < 3) return undefined;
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
  if (plan.hasOldPoints) return falseRecoveries(plan);
  // Unions and windows order points by their timestamps, which such senders mix up.
  const ids = plan.sends ? ["threshold", "count"] : Object.keys(RULES);
  const tasks = ids.map((id) => ({ id, script: RULES[id].script }));
  const histories = new Play({ ...plan, tasks, edits: [], routed: undefined })
    .runUntil(plan.seconds + 0.4)
    .histories();
  return (plan.agents ?? [HOSTS]).flat().flatMap((host) =>
    ids.flatMap((id) => {
      const [due, later] = HOLD_SECONDS.map((hold) =>
        dueChanges(plan, host, RULES[id].start(), hold).join(", "),
      );
      const sent = (histories.get(`${id} ${host}`) ?? [])
        .map(({ atMs, level }) => `${levelName(level)} at ${Math.floor(atMs / 1_000)}`)
        .join(", ");
      return sent === due || sent === later
        ? []
        : `one server, ${id} ${host}\n  due  ${due}\n  sent ${sent}`;
    }),
  );
}

function dueChanges(plan: Plan, host: string, next: Rule, hold: number): string[] {
  const changes: string[] = [];
  let current: Level = OK;
  let [newest, oldSince, followsHeld] = [-Infinity, Infinity, false];
  let [wasAhead, firstOld] = [false, 0];
  /** The time of the last point that has counted, and was not OK. */
  let firing = -Infinity;
  let incident = { from: 0, to: -Infinity, peak: OK as Level };
  /** The level of an old point that would have fired the last incident again. */
  let repeated: Level | undefined;
  for (let second = 0; second < plan.seconds; second++) {
    for (const point of sentBy(plan, host, second)) {
      const { time } = point;
      const change = (level: Level): void => {
        if (level === current) return;
        changes.push(`${levelName(level)} at ${second}`);
        if (current === OK) incident = { ...incident, from: time, peak: level };
        incident.peak = Math.max(incident.peak, level) as Level;
        incident.to = Math.max(incident.to, time);
        current = level;
      };
      const lead = newest - (second + 0.5);
      const isCorrected = lead > FUTURE_SECONDS && 2 * Math.abs(time - (second + 0.5)) < lead;
      const isOld = time < newest && !isCorrected;
      if (oldSince === Infinity) firstOld = time;
      oldSince = isOld ? Math.min(oldSince, second) : Infinity;
      const keepsPace = isOld && time > firstOld && time - firstOld <= 2 * (second - oldSince);
      let counts = !isOld || second - oldSince >= hold;
      const level = next(point, followsHeld && !(isOld && counts));
      if (current === OK && keepsPace && (level || repeated)) counts = true;
      if (current === OK && level && !counts) {
        // An incident covers as much time after its last firing point as before it.
        const isCovered = time < incident.to && time - firing <= firing - incident.from;
        counts = time < incident.from || !isCovered || level > incident.peak;
        if (!counts) repeated = level;
      } else if (isOld && counts && repeated && level === OK) change(repeated);
      if (current === OK && level && counts) newest = -Infinity;
      if (counts) [oldSince, repeated] = [Infinity, undefined];
      if (counts && level) firing = time;
      if (counts) {
        const jumpsAhead = time > Math.max(second, newest) + FUTURE_SECONDS;
        wasAhead = jumpsAhead && !wasAhead && newest > -Infinity;
        if (!wasAhead) newest = time;
      }
      if (level === undefined || (current === OK && !counts)) continue;
      followsHeld = !counts && level < current;
      if (!followsHeld) change(level);
    }
  }
  return changes;
}

const BEHIND_STATE = {
  duration: `${STREAM}|stateDuration(lambda: "v" > 0)|alert().crit(lambda: "state_duration" >= 3)`,
  average: `${STREAM}|movingAverage('v', 3).as('v')${THRESHOLDS}`,
  tumbling: `${STREAM}|window().period(4s).every(4s).align()|mean('v').as('v')${THRESHOLDS}`,
  sliding: `${STREAM}|window().period(4s).every(2s).align()|min('v').as('v')${THRESHOLDS}`,
  counted: `${STREAM}|window().periodCount(3).everyCount(1)|min('v').as('v')${THRESHOLDS}`,
  all: `${STREAM}|window().period(4s).every(2s).align()${THRESHOLDS}.all()`,
};

/** Old points may delay a change, but no level is lowered further than it is without them. */
function falseRecoveries(plan: Plan): string[] {
  const scripts = { ...BEHIND_STATE, threshold: RULES.threshold.script, count: RULES.count.script };
  const tasks = Object.entries(scripts).map(([id, script]) => ({ id, script }));
  const [actual, punctual] = [plan.sends, undefined].map((sends) =>
    new Play({ ...plan, tasks, sends }).runUntil(plan.seconds + 0.4).histories(),
  );
  return [...punctual].flatMap(([key, due]) => {
    const sent = actual.get(key) ?? [];
    const dueAt = (ms) => due.findLast(({ atMs }) => atMs < ms + 500)?.level ?? OK;
    const isFalse = ({ atMs, level }, i) => level < sent[i - 1]?.level && level < dueAt(atMs);
    const isStuck = (sent.at(-1)?.level ?? OK) !== due.at(-1).level;
    if (!sent.some(isFalse) && !isStuck) return [];
    const [wanted, got] = [due, sent].map((all) =>
      all.map(({ atMs, level }) => `${levelName(level)} at ${Math.floor(atMs / 1_000)}`).join(", "),
    );
    return `one server with old points, ${key}\n  due  ${wanted}\n  sent ${got}`;
  });
}

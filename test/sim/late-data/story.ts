/** A story is one rule, its data, and one disturbance. Times are seconds since the story began. */

import { SeededRandom } from "#lib/random.ts";

/** The interval of points and of queries. */
export const STEP = 5;
/** The delay of the receivers that have one. No incident's length is close to it. */
export const DELAY = 22.5;
const BY_HOST = "stream|from().measurement('m').groupBy('host')";
const WINDOW = "|window().period(10s).every(10s).align()";
const BAD = '.crit(lambda: "bad" > 0)';
const COUNT = '|stateCount(lambda: "bad" > 0)';
const DURATION = '|stateDuration(lambda: "bad" > 0)';

/** Each rule is its source, the nodes before its alert, and the alert's condition. */
export const STREAM_RULES = {
  threshold: [BY_HOST, "", BAD],
  for: [BY_HOST, "", `${BAD}.for(30s)`],
  stateCount: [BY_HOST, COUNT, '.crit(lambda: "state_count" >= 7)'],
  window: [BY_HOST, `${WINDOW}|max('bad').as('bad')`, BAD],
  "window of points": [BY_HOST, WINDOW, BAD],
  "sum per timestamp": [BY_HOST, "|sum('bad').as('bad')", BAD],
  flatten: [BY_HOST, "|flatten().on('disk')", '.crit(lambda: "x.bad" > 0)'],
  "ungrouped window": ["stream|from()", `${WINDOW}|max('bad').as('bad')`, BAD],
  "several hosts": ["stream|from()", `${WINDOW}|sum('good')`, '.crit(lambda: "sum" < 5)'],
};

const query = (more = "") =>
  `batch|querySQL('SELECT sum(failed) AS bad, count(*) AS n FROM t WHERE at >= $start AND at < $stop ${more}').every(${STEP}s).align()`;
const having = (condition) => query(`HAVING ${condition}`);
const LAST = "|last('bad').as('bad')";
const SLIDING = "|window().period(20s).every(5s).align()";

export const SQL_RULES = {
  threshold: [query(), "", BAD],
  for: [query(), "", `${BAD}.for(30s)`],
  "for on selected rows": [having("sum(failed) > 0"), "", `${BAD}.for(30s)`],
  stateCount: [query(), LAST + COUNT, '.crit(lambda: "state_count" >= 7)'],
  "stateCount of overlapping periods": [
    `${query()}.period(15s)`,
    LAST + COUNT,
    '.crit(lambda: "state_count" >= 7)',
  ],
  stateDuration: [query(), LAST + DURATION, '.crit(lambda: "state_duration" >= 30)'],
  window: [query(), `${LAST}${SLIDING}|sum('bad')`, '.crit(lambda: "sum" >= 4)'],
  "average window": [query(), `${LAST}${SLIDING}|mean('bad')`, '.crit(lambda: "mean" > 0.6)'],
  "change of a count": [
    query(),
    "|last('n')|difference('last')",
    '.crit(lambda: "difference" != 0)',
  ],
  "growth of a counter": [
    query(),
    `|last('n')|eval(lambda: unixNano("time") / 1000000000).as('c')|difference('c')`,
    '.crit(lambda: "difference" > 7)',
  ],
  product: [having("sum(ok) < 0.9 * count(*)"), "", BAD],
  filter: [having("count(*) FILTER (WHERE amount < 0) > 0"), "", BAD],
  "negative sum": [having("sum(amount) < 0"), "", BAD],
  "missing rows": [query(), "", '.crit(lambda: "n" == 0)'],
  "missing rows with for": [query(), "", '.crit(lambda: "n" == 0).for(30s)'],
  "missing rows in a window": [
    query(),
    `|last('n')${SLIDING}|max('last')`,
    '.crit(lambda: "max" < 1)',
  ],
  "missing rows in a long window": [
    query(),
    "|last('n')|window().period(40s).every(5s).align().fillPeriod()|sum('last')",
    '.crit(lambda: "sum" < 6)',
  ],
  "missing rows by HAVING": [having("count(*) < 1"), "", ".crit(lambda: TRUE)"],
};

/** The lengths of alternating bad and good stretches. */
const DATA = {
  healthy: [],
  spike: [5],
  flapping: [5, 35, 5, 35, 5],
  "two short failures": [10, 30, 10],
  "short incident": [45],
  incident: [70],
  "long incident": [130],
};

const STREAM_DISTURBANCES = [
  "none",
  "stall",
  "stall behind two proxies",
  "network cut",
  "restart",
  "restart inside a backlog",
  "edit inside a backlog",
  "overlapping poller",
];
const SQL_DISTURBANCES = ["stall", "restart", "slow source", "failed source", "edit"];
const STREAM_USERS = ["reboot", "equal agents", "impatient script", "sparse", "skewed clock"];

export type Story = ReturnType<typeof storyOf>;

export function storyOf(seed: number, members: number) {
  const random = new SeededRandom(seed);
  const pick = (items) => items[Math.floor(random.float() * items.length)];
  const steps = (least, most) =>
    least + STEP * Math.floor((random.float() * (most - least)) / STEP);
  const isSql = pick([true, false]);
  const rule = pick(Object.keys(isSql ? SQL_RULES : STREAM_RULES));
  const disturbances = isSql ? SQL_DISTURBANCES : STREAM_DISTURBANCES;
  const disturbance = pick(members > 1 ? [...disturbances, "takeover"] : disturbances);
  const from = steps(60, 70) + 2;
  const to = from + pick([15, 30, 60, 100]);

  const data = pick(Object.keys(DATA));
  // Faults gather where an incident begins or ends near an edge of the disturbance.
  const total = DATA[data].reduce((sum, length) => sum + length, 0);
  const nearEdge = pick([from, to]) - 2 + steps(-15, 20) - pick([0, total]);
  let second = Math.max(25, pick([steps(25, to), nearEdge]));
  const bad: number[][] = [];
  for (const [i, length] of DATA[data].entries()) {
    if (i % 2 === 0) bad.push([second, second + length]);
    second += length;
  }

  let users = ["ordinary", ...STREAM_USERS];
  if (isSql) users = ["ordinary", "shipper", "slow query", "table updated in place"];
  else if (rule === "several hosts") users = ["ordinary", "dead host"];
  else if (rule === "ungrouped window") users = ["ordinary", "reboot"];
  let user = pick(users);
  const muting = pick(["none", "none", "none", "past silence", "silence", "inhibition"]);
  // Agents flush some time after they have collected a point.
  const flushMs = pick([50, 50, 3_400]);
  // Another host of the service is down for long, and comes back just before the disturbance ends.
  if (rule === "several hosts" && user === "ordinary") user = pick([user, "repaired host"]);
  // The next result can come before the gap is read.
  const extra = isSql ? pick([0, 2]) : 0;
  return {
    members,
    flushMs,
    isSql,
    rule,
    bad,
    disturbance,
    from,
    to: to + extra,
    user,
    muting,
    lastBad: second,
  };
}

export function describe({ bad, disturbance, from, isSql, muting, rule, to, user }: Story): string {
  const source = isSql ? "SQL" : "stream";
  return `${source} ${rule}, bad ${JSON.stringify(bad)}, ${disturbance} ${from}-${to}, ${user}, muting: ${muting}`;
}

export const isBad = ({ bad }: Story, second: number): boolean =>
  bad.some(([from, to]) => from <= second && second < to);

/** When the server has seen all data again, including the wait for shippers or for a dead host. */
export function settledAt({ disturbance, from, lastBad, to, user }: Story): number {
  // A slow query takes this long to read the gap twice.
  const reading = user === "slow query" ? to - from : 0;
  if (disturbance === "failed source") return to + Math.max(30, to - from) + 25 + reading;
  if (disturbance === "overlapping poller") return Math.max(to, lastBad + 70);
  return to + (user === "dead host" ? 55 : 30) + reading;
}

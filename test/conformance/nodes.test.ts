/**
 * The rules for every node, run over the registry: barriers and deletions pass as the node's row says, groups are forgotten,
 * nothing is dropped on the way, a filter blocks no later union, and nodes and properties have descriptions.
 */

import { describe, expect, test } from "bun:test";
import { type AnyNodeSpec, defineNode } from "#engine/node.ts";
import { NODE_SPECS } from "#engine/nodes/registry.ts";
import type { NodeInput } from "#engine/receiver.ts";
import type { Group } from "#model/group.ts";
import type { Point } from "#model/point.ts";
import { TestEngine, taskOf } from "#test/support/engine.ts";
import { evaluateScript } from "#tick/evaluate.ts";
import { OPAQUE_TRAITS } from "#tick/node-traits.ts";

/** A call of each node with everything it requires; `null` for those that are tried elsewhere. */
const CALLS: Readonly<Record<string, string | null>> = {
  alert: "|alert().crit(lambda: TRUE)",
  barrier: "|barrier().idle(1h)",
  batch: null,
  bottom: "|bottom(1, 'v')",
  changeDetect: "|changeDetect('v')",
  combine: "|combine(lambda: TRUE).as('a')",
  count: "|count('v')",
  cumulativeSum: "|cumulativeSum('v')",
  deadman: null,
  default: "|default().field('x', 1)",
  delete: "|delete().field('x')",
  derivative: "|derivative('v')",
  difference: "|difference('v')",
  distinct: "|distinct('v')",
  ec2Autoscale: null,
  elapsed: "|elapsed('v', 1s)",
  eval: "|eval(lambda: \"v\").as('w')",
  first: "|first('v')",
  flatten: "|flatten().on('h')",
  from: "|from()",
  groupBy: "|groupBy('h')",
  holtWinters: "|holtWinters('v', 1, 0, 1s)",
  holtWintersWithFit: "|holtWintersWithFit('v', 1, 0, 1s)",
  httpOut: "|httpOut('x')",
  httpPost: null,
  influxDBOut: null,
  join: null,
  k8sAutoscale: null,
  kapacitorLoopback: null,
  last: "|last('v')",
  log: "|log()",
  max: "|max('v')",
  mean: "|mean('v')",
  median: "|median('v')",
  min: "|min('v')",
  mode: "|mode('v')",
  movingAverage: "|movingAverage('v', 1)",
  noop: null,
  percentile: "|percentile('v', 50.0)",
  query: null,
  queryFlux: null,
  queryProm: null,
  querySQL: null,
  recordProm: null,
  sample: "|sample(1)",
  shift: "|shift(1s)",
  sideload: "|sideload().source('file:///x').order('f').field('x', 1)",
  spread: "|spread('v')",
  stateCount: "|stateCount(lambda: TRUE)",
  stateDuration: "|stateDuration(lambda: TRUE)",
  stats: null,
  stddev: "|stddev('v')",
  stream: null,
  swarmAutoscale: null,
  sum: "|sum('v')",
  top: "|top(1, 'v')",
  trickle: null,
  union: null,
  where: "|where(lambda: TRUE)",
  window: "|window().period(1h).every(1h)",
};

/** Nodes that swallow barriers. */
const SWALLOWS = new Set(["window", "from"]);
/** Nodes without state per group pass deletions of groups they never saw. */
const built = [...NODE_SPECS.values()].filter((spec) => spec.expand === undefined);

test("the table above has every node that is built", () => {
  const known = new Set(Object.keys(CALLS));
  expect(built.map(({ method }) => method).filter((method) => !known.has(method))).toEqual([]);
});

test.each(built.map((spec) => [spec.method, spec] as const))(
  "%s documents itself and its properties",
  (_method, spec) => {
    expect(spec.doc).not.toBe("");
    for (const property of spec.properties ?? []) expect(property.doc).not.toBe("");
    const names = (spec.properties ?? []).map(({ name }) => name);
    expect(new Set(names).size).toBe(names.length);
  },
);

interface Seen {
  readonly barriers: string[];
  readonly deleted: string[];
  finished: number;
}

/** `from | source | <node> | sink`: the source injects control messages by point name. */
function rig(call: string): { readonly t: TestEngine; readonly seen: Seen } {
  const seen: Seen = { barriers: [], deleted: [], finished: 0 };
  const inject = simple("inject", (out) => ({
    ...forwarding(out),
    point(group, point) {
      if (point.series.name === "barrier") out.barrier(group, point.timeMs, point.timeNs);
      else if (point.series.name === "delete") out.deleteGroup(group);
      else out.point(group, point);
    },
  }));
  const sink = simple("sink", (out) => ({
    ...forwarding(out),
    barrier: (group: Group, ms: number) => seen.barriers.push(`${group.id}@${ms}`),
    deleteGroup: (group: Group) => seen.deleted.push(group.id),
    finish: () => {
      seen.finished++;
    },
  }));
  const specs = new Map([...NODE_SPECS, ["inject", inject], ["sink", sink]]);
  const t = new TestEngine({ specs });
  const script = `stream|from().groupBy('h')|inject()${call}|sink()`;
  const result = evaluateScript(script, { environment: t.environment });
  expect(t.engine.startScript(taskOf("t", script), result)).toEqual({ kind: "started" });
  return { t, seen };
}

function simple(method: string, make: (out: NodeInput) => NodeInput): AnyNodeSpec {
  return defineNode({
    method,
    goType: `*test.${method}`,
    wants: "either",
    provides: "same",
    traits: OPAQUE_TRAITS,
    doc: "A test's node.",
    options: () => undefined,
    start: (_options, context) => make(context.out),
  });
}

function forwarding(out: NodeInput): NodeInput {
  return {
    point: (group, point) => out.point(group, point),
    points(groups, points, count) {
      for (let i = 0; i < count; i++) this.point(groups[i] as Group, points[i] as Point);
    },
    beginBatch: (group, begin) => out.beginBatch(group, begin),
    batchPoint: (group, point) => out.batchPoint(group, point),
    endBatch: (group) => out.endBatch(group),
    barrier: (group, ms, ns) => out.barrier(group, ms, ns),
    deleteGroup: (group) => out.deleteGroup(group),
    finish: () => out.finish(),
  };
}

const tried = built.flatMap(({ method }) => {
  const call = CALLS[method];
  return call === null || call === undefined || method === "from" ? [] : [[method, call] as const];
});

describe.each(tried)("%s", (method, call) => {
  test("passes barriers on, or swallows them as its table row says", async () => {
    const { t, seen } = rig(call);
    await t.write("m,h=a v=1 1000000\nbarrier,h=a v=1 2000000\n");
    expect(seen.barriers).toEqual(SWALLOWS.has(method) ? [] : ["h=a@2"]);
  });

  test("passes the deletion of a known group on and forgets the group", async () => {
    const { t, seen } = rig(call);
    await t.write("m,h=a v=1 1000000\nm,h=b v=1 1000000\ndelete,h=a v=1 2000000\n");
    expect(seen.deleted).toEqual(["h=a"]);
    const cardinality = t.engine.stats("t")?.nodeStats[nameOf(t, 3)]?.["working_cardinality"];
    expect([0, 1]).toContain(cardinality ?? -1);
  });

  test("signals the end of the stream exactly once", async () => {
    const { t, seen } = rig(call);
    await t.write("m,h=a v=1 1000000\n");
    await t.engine.stop("t");
    expect(seen.finished).toBe(1);
  });

  test("survives points without fields it wants and with odd values", async () => {
    const { t } = rig(call);
    await t.write(
      'm,h=a s="x" 1\nm v=-0 2\nm,h=a v=9223372036854775807i 3\nm,h=a v=true 4\nm,h=a v="" 4\n',
    );
    expect(t.failed).toEqual([]);
  });
});

function nameOf(t: TestEngine, index: number): string {
  return Object.keys(t.engine.stats("t")?.nodeStats ?? {})[index] ?? "";
}

/** Calls for the nodes that `CALLS` leaves out, and further calls that take another path. */
const FILTERED_CALLS: Readonly<Record<string, readonly string[]>> = {
  alert: ["|alert().crit(lambda: TRUE).levelTag('level')"],
  default: ["|default().tag('kind', 'rare')"],
  delete: ["|delete().tag('other')"],
  ec2Autoscale: ["|ec2Autoscale().groupName('g').replicas(lambda: 1)"],
  eval: ["|eval(lambda: 'rare').as('kind').tags('kind').keep('v')"],
  httpPost: ["|httpPost('http://localhost/')"],
  k8sAutoscale: ["|k8sAutoscale().resourceName('r').replicas(lambda: 1)"],
  swarmAutoscale: ["|swarmAutoscale().serviceName('s').replicas(lambda: 1)"],
  trickle: ["|window().period(2s).every(1s)|trickle()"],
  window: [
    "|window().period(2s).every(2s).align()",
    "|window().period(2s).every(1s).fillPeriod()",
    "|window().period(2s)",
    "|window().periodCount(2).everyCount(1)",
  ],
};

/** These are sources, end a branch, or emit on a timer. */
const NEVER_BETWEEN = [
  ...["batch", "query", "queryFlux", "queryProm", "querySQL", "stream"],
  ...["influxDBOut", "kapacitorLoopback", "noop", "recordProm", "stats"],
];

/** A join waits for each group, and these calls cannot tell the group of a filtered point. */
const REGROUPING_CALLS: Readonly<Record<string, readonly string[]>> = {
  alert: ["|alert().crit(lambda: TRUE).idTag('h')"],
  eval: ["|eval(lambda: 'b').as('h').tags('h').keep('v')"],
  from: ["|from().groupBy('h')"],
  groupBy: ["|groupBy(*)", "|groupBy('h', 'other')"],
  join: ["|join(rare|log()).as('x', 'y')"],
  sideload: ["|sideload().source('file:///x').order('f').tag('h', 'b')"],
  union: ["|union(rare|log())"],
};

const callsOf = (method: string): readonly string[] => [
  ...(method === "from" ? [] : [CALLS[method] ?? []].flat()),
  ...(FILTERED_CALLS[method] ?? []),
];

/** Batches need an aggregate before they can be merged with a stream. */
const asStream = (call: string): string =>
  /\|(window|top|bottom|distinct|holtWinters)[^|]*$/.test(call) ? `${call}|count('v')` : call;

/** The seconds of the unfiltered branch's points that have left `merge` after ten seconds. */
async function merged(filter: string, call: string, merge: string, passing = 0): Promise<number[]> {
  const seconds: number[] = [];
  const sink = simple("sink", (out) => ({
    ...forwarding(out),
    point(_group, { shape, timeMs }) {
      if (shape.names.some((name) => name.endsWith("own"))) seconds.push(timeMs / 1_000);
    },
  }));
  const t = new TestEngine({ specs: new Map([...NODE_SPECS, ["sink", sink]]) });
  const script = `var rare = stream|from().groupBy('h')${filter}
    var branch = rare${asStream(call)}
    stream|from().groupBy('h')|eval(lambda: "v").as('own')${merge}|sink()`;
  expect(t.start("t", script)).toEqual({ kind: "started" });
  for (let second = 1; second <= 10; second++)
    await t.write(`m,h=a,other=x v=${second === passing ? 2 : 0} ${second}000000000\n`);
  expect(t.failed).toEqual([]);
  return seconds;
}

describe("a filter that drops a branch's points", () => {
  const FILTER = '.where(lambda: "v" > 1)';
  const UNION = "|union(branch)";
  const JOIN = "|join(branch).as('all', 'rare').fill(0)";
  const FIRST_SECONDS = [1, 2, 3, 4, 5, 6, 7, 8, 9];
  const keeping = built.flatMap(({ method }) => callsOf(method));
  const all = [...keeping, ...Object.values(REGROUPING_CALLS).flat()];

  test("is tried before every node that can follow it", () => {
    const untried = built.filter(({ method }) => !callsOf(method)[0] && !REGROUPING_CALLS[method]);
    expect(untried.map(({ method }) => method).sort()).toEqual(NEVER_BETWEEN.toSorted());
  });

  test.each(all)("holds up no union after %s", async (call) => {
    expect((await merged(FILTER, call, UNION)).slice(0, 9)).toEqual(FIRST_SECONDS);
  });

  test.each(all)("holds up no union after %s, which has seen one point", async (call) => {
    expect((await merged(FILTER, call, UNION, 2)).slice(0, 9)).toEqual(FIRST_SECONDS);
  });

  test.each(keeping)("holds up no outer join after %s", async (call) => {
    expect((await merged(FILTER, call, JOIN)).slice(0, 9)).toEqual(FIRST_SECONDS);
  });

  test.each(["|mean('v')", "|groupBy('h')|max('v')", "|alert().crit(lambda: TRUE)|trickle()"])(
    "holds up no union when it empties the batches before %s",
    async (call) => {
      const filter = '|window().period(1s)|where(lambda: "v" > 1)';
      expect((await merged(filter, call, UNION)).slice(0, 9)).toEqual(FIRST_SECONDS);
    },
  );

  test.each(["|sum('v')", "|flatten().on('other')", "|combine(lambda: TRUE).as('a')"])(
    "does not make a join give up on the point that %s holds",
    async (call) => {
      expect(await merged(FILTER, call, JOIN, 2)).toEqual([]);
    },
  );

  test("advances a union by the shifted time", async () => {
    expect(await merged(FILTER, "|shift(-3s)", UNION)).toEqual([1, 2, 3, 4, 5, 6, 7]);
  });
});

describe.each(["period(10s).every(10s)", "period(20s).every(10s)"])(
  "a window with %s",
  (window) => {
    const between = [
      "|groupBy('site')",
      "|default().tag('k', 'v')",
      "|shift(1ms)",
      "|httpOut('o')",
    ];

    test.each(between)(
      "behind %s waits for a slower host, although a union follows",
      async (call) => {
        const counts = [];
        const sink = simple("sink", (out) => ({
          ...forwarding(out),
          point: (_group, { values }) => void counts.push(Number(values[0])),
        }));
        const t = new TestEngine({ specs: new Map([...NODE_SPECS, ["sink", sink]]) });
        const script = `var none = stream|from().where(lambda: "v" > 5)
      stream|from().groupBy('site')|where(lambda: "v" > 1)${call}|log().level('DEBUG')
        |window().${window}.align()|count('v')|union(none)|sink()`;
        expect(t.start("t", script)).toEqual({ kind: "started" });
        for (const point of [
          "fast v=2 1",
          "fast v=0 11",
          "slow v=2 8",
          "slow v=2 9",
          "slow v=2 12",
        ])
          await t.write(`m,site=a,h=${point}000000000\n`);
        expect(counts).toEqual([3]);
      },
    );
  },
);

import { expect, test } from "bun:test";
import { offlineRuleContext } from "#daemon/offline/offline-rules.ts";
import { selectorData } from "#replay/backtest/selector-data.ts";
import { FakeQueries } from "#test/support/fake-ports.ts";

test("a selector is counted on the server that its query names", async () => {
  const script = `batch|queryProm('up == 0').cluster('eu').every(1m)|alert().crit(lambda: TRUE)`;
  const queries = new FakeQueries();
  queries.clusters.clear();
  queries.clusters.add("eu");
  const [start, stop] = [0, 3_600_000].map((ms) => ({ ms, ns: 0 }));
  const request = { queries, start, stop, signal: new AbortController().signal };
  expect(await selectorData(offlineRuleContext().nodesOf(script), request)).toEqual([
    { selector: "up", series: 0 },
  ]);
});

/** A rule is deleted on a member of a cluster: each handler that sent its alert sends the end once, also those of the script. */

import { afterEach, expect, test } from "bun:test";
import { PrometheusMock } from "#scripts/lab/prometheus-mock.ts";
import { backdateDeletions, deletionsResolved } from "#test/support/deletions.ts";
import { until } from "#test/support/until.ts";
import { TestCluster } from "../../../scripts/lab/cluster-lab.ts";
import { mustRun } from "../../../scripts/lab/lab.ts";

const undo: (() => unknown)[] = [];
afterEach(async () => {
  for (const step of undo.splice(0).reverse()) await step();
});

test("a member deletes rules with open alerts", async () => {
  const mock = new PrometheusMock();
  undo.push(() => mock.close());
  mock.series = ["a", "b", "c"].map((job) => ({ metric: { __name__: "up", job }, value: "0" }));
  const sections = `[[prometheus]]\n  url = "${mock.url}"\n`;
  const cluster = await TestCluster.open({ sections });
  undo.push(() => cluster.close());
  cluster.defineHandler(cluster.at(0), "down", "hook");
  const { process } = cluster.at(2);
  const { received, url } = cluster.webhook;
  const define = async (id: string, end: string): Promise<void> => {
    const script = `dbrp "p"."m" batch|queryProm('up == 0').every(1s).align()|alert()
      .id('${id} {{ index .Tags "job" }}').crit(lambda: TRUE).stateChangesOnly()${end}`;
    const body = JSON.stringify({ id, script, status: "enabled", cluster: true });
    const made = await fetch(`${process.url}/kapacitor/v1/tasks`, { method: "POST", body });
    expect(await made.json()).toMatchObject({ error: "" });
  };
  await define("named", ".topic('down')");
  await define("own", `.post('${url}')`);
  const allTold = async (): Promise<void> => {
    for (const topic of ["down", "main:own:alert2"]) await cluster.allSent(topic);
  };
  await until("the alerts", () => received.length >= 6);
  // A member that starts just after a full second would have no alerts yet, and so none to resolve.
  await until("two members have evaluated each rule, and have begun the next evaluation", () => {
    const queries = mock.questions.filter(({ params }) => params.get("query") === "up == 0");
    const byTime = Map.groupBy(queries, ({ params }) => params.get("time"));
    return [...byTime.values()].filter(({ length }) => length >= 4).length >= 2 || byTime;
  });
  await allTold();
  mustRun("kapacitor", "-url", process.url, "delete", "tasks", "named", "own");
  await Promise.all(cluster.members.map((member) => member.process.kill()));
  expect(received).toHaveLength(6);
  for (const member of cluster.members) backdateDeletions(member.process.directory);
  await Promise.all(cluster.members.map((member) => member.process.start()));
  await until("the recoveries", () => received.length >= 12);
  await cluster.allSent("down");
  await deletionsResolved(
    cluster.members.map((member) => member.process),
    1,
  );
  const levels = received.map(({ id, level }) => `${id} ${level}`).toSorted();
  expect(
    levels,
    received.map(({ id, level, time }) => `${id} ${level} ${time}`).join("\n"),
  ).toEqual(
    ["named", "own"].flatMap((id) =>
      ["a", "b", "c"].flatMap((job) => [`${id} ${job} CRITICAL`, `${id} ${job} OK`]),
    ),
  );
});

/** The delay of log rules, the links of their alerts, and the stores that teams may query. */

import { expect, test } from "bun:test";
import { loadConfig } from "#config/load.ts";
import { makeTickEnvironment } from "#engine/tick-environment.ts";
import { VirtualClock } from "#lib/clock.ts";
import { ruleSettingsOf } from "#rules/prometheus/rule-settings.ts";
import { ruleTasksOf } from "#rules/prometheus/rule-tasks.ts";
import { PrometheusQueries } from "#sources/prometheus-queries.ts";
import { scriptLimitError } from "#teams/team-limits.ts";
import { evaluateScript } from "#tick/evaluate.ts";

const environment = makeTickEnvironment({ handlers: [] });
const NEW = 'defaults = "1.5"';
const clock = new VirtualClock({ ms: 0, ns: 0 });
const configOf = (text) =>
  loadConfig({ file: { path: "k.conf", text: `data_dir = "/d"\n${text}` } }).config;
const entry = (keys) => `\n[[prometheus]]\nname = "store"\n${keys}`;
const queriesOf = (text) => {
  const config = configOf(text);
  return new PrometheusQueries({ config: () => config, clock });
};
const QUERY = { cluster: "store", text: "a b" };

test.each([
  [NEW, "type: vlogs", ".offset(30s)", 0],
  [NEW, "type: vlogs, eval_delay: 5s", ".offset(5s)", 0],
  [NEW, "type: vlogs, eval_delay: 0s", undefined, 0],
  [NEW, "type: loki", undefined, 0],
  ["", "type: vlogs", undefined, 1],
  ["", "type: vlogs, eval_delay: 0s", undefined, 0],
])("with %p, a group with %p has %p and %i notes", (top, keys, offset, count) => {
  const content = `groups: [{name: g, ${keys}, rules: [{alert: A, expr: x}, {alert: B, expr: y}]}]`;
  const file = { path: "a.yml", stem: "a", content };
  const { notes, tasks } = ruleTasksOf(file, ruleSettingsOf(configOf(top)));
  expect(/\.offset\(.*\)/.exec(tasks[0].script)?.[0]).toBe(offset);
  expect(notes).toEqual([
    ...Array(count).fill(expect.stringContaining("group g has no eval_delay")),
    ...(keys.includes("vlogs") ? [expect.stringContaining("the label alertgroup")] : []),
  ]);
});

test.each([
  ['url = "http://s"', "http://s/graph?g0.expr=a+b&g0.tab=1"],
  ['url = "http://s"\ntype = "victorialogs"', "http://s/select/vmui/#/?query=a%20b"],
  ['url = "http://s"\ntype = "loki"', undefined],
  ['url = "http://s/loki"', undefined],
  [
    'url = "http://s"\ntype = "loki"\nexternal-url = "http://grafana/"',
    "http://grafana/explore?left=%7B%22queries%22%3A%5B%7B%22expr%22%3A%22a+b%22%7D%5D%7D",
  ],
])("an alert of the source %p links to %p", (keys, link) => {
  expect(queriesOf(entry(keys)).knownIdentity(QUERY).linkTo(QUERY.text)).toBe(link);
});

test.each([
  ["", 'type = "loki"', true],
  ["", 'type = "loki"\nteams = ["db"]', false],
  [NEW, 'type = "loki"', false],
  [NEW, 'url = "http://s/loki"', false],
  [NEW, 'type = "victorialogs"\nteams = ["web"]', true],
  [NEW, "", true],
])("with %p, the source %p is open to the team web: %p", (top, keys, isOpen) => {
  const queries = queriesOf(top + entry(keys));
  const open = () => queries.open({ ...QUERY, team: "web" });
  const { nodes } = evaluateScript("batch|queryProm('a b').cluster('store')", { environment });
  const grants = { sqlError: () => "", promError: queries.promError.bind(queries) };
  expect(scriptLimitError(nodes, "web", grants) === undefined).toBe(isOpen);
  if (isOpen) expect(open).not.toThrow();
  else expect(open).toThrow("not granted to the team web");
  expect(() => queries.open(QUERY)).not.toThrow();
});

test("a running query of a team stops when its grant is withdrawn", async () => {
  let config = configOf(entry('type = "loki"\nteams = ["web"]'));
  const query = new PrometheusQueries({ config: () => config, clock }).open({
    ...QUERY,
    team: "web",
  });
  config = configOf(entry('type = "loki"\nteams = ["db"]'));
  const run = query.run({ time: clock.now() }, async () => {}, new AbortController().signal);
  await expect(run).rejects.toThrow("not granted");
});

/** Grafana's rules become rule files, and each rule that cannot is listed with the reason. */

import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { convertGrafanaFiles } from "#rules/grafana/grafana-file.ts";
import { readRuleFile } from "#rules/prometheus/rule-file.ts";
import { runCli } from "#test/cli/support.ts";

const scratch = mkdtempSync(join(tmpdir(), "grafana-"));
afterAll(() => rmSync(scratch, { recursive: true }));

const query = (model = {}, more = {}) => ({
  refId: "A",
  datasourceUid: "p1",
  relativeTimeRange: { from: 600, to: 0 },
  model: { expr: "load", instant: true, ...model },
  ...more,
});
const step = (refId, model) => ({ refId, datasourceUid: "__expr__", model });
const reduce = (reducer = "last") => step("B", { type: "reduce", expression: "A", reducer });
const threshold = (type = "gt", params = [5], more = {}) =>
  step("C", {
    type: "threshold",
    expression: "B",
    conditions: [{ evaluator: { type, params }, ...more }],
  });
const rule = (keys = {}) => ({
  title: "High load",
  condition: "C",
  data: [query(), reduce(), threshold()],
  noDataState: "OK",
  execErrState: "Error",
  ...keys,
});
const withSteps = (a = query(), b = reduce(), c = threshold()) => rule({ data: [a, b, c] });
const fileOf = (...rules) =>
  JSON.stringify({ apiVersion: 1, groups: [{ name: "g", folder: "Ops", interval: "30s", rules }] });
const RANGE = { instant: false, range: true };
const LOGS = { expr: 'sum(rate({app="a"} |= "error" [5m]))', queryType: "instant" };

async function convert(rules, sources = {}) {
  const files = [{ path: "g.yml", text: fileOf(...rules) }];
  const [{ outcomes, text }] = await convertGrafanaFiles(files, new Map(Object.entries(sources)));
  return { outcomes, rules: readRuleFile("g.yml", text).rules };
}

test.each([
  [rule(), "load > 5"],
  [withSteps(query({ expr: "a or b" })), "(a or b) > 5"],
  [withSteps(query({ expr: "a # why" })), "(\na # why\n) > 5"],
  [withSteps(query({ expr: "increase(a[$__range])" })), "increase(a[10m]) > 5"],
  [withSteps(query(RANGE)), "last_over_time((load)[10m:15s]) > 5"],
  [withSteps(query(), reduce("max"), threshold("lte", [-1.5])), "load <= -1.5"],
  [withSteps(query(), reduce(), threshold("within_range", [1, 2])), "load > 1 < 2"],
  [withSteps(query(), reduce(), threshold("outside_range", [1, 2])), "load < 1 or load > 2"],
  [withSteps(query(), reduce(), step("C", { type: "math", expression: "$B >= 3" })), "load >= 3"],
  [rule({ condition: "A" }), "load != 0"],
])("condition %# is converted exactly", async (given, expr) => {
  const { outcomes, rules } = await convert([given]);
  expect([outcomes[0].reasons, rules.map((one) => one.expr)]).toEqual([[], [expr]]);
});

test("keep_firing_for is kept, as the provisioning API spells it", async () => {
  const { rules } = await convert([rule({ keep_firing_for: "2m" })]);
  expect(rules).toMatchObject([{ keepFiringFor: 120e9 }]);
});

test("labels, annotations and durations are kept, and values become $value", async () => {
  const { rules } = await convert([
    rule({
      for: "5m",
      keepFiringFor: "1m",
      labels: { code: "010", host: "{{ $$labels.instance }}" },
      annotations: { summary: '{{ $values.B.Value }} {{ (index $values "A").Labels.job }} $5' },
    }),
  ]);
  expect(rules).toMatchObject([
    { name: "High load", interval: 30e9, for: 300e9, keepFiringFor: 60e9 },
  ]);
  expect([...rules[0].labels.values()]).toEqual(["Ops", "010", "{{ $labels.instance }}"]);
  expect([...rules[0].annotations.values()]).toEqual([
    "{{ $value }} {{ $labels.job }} $5",
    "optional",
  ]);
});

test.each([
  [undefined, "DatasourceNoData", "High load"],
  ["NoData", "DatasourceNoData", "High load"],
  ["Alerting", "High load", undefined],
])("noDataState %p adds a rule named %p", async (noDataState, name, rulename) => {
  const [, added] = (await convert([rule({ noDataState, labels: { team: "db" } })])).rules;
  expect([added.name, added.expr]).toEqual([name, "absent(count(load))"]);
  expect([added.labels.get("rulename"), added.labels.get("team")]).toEqual([rulename, "db"]);
});

test("a group is split by language and offset", async () => {
  const late = query({}, { relativeTimeRange: { from: 600, to: 60 } });
  const logs = query(LOGS, { datasourceUid: "l1" });
  const { rules } = await convert([rule(), withSteps(logs), withSteps(late), rule()]);
  expect(rules.map(({ group, store, offset }) => [group, store, offset])).toEqual([
    ["g", undefined, undefined],
    ["g", undefined, undefined],
    ["g-2", "loki", undefined],
    ["g-3", undefined, 60e9],
  ]);
});

test.each([
  [rule({ isPaused: true }), "paused"],
  [rule({ noDataState: "KeepLast" }), "noDataState is KeepLast"],
  [rule({ condition: "Z" }), "not among its queries"],
  [rule({ for: "soon" }), "not a duration"],
  [rule({ labels: { env: "$ENV" } }), "from its environment"],
  [rule({ annotations: { a: "{{ range $values }}{{ end }}" } }), "uses Grafana's $values"],
  [rule({ annotations: { a: "{{ $values.D.Value }}" } }), "has no value"],
  [withSteps(query(RANGE), reduce("mean")), "reducer mean"],
  [withSteps(query({ expr: "rate(a[$__rate_interval])" })), "$__rate_interval"],
  [withSteps(query({ datasource: { type: "postgres" } })), "postgres"],
  [withSteps(query({ expr: 'rate({app="a"}[5m])' })), "-datasource p1=prometheus or p1=loki"],
  [withSteps(query(), reduce(), step("C", { type: "classic_conditions" })), "classic condition"],
  [withSteps(query(), reduce(), step("C", { type: "math", expression: "$A > $B" })), "math"],
  [withSteps(query(), reduce(), threshold("gt", [5], { unloadEvaluator: {} })), "recovery"],
  [withSteps(query(), reduce(), threshold("gt", [])), "not one known comparison"],
])("rule %# is left out with the reason", async (given, reason) => {
  expect(await convert([given])).toMatchObject({
    rules: [],
    outcomes: [{ isConverted: false, reasons: [expect.stringContaining(reason)] }],
  });
});

test.each([
  [rule({ execErrState: "Alerting" }), "execErrState"],
  [rule({ notification_settings: { receiver: "ops" } }), "contact point ops"],
  [rule({ annotations: { a: "{{ $value }}" } }), "is a number"],
  [withSteps(query({ ...LOGS, queryType: "range" })), "resolves at once"],
])("rule %# is converted with its difference", async (given, reason) => {
  expect((await convert([given])).outcomes).toMatchObject([
    { isConverted: true, reasons: [expect.stringContaining(reason)] },
  ]);
});

test("of two Prometheus data sources, only one that is named is converted", async () => {
  const rules = [rule(), withSteps(query({ expr: "other" }, { datasourceUid: "p2" }))];
  expect((await convert(rules)).rules).toEqual([]);
  expect((await convert(rules, { p2: "prometheus" })).rules).toMatchObject([{ expr: "other > 5" }]);
});

test("convert writes a valid directory, fails for a rule that it leaves out, and replaces no file", async () => {
  const [file, out] = [join(scratch, "g.json"), join(scratch, "alerts/rules")];
  writeFileSync(file, fileOf(rule(), rule({ title: "Off", isPaused: true })));
  const first = await runCli(["kapacitor", "convert", "-out", out, file]);
  expect([first.code, first.err]).toEqual([
    1,
    `${file}: "Off" is left out: it is paused\n1 converted exactly, 0 with differences, 1 left out\n`,
  ]);
  expect((await runCli(["kapacitor", "convert", file])).out).toBe(
    readFileSync(join(out, "g.yml"), "utf8"),
  );
  expect((await runCli(["kapacitor", "vet", "-strict-all", join(out, "..")])).code).toBe(0);
  expect((await runCli(["kapacitor", "convert", "-out", out, file])).err).toContain(
    "already exists",
  );
  expect((await runCli(["kapacitor", "convert", join(out, "g.yml")])).err).toContain(
    "no Grafana alert rules",
  );
});

const PROMTOOL = "rule_files: [a.yml]\ntests:\n- input_series: []\n";

test.each([
  ["rules/a.yml", fileOf(rule()), "kapacitor convert"],
  ["tasks/a.yml", fileOf(rule()), "kapacitor convert"],
  ["rules/a.yml", PROMTOOL, "promtool test rules"],
  ["rules/a.yml", "apiVersion: 1\ncontactPoints: []\n", "alertmanager.yml"],
  ["rules/a.yml", "scrape_configs: []\n", "configuration of Prometheus"],
])("another tool's file %# as %s gets one sentence", async (name, text, advice) => {
  const directory = mkdtempSync(join(scratch, "foreign-"));
  const file = join(directory, name);
  mkdirSync(join(file, ".."));
  writeFileSync(file, text);
  for (const words of [
    ["vet", directory],
    ["vet", file],
    ["apply", file],
  ]) {
    const { code, out, err } = await runCli(["kapacitor", ...words]);
    const lines = (out + err).split("\n").filter((line) => line.includes("a.yml"));
    expect([code, lines]).toEqual([words[0] === "vet" ? 1 : 3, [expect.stringContaining(advice)]]);
  }
});

test("kapacitor test says what runs the tests of promtool", async () => {
  const directory = mkdtempSync(join(scratch, "promtool-"));
  writeFileSync(join(directory, "a.yml"), PROMTOOL);
  expect((await runCli(["kapacitor", "test", directory])).err).toContain("promtool test rules");
  expect(await runCli(["kapacitor", "test", join(directory, "a.yml")])).toMatchObject({
    code: 1,
    out: expect.stringContaining("promtool test rules"),
  });
});

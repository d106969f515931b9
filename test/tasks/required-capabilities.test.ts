import { expect, test } from "bun:test";
import { makeTickEnvironment } from "#engine/tick-environment.ts";
import { HANDLER_KINDS } from "#handlers/kinds/registry.ts";
import { capabilitiesOfScript } from "#tasks/required-capabilities.ts";
import { evaluateScript } from "#tick/evaluate.ts";

const environment = makeTickEnvironment({
  handlers: HANDLER_KINDS.flatMap(({ tick }) => tick?.property ?? []),
});

test("a script's capabilities are its nodes, properties, handler properties and functions", () => {
  const script = `
    var limit float
    var data = stream|from().measurement('cpu')
    data|where(lambda: strLength("host") > 3)
      |alert().crit(lambda: "v" > limit).mattermost().channel('ops')
    data|eval(lambda: sqrt("v"), lambda: abs("v")).as('a', 'b')`;
  const words = capabilitiesOfScript(evaluateScript(script, { environment, template: true }));
  expect([...words].sort()).toEqual([
    "function abs",
    "function sqrt",
    "function strLength",
    "node alert",
    "node alert.crit",
    "node alert.mattermost",
    "node alert.mattermost.channel",
    "node eval",
    "node eval.as",
    "node from",
    "node from.measurement",
    "node stream",
    "node where",
  ]);
});

test("an explicit time zone in hour() needs a capability", () => {
  const words = (call: string) =>
    capabilitiesOfScript(
      evaluateScript(`stream|from()|where(lambda: ${call} > 8)`, { environment }),
    ).filter((word) => !word.startsWith("node "));
  expect(words('hour("time")')).toEqual(["function hour"]);
  expect(words(`hour("time", 'Asia/Tokyo')`)).toEqual([
    "function hour",
    "hours in a named time zone",
  ]);
});

test("the spelling url needs a capability, because older releases only know uRL", () => {
  const script = (name: string) => `stream|from()|alert().pushover().${name}('http://x')`;
  const wordsOf = (name: string) =>
    capabilitiesOfScript(evaluateScript(script(name), { environment }));
  expect(wordsOf("url")).toContain("property url");
  expect(wordsOf("uRL")).not.toContain("property url");
});

test("a time zone in a cron expression needs a capability", () => {
  const wordsOf = (cron: string) =>
    capabilitiesOfScript(evaluateScript(`batch|querySQL('x').cron('${cron}')`, { environment }));
  expect(wordsOf("0 9 * * *")).not.toContain("cron zone");
  expect(wordsOf("CRON_TZ=Asia/Tokyo 0 9 * * *")).toContain("cron zone");
});

test("vmalert's template functions and variables need a capability, unlike words that resemble them", () => {
  const wordsOf = (text: string) =>
    capabilitiesOfScript(
      evaluateScript(`batch|queryProm('up').annotation('a', '${text}')`, { environment }),
    );
  expect(wordsOf("{{ $for := 1 }}{{ $for }} queryEscape")).not.toContain("vmalert templates");
  expect(wordsOf("{{ $for }}")).toContain("vmalert templates");
  expect(wordsOf("{{ $expr | queryEscape }}")).toContain("vmalert templates");
});

/** The texts that name the person who has an alert, the next handler, and the handlers to which it can be handed. */

import { describe, expect, test } from "bun:test";
import { receiversFor } from "../../src/ui/acks/receivers-for.ts";
import { whoLines } from "../../src/ui/acks/who-lines.ts";
import { type Alert, alertOf } from "../../src/ui/alerts/alert.ts";
import { filterOf } from "../../src/ui/alerts/filter/filter.ts";
import { listingOf } from "../../src/ui/alerts/listing.ts";
import type { Acknowledgement, ListedEvent, Told } from "../../src/ui/api/answers.ts";
import { silencesOf } from "../../src/ui/silences/draft.ts";
import { isCovered } from "../../src/ui/silences/matchers.ts";

/** Of today: times of another day are shown with their date. */
const NOW = new Date().setHours(3, 12, 0, 0);
const at = (minutes: number): string => new Date(NOW + minutes * 60_000).toISOString();

function alert(id: string, more: Partial<ListedEvent> = {}): Alert {
  return alertOf({
    topic: "disk",
    id,
    level: "CRITICAL",
    message: `${id} is full`,
    time: at(-9),
    duration: "5m",
    tags: { host: id },
    silence: "",
    changes: [],
    handlers: [],
    acknowledged: null,
    next: [],
    ...more,
  });
}
const ackOf = (user: string, more: Partial<Acknowledgement> = {}): Acknowledgement => ({
  user,
  verified: false,
  since: at(-1),
  until: null,
  comment: "",
  asked: null,
  ...more,
});
const told = (handler: string, outcome: Told["outcome"] = "told"): Told => ({
  handler,
  outcome,
  reason: "",
  at: at(-9),
});
const linesOf = (...alerts: Alert[]) =>
  whoLines(alerts, NOW).map(({ sign, name, word }) => `${sign}: ${name} ${word}`.trim());

describe("a row says of people", () => {
  const handlers = [told("ops"), told("anna"), told("phone", "failed")];
  const next = [
    { handler: "ben", at: at(6) },
    { handler: "chris", at: at(21) },
  ];

  test("who could not be notified, who is next, and who was notified, while nobody has it", () => {
    expect(linesOf(alert("a", { handlers, next }))).toEqual([
      "refused: phone failed",
      "waiting: ben in 6 min",
      "told: ops, anna",
    ]);
    expect(linesOf(alert("a"))).toEqual(["refused:  no handler"]);
  });

  test("who has it alone, and whom that one has asked", () => {
    const asked = { handler: "ben", since: at(0) };
    const [first, second] = linesOf(
      alert("a", { handlers, acknowledged: ackOf("Emil", { asked }) }),
    );
    expect(first).toMatch(/^has: Emil since \d\d:\d\d$/);
    expect(second).toBe("waiting: ben notified");
  });

  test("how many of several somebody has", () => {
    const both = [alert("a", { acknowledged: ackOf("Emil") }), alert("b", { next })];
    expect(linesOf(...both)).toEqual(["has: Emil acknowledged 1 of 2", "waiting: ben in 6 min"]);
  });
});

test("what nobody has is found by that word, and stands first where alerts are grouped by who", () => {
  const open = [
    alert("a", { acknowledged: ackOf("Emil") }),
    alert("b", { level: "WARNING" }),
    alert("c", { acknowledged: ackOf("Emil") }),
  ];
  const found = (filter: string) => open.filter(filterOf(filter, open)).map(({ id }) => id);
  expect([found("nobody"), found("who=Emil"), found("who!=Emil")]).toEqual([
    ["b"],
    ["a", "c"],
    ["b"],
  ]);
  const { groups } = listingOf(
    { open, silenced: [], recovered: [] },
    { filter: "", by: "who", unfolded: new Set() },
  );
  expect(groups.map(({ name }) => name)).toEqual(["", "Emil"]);
});

test("an alert can be handed to handlers that all topics have: the next first, the broken last", () => {
  const one = (topic: string, handler: string, health: "ok" | "failing" = "ok") => ({
    topic,
    handler,
    health,
    waiting: 0,
    reason: "",
  });
  const health = [one("disk", "phone", "failing"), one("disk", "ops"), one("disk", "ben")];
  const disk = alert("a", { next: [{ handler: "ben", at: at(6) }], handlers: [told("ops")] });
  expect(receiversFor([disk], health, NOW).map(({ handler }) => handler)).toEqual([
    "ben",
    "ops",
    "phone",
  ]);
  expect(receiversFor([disk], health, NOW)[0]?.hint).toBe("next, in 6 min");
  const both = [disk, alert("b", { topic: "cpu" })];
  expect(receiversFor(both, [...health, one("cpu", "ops")], NOW)).toEqual([
    { handler: "ops", hint: "" },
  ]);
});

test("a silence of marked alerts covers them and no other", () => {
  const odd = "load (1m) [a|b] $5";
  const marked = [alert("a"), alert(odd), alert("c", { topic: "cpu" })];
  const silences = silencesOf(marked);
  expect(silences).toHaveLength(2);
  const isSilent = (one: Alert) => silences.some((matchers) => isCovered(one, matchers));
  expect(marked.map(isSilent)).toEqual([true, true, true]);
  const others = [alert("b"), alert("a", { topic: "cpu" }), alert("load 1m a")];
  expect(others.map(isSilent)).toEqual([false, false, false]);
  const many = Array.from({ length: 300 }, (_, i) => alert(`host-${i}`));
  const all = silencesOf(many);
  expect(all.length).toBeGreaterThan(1);
  expect(all.flat().every(({ value }) => value.length <= 1000)).toBe(true);
  expect(many.every((one) => all.some((matchers) => isCovered(one, matchers)))).toBe(true);
});

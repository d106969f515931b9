/** The timeline of an incident, built from its record. */

import { expect, test } from "bun:test";
import { firingsOf } from "#alert/history/firings.ts";
import { CRITICAL, OK } from "#alert/level.ts";
import { timelineOf } from "#incidents/timeline.ts";
import { event } from "#test/alert/support.ts";

const timeAt = (s) => ({ ms: s * 1000, ns: 0 });
const change = (id, s, level = CRITICAL, ends = []) => ({
  ...event({ id, level, time: timeAt(s) }),
  dataTime: timeAt(s),
  atMs: s * 1000,
  previousLevel: level === OK ? CRITICAL : OK,
  ends,
});
const action = (id, s, verb, details) => ({
  topic: "t",
  id,
  level: CRITICAL,
  time: timeAt(s),
  atMs: s * 1000,
  key: `${verb} ${s}`,
  verb,
  details,
});
const page = (id, s, more = {}) =>
  action(id, s, "paged", {
    handler: "page:anna",
    to: "Anna",
    kind: "ntfy",
    method: "ntfy",
    ...more,
  });
const ack = (id, s, who = "anna", name = "Anna") => action(id, s, "acknowledged", { who, name });
const recovery = (id, s, handler) =>
  change(id, s, OK, [{ stage: "send", handler, verdict: "sent", reason: "sent", atMs: s * 1000 }]);

/** Everyone has another name and contact method today. */
const people = new Map(
  ["anna", "ben"].map((id) => [id, { id, name: "Renamed", ways: [{ kind: "smtp" }] }]),
);

function lines(events, actions) {
  const firings = firingsOf(events.toReversed(), () => ({ key: "", labels: {} }), actions);
  return timelineOf(firings, () => [], people).map(
    ({ text, time }) =>
      `${Date.parse(time) / 1000} ${text.replace(/^(Critical|Resolved):.*/, "$1")}`,
  );
}

test("an alert that joins an acknowledged group has its own start, page and acknowledgement", () => {
  const actions = [page("a", 1), ack("a", 3), page("b", 12), ack("b", 15)];
  expect(lines([change("a", 0), change("b", 11)], actions)).toEqual([
    "0 Critical",
    "1 Anna was paged via ntfy (1 alert)",
    "3 Anna acknowledged (1 alert)",
    "11 Critical",
    "12 Anna was paged via ntfy (1 alert)",
    "15 Anna acknowledged (1 alert)",
  ]);
});

test("alerts that are paged and acknowledged together share their entries", () => {
  const actions = [page("a", 30), page("b", 30.25), ack("a", 40), ack("b", 40.5)];
  expect(lines([change("a", 0), change("b", 20)], actions)).toEqual([
    "0 Critical",
    "30 Anna was paged via ntfy",
    "40 Anna acknowledged",
  ]);
});

test.each([
  ["ntfy", "ntfy", "ntfy"],
  ["twilio", "phone call", "SMS"],
])("a recovery through %s has the name and the method of its time", (kind, method, sent) => {
  const events = [change("a", 0), recovery("a", 9, "page:anna")];
  expect(lines(events, [page("a", 1, { kind, method })])).toEqual([
    "0 Critical",
    `1 Anna was paged via ${method}`,
    "9 Resolved",
    `9 Anna got the recovery via ${sent}`,
  ]);
});

test("the recovery of a person who was never paged does not guess a method", () => {
  const events = [change("a", 0), recovery("a", 9, "page:ben")];
  expect(lines(events, [ack("a", 1, "ben", "Ben")]).at(-1)).toBe("9 Ben got the recovery");
});

test("a manual page is named by its message", () => {
  const message = "anna is paging ben: Database down";
  const start = { ...change("a", 0), topic: "kapacitor-pages", taskName: "", message };
  const firings = firingsOf([start], () => ({ key: "", labels: {} }));
  expect(timelineOf(firings, () => [], people)).toMatchObject([{ text: `Critical: ${message}` }]);
});

/** Rows as releases 1.7.0 and 1.8.0 wrote them after the clock was set back. */

import { expect, test } from "bun:test";
import { CRITICAL } from "#alert/level.ts";
import { alertSteps } from "#ownership/tables.ts";
import { pushSilences } from "#silences/calls/push-silences.ts";
import { silences } from "#silences/table.ts";
import { decodeValue } from "#storage/encode.ts";
import { event } from "#test/alert/support.ts";

const COMMENT = 'since [1799031645123.5], says "1799031645123.5000000"';
const SILENCE = JSON.stringify({
  id: "s1",
  matchers: [{ name: "tag:host", value: "db1", isRegex: false, isEqual: true }],
  starts: "1799031642123.4563789000",
  ends: "1799038842123.4563000000",
  plannedEnds: "1799038842123.4563000000",
  author: "anna",
  comment: COMMENT,
  startsNow: true,
  endsByClock: true,
  version: { counter: 1, member: "m1" },
});
const EXPECTED = {
  starts: { ms: 1799031642123, ns: 789_000 },
  ends: { ms: 1799038842123, ns: 0 },
  comment: COMMENT,
};

test("a stored silence keeps its period and its text", () => {
  expect(() => silences.decode(SILENCE)).toThrow("starts");
  expect(decodeValue(silences, "s1", SILENCE).silence).toMatchObject(EXPECTED);
});

test("a silence from a member that still runs such a release is accepted", () => {
  const { records } = pushSilences.parseRequest({ silences: [SILENCE] });
  expect(records.map(({ silence }) => silence)).toMatchObject([EXPECTED]);
});

test("an escalation keeps the time of its last page", () => {
  const timer = { event: event(), handler: "pager", lastSentLevel: CRITICAL, since: 1 };
  const text = alertSteps.encode({ ...timer, lastSentAt: 1799031642123.4563 });
  expect(() => alertSteps.decode(text)).toThrow("toldAt");
  expect(decodeValue(alertSteps, "k", text).lastSentAt).toBe(1799031642123);
});

test("a row with other damage is still rejected", () => {
  const text = SILENCE.replace('"anna"', "7");
  expect(() => decodeValue(silences, "s1", text)).toThrow("cannot decode silences/s1: author");
});

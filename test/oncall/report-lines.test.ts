/** Which alerts share a line of the on-call report, and what the line says. */

import { expect, test } from "bun:test";
import { firingsOf } from "#alert/history/firings.ts";
import { CRITICAL, OK } from "#alert/level.ts";
import { HOUR_MS } from "#lib/time-units.ts";
import { incidentsOf } from "#oncall/report/incidents.ts";
import { InterruptionReader } from "#oncall/report/interruptions.ts";
import { event } from "../alert/support.ts";

function linesOf(...alerts) {
  const reader = new InterruptionReader(() => ({ who: "anna", way: 0 }));
  const events = alerts.map(({ began = 0, paged = began, ...alert }) => ({
    ...event({ level: CRITICAL }),
    ...alert,
    previousLevel: OK,
    dataTime: { ms: began * HOUR_MS, ns: 0 },
    ends: [{ stage: "send", verdict: "sent", handler: "h:anna", atMs: paged * HOUR_MS }],
  }));
  for (const firing of firingsOf(events, () => ({ key: "disk", labels: {} }))) reader.add(firing);
  return incidentsOf(reader.read({ fromMs: 0, untilMs: Number.POSITIVE_INFINITY }).wakes);
}

test("alerts that began hours apart are one line only if they paged together", () => {
  const late = { id: "b", began: 3 };
  expect(linesOf(late, { id: "a", began: 1, paged: 3 })).toHaveLength(1);
  expect(linesOf(late, { id: "a", began: 1 })).toHaveLength(2);
});

test.each([
  ["The switch is down", "CRITICAL: The switch is down — Check the power."],
  ["The switch is down.", undefined],
])("the summary %j is set apart from the description, and the message stays", (summary, title) => {
  const message = `CRITICAL: ${summary} Check the power.`;
  const [line] = linesOf({ message, fields: { summary, description: "Check the power." } });
  expect([line.message, line.title]).toEqual([message, title]);
});

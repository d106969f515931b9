import { expect, test } from "bun:test";
import { howToAccept } from "#health/inputs/lost-inputs.ts";
import { adviceOf, alertTitle } from "../../src/ui/alerts/alert-title.ts";

test.each([
  ["alertname=Down", "Down"],
  ["alertname=Down,host=a,severity=page", "Down (host=a)"],
  ["cpu:host=a", "cpu:host=a"],
])("the title of %s without annotations is %s", (id, title) => {
  expect(alertTitle({ id, message: `WARNING: ${id}` })).toBe(title);
});

test("a command moves out of the title of a health alert, and a user's message stays whole", () => {
  const advice = howToAccept("input:cpu");
  const alert = { id: "input:cpu", message: `No points. ${advice}` };
  expect([alertTitle(alert), adviceOf(alert)]).toEqual(["No points.", advice]);
  const message = "Disk full. To fix it, delete logs.";
  expect(alertTitle({ id: "disk", message })).toBe(message);
});

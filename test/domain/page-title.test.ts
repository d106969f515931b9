import { expect, test } from "bun:test";
import { adviceOf, pageTitle } from "#domain/page-title.ts";
import { howToAccept } from "#health/inputs/lost-inputs.ts";

test.each([
  ["alertname=Down", "Down"],
  ["alertname=Down,host=a,severity=page", "Down (host=a)"],
  ["cpu:host=a", "cpu:host=a"],
])("the title of %s without annotations is %s", (id, title) => {
  expect(pageTitle({ id, message: `WARNING: ${id}` })).toBe(title);
});

test("a command moves out of the title of a health alert, and a user's message stays whole", () => {
  const advice = howToAccept("input:cpu");
  const alert = { id: "input:cpu", message: `No points. ${advice}` };
  expect([pageTitle(alert), adviceOf(alert)]).toEqual(["No points.", advice]);
  const message = "Disk full. To fix it, delete logs.";
  expect(pageTitle({ id: "disk", message })).toBe(message);
});

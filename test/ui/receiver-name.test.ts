/** The names that pages show for receivers, and the common health of a rota whose people have handlers of their own. */

import { expect, test } from "bun:test";
import { receiverName, receiverNames } from "#alert/receiver-name.ts";
import { alertOf, withoutFaults } from "../../src/ui/alerts/alert.ts";
import type { Health } from "../../src/ui/api/answers.ts";
import { withRotasJoined } from "../../src/ui/handlers/rota-handlers.ts";

test("people are called by their names, once whatever ways were used", () => {
  const handlers = ["ops", "night:anna", "night:anna:2", "night:ben"];
  expect(handlers.map(receiverName)).toEqual(["ops", "anna", "anna, way 2", "ben"]);
  expect(receiverNames(handlers)).toEqual(["ops", "anna", "ben"]);
});

test("a rota is one handler, which fares as its worst", () => {
  const one = (handler: string, health: Health["health"], more: Partial<Health> = {}): Health => ({
    topic: "disk",
    handler,
    health,
    waiting: 0,
    reason: "",
    ...more,
  });
  const refused = { reason: "status 400", waiting: 2 };
  const joined = withRotasJoined([
    one("night:ben:2", "failing", refused),
    one("night:anna", "ok", { waiting: 1 }),
    one("ops", "ok"),
    one("night", "unused"),
    one("night:anna", "unused", { topic: "cpu" }),
  ]);
  expect(joined).toEqual([
    one("night", "failing", { reason: "ben, way 2: status 400", waiting: 3 }),
    one("ops", "ok"),
    one("night:anna", "unused", { topic: "cpu" }),
  ]);
});

test("a handler that fails is named once, also where kapacitor has an alert about it", () => {
  const failing = { topic: "cpu", handler: "phone", health: "failing", waiting: 1, reason: "" };
  const own = ["handler:cpu:phone", "handler:cpu:mail", "rule:cpu"].map((id) =>
    alertOf({
      topic: "kapacitor",
      id,
      level: "WARNING",
      message: id,
      time: "2027-01-01T00:00:00Z",
      duration: "0s",
      tags: {},
      silence: "",
      changes: [],
      handlers: [],
      acknowledged: null,
      next: [],
    }),
  );
  const left = withoutFaults(own, [failing as Health]);
  expect(left.map(({ id }) => id)).toEqual(["handler:cpu:mail", "rule:cpu"]);
});

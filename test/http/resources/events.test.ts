/**
 * The alert list shows each alert once, although a node with inline handlers publishes it to two
 * topics.
 */

import { expect, test } from "bun:test";
import { CRITICAL, OK, WARNING } from "#alert/level.ts";
import { event, quiet } from "../../alert/support.ts";
import { alertWorld } from "../support/alert-world.ts";

const OWN = "main:cpu:alert2";

test("an alert is listed in the topic that its script names, with the handler of the script", async () => {
  const { app, alerts } = alertWorld();
  const { service } = alerts;
  const call = { name: "fake", args: [], calls: [], position: { line: 1, char: 1 } };
  service.openInline(OWN, [call], "cpu");
  service.publish(event({ topic: OWN, shownIn: "cpu" }), "local");
  service.publish(event({ topic: "cpu" }), "cluster");
  // An event in a script's own topic stays listed when the topic that the script names has another level for its ID.
  service.publish(event({ topic: OWN, shownIn: "cpu", id: "other", level: WARNING }), "local");
  service.publish(event({ topic: "cpu", id: "other", level: OK }), "cluster");
  service.publish(event({ topic: OWN, id: "alone", level: CRITICAL }), "local");
  await quiet();
  const request = new Request("http://localhost/kapacitor/v1/alerts/events?min-level=INFO");
  const { events } = await (await app.handle(request)).json();
  const shown = events.map((one: Record<string, { handler: string; outcome: string }[]>) => [
    one["topic"],
    one["id"],
    ...(one["handlers"] ?? []).map(({ handler, outcome }) => `${handler} ${outcome}`),
  ]);
  expect(shown.toSorted()).toEqual([
    ["cpu", "cpu:host=h1", "fake0 told"],
    [OWN, "alone", "fake0 told"],
    [OWN, "other", "fake0 told"],
  ]);
});

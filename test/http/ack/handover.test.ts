/** Handing over through a link, and what the incident's record then says. */

import { expect, test } from "bun:test";
import { CRITICAL, OK } from "#alert/level.ts";
import { SENT } from "#alert/outcome.ts";
import { oncall as oncallKind } from "#handlers/kinds/oncall.ts";
import { LINK_NOTE_LENGTH_MAX, LINK_NOTES_MAX } from "#incidents/limits.ts";
import { event, quiet, spec } from "../../alert/support.ts";
import { alertWorld } from "../support/alert-world.ts";

const MINUTE_MS = 60_000;
const TEAM = { anna: "Anna", ben: "Alex", chris: "Alex" };

/** Anna has been paged, and ten minutes later Ben. */
async function escalated(options = {}, firstOutcome = SENT) {
  const world = alertWorld("https://kapacitor.example", { kinds: [oncallKind] });
  const { alerts, app, fake, oncall } = world;
  for (const [id, name] of Object.entries(TEAM))
    await oncall.savePerson({
      id,
      name,
      zone: "UTC",
      ways: [{ kind: "fake", options: { to: id } }],
    });
  await oncall.saveRota({ id: "main", zone: "UTC", people: Object.keys(TEAM), turn: "weekly" });
  alerts.service.handlers.set(spec({ id: "chat", match: "FALSE" }));
  alerts.service.handlers.set(
    spec({
      id: "page",
      kind: "oncall",
      options: { ...(!options.steps && { rota: "main", next: "10m" }), ...options },
    }),
  );
  fake.answer = async () => (fake.sent.length === 1 ? firstOutcome : SENT);
  alerts.service.sink.recovered();
  const pass = async (ms) => {
    for (const step of [0, ms, 1_000]) {
      alerts.clock.advance(step);
      await quiet();
    }
  };
  const raise = async (level) => {
    alerts.ownership.publish(event({ id: "db", level, time: alerts.clock.now() }), "cluster");
    await pass(0);
  };
  await pass(0);
  await raise(CRITICAL);
  await pass(10 * MINUTE_MS);
  const url = fake.sent[0].event.ackUrl;
  const visit = async (form, link = url) => {
    const post = form && { method: "POST", body: new URLSearchParams(form) };
    const html = await (await app.handle(new Request(link, post))).text();
    await pass(0);
    return html.replace(/^[\s\S]*<main/, "").replace(/<script[\s\S]*$/, "");
  };
  const timeline = async () => {
    const path = "http://localhost/kapacitor/v1/alerts/timeline?topic=t&id=db";
    const { entries } = await (await app.handle(new Request(path))).json();
    return entries.map(({ text }) => text);
  };
  const report = async (query = "") =>
    (await app.handle(new Request(`http://localhost/kapacitor/v1/oncall/report?${query}`))).json();
  return { ...world, pass, raise, visit, timeline, report };
}

test("a link offers everyone else in the escalation once, including those who were paged", async () => {
  const { visit } = await escalated({ otherwise: "chat" });
  const page = await visit({ do: "take" });
  const labels = [...page.matchAll(/name="hand"[^>]*>([^<]*)/g)].map(([, label]) => label);
  expect(labels.toSorted()).toEqual(["Alex (ben)", "Alex (chris)", "chat"]);
  expect(page).not.toContain("Nobody is on call");
});

test("a person who was paged is not said to be spared", async () => {
  const { oncall, visit } = await escalated();
  const ben = oncall.people().find(({ id }) => id === "ben");
  await oncall.savePerson({ ...ben, name: "Ben" });
  expect(await visit({ do: "take" })).toMatch(/>Alex will not be notified\./);
});

test("a handover, its note and its page are in the timeline, and the link shows no note", async () => {
  const { visit, timeline } = await escalated();
  await visit({ do: "take" });
  await visit({ do: "note", note: "rolled back", shown: "9999999999999" });
  const page = await visit({ hand: "page:ben", handover: "see the replica" });
  expect(page).not.toMatch(/rolled back|see the replica/);
  expect(await timeline()).toEqual([
    "Critical",
    "Anna was paged via fake: on call for main",
    "Alex was paged via fake: escalation step 2",
    "Anna acknowledged",
    "Anna (through a link): rolled back",
    "Anna reassigned it to Alex",
    "Anna (through a link): see the replica",
    "Alex was paged via fake: reassigned",
  ]);
});

test("a link's notes are limited, are added once if repeated, and end with the recovery", async () => {
  const { visit, timeline } = await escalated();
  const notes = async () => (await timeline()).filter((text) => text.includes("through a link"));
  const form = { do: "note", shown: "9999999999999", browser: "0123456789abcdef" };
  const long = await visit({ ...form, note: "x".repeat(LINK_NOTE_LENGTH_MAX + 1) });
  expect(long).toContain(`at most ${LINK_NOTE_LENGTH_MAX} characters`);
  for (const note of ["same", "same"]) await visit({ ...form, note });
  expect(await notes()).toHaveLength(1);
  await Promise.all(Array.from({ length: 30 }, (_, i) => visit({ ...form, note: `n${i}` })));
  expect(await notes()).toHaveLength(LINK_NOTES_MAX);
  expect(await visit({ hand: "page:ben", handover: "more" })).toContain("already has 20 notes");
  const other = await escalated();
  await other.raise(OK);
  await other.visit({ ...form, note: "late" });
  expect((await other.timeline()).join()).not.toContain("late");
});

test("the end of an acknowledgement is recorded, with the page that follows it", async () => {
  const { pass, services, timeline, visit } = await escalated({ "ack-timeout": "5m" });
  services.acks.open();
  await visit({ do: "take" });
  await pass(5 * MINUTE_MS);
  await pass(10_000);
  expect((await timeline()).slice(3)).toEqual([
    "Anna acknowledged for 5 min",
    "The acknowledgement by Anna expired",
    "Anna was paged via fake: on call for main",
  ]);
});

test("a page that has failed for good is not recorded as a page", async () => {
  const { timeline } = await escalated({}, { kind: "failed", error: "exit status 1" });
  expect(await timeline()).toEqual([
    "Critical",
    "Anna was not reached via fake: exit status 1",
    "Alex was paged via fake: escalation step 2",
  ]);
});

test("the report does not count a person as notified whose page did not arrive", async () => {
  const { alerts, app, fake, pass, timeline } = await escalated();
  const get = async (path) =>
    (await app.handle(new Request(`http://localhost/kapacitor/v1${path}`))).json();
  const { entries } = await get("/alerts/timeline?topic=t&id=db");
  const sentAtMs = Date.parse(entries.find(({ text }) => text.startsWith("Anna was paged")).time);
  const call = { key: "call", topic: "t", id: "db", handler: "page:anna", sentAtMs };
  fake.answer = async () => ({ kind: "failed", error: "busy" });
  await alerts.service.failures.report({ ...call, reason: "no answer" });
  await pass(0);
  expect(await timeline()).toContain("Anna was not reached via fake: no answer");
  const report = await get("/oncall/report");
  expect(report.incidents[0].notified.map(({ who }) => who)).not.toContain("anna");
  expect(report.text).toContain("notified Alex; did not reach Anna;");
  expect(report.text).not.toMatch(/^\s*Anna\b/m);
});

test("the timeline tells the next in line, a loop and the fallback from who is on call", async () => {
  const steps = [{ rota: "main", next: "10m", wait: "15m" }];
  const { pass, timeline } = await escalated({ steps, loops: 1, otherwise: "chat" });
  for (const minutes of [5, 10, 5]) await pass(minutes * MINUTE_MS);
  expect((await timeline()).slice(1)).toEqual([
    "Anna was paged via fake: on call for main",
    "Alex was paged via fake: next in line for main",
    "Anna was paged via fake: escalation step 1, loop 1",
    "Alex was paged via fake: escalation step 1, loop 1",
    "chat was notified: fallback",
  ]);
});

test("the fallback of the short form is not a step", async () => {
  const { pass, timeline } = await escalated({ otherwise: "chat" });
  for (const minutes of [10, 10]) await pass(minutes * MINUTE_MS);
  expect((await timeline()).at(-1)).toBe("chat was notified: fallback");
});

test("a person who is asked to take over can reassign, and a cancellation is recorded", async () => {
  const { fake, timeline, visit } = await escalated();
  await visit({ hand: "page:ben" });
  const link = fake.sent.at(-1).event.ackUrl;
  expect(await visit(undefined, link)).toContain('name="hand" value="page:chris"');
  await visit({ hand: "page:chris" }, link);
  await visit({ do: "take" });
  expect((await timeline()).slice(-3)).toEqual([
    "Alex reassigned it to Alex",
    "Alex was paged via fake: reassigned",
    "Anna cancelled the reassignment",
  ]);
});

test.each([2, 40])(
  "the report has a night page of an incident that is %d days old",
  async (days) => {
    const { handlers, pass, report, visit } = await escalated();
    handlers.specs.set("t/page", spec({ id: "page", kind: "oncall", options: { rota: "main" } }));
    await visit({ do: "take" });
    await pass((days * 24 + 14) * 60 * MINUTE_MS);
    await visit({ hand: "page:ben" });
    const { incidents, response, title } = await report();
    expect(title).toBe("1 alert woke 1 person");
    expect(incidents).toMatchObject([{ woke: ["ben"], had: "still acknowledged by Anna" }]);
    expect(response.people.map(({ id }) => id)).toEqual(["ben"]);
    await pass(30 * 60 * MINUTE_MS);
    expect((await report()).lead).toMatch(/^Someone was last woken on .*, 02:36\.$/);
  },
);

test("the report names who resolved an alert manually, and the author of each note", async () => {
  const { app, pass, report, visit } = await escalated();
  await visit({ do: "note", note: "rolled back", shown: "9999999999999" });
  const body = JSON.stringify({ alerts: [{ topic: "t", event: "db" }], force: true, user: "ben" });
  await app.handle(
    new Request("http://localhost/kapacitor/v1/alerts/ends", { method: "POST", body }),
  );
  await pass(0);
  const { csv, text } = await report("csv=incidents");
  expect(text).toContain("resolved manually by Alex after 10 min\n  Anna: “rolled back”");
  expect(csv).toEndWith(",Anna: rolled back\r\n");
});

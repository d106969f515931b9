/** The answer page over HTTP: what it shows to whom, what it changes, and what it never does. */

import { expect, test } from "bun:test";
import { createApp } from "#http/app.ts";
import { event, quiet, spec } from "../../alert/support.ts";
import { alertWorld } from "../support/alert-world.ts";
import { fakeServices } from "../support/fake-services.ts";

const PUBLIC_URL = "https://kapacitor.example";
const MINUTE_MS = 60_000;

/** An alert that `first` was notified of; `second` comes after 15 minutes. */
async function opened() {
  const world = alertWorld(PUBLIC_URL);
  const { alerts, fake } = world;
  alerts.service.handlers.set(spec({ id: "first" }));
  alerts.service.handlers.set(spec({ id: "second", after: "15m" }));
  alerts.service.recovered();
  const raise = async (level: 0 | 2 | 3, afterMs = 0): Promise<string> => {
    alerts.clock.advance(afterMs);
    const message = "db-eu-1: <b>/var</b> is full";
    const time = { ms: alerts.clock.now().ms, ns: 0 };
    alerts.ownership.publish(event({ message, level, time }), "cluster");
    await quiet();
    return fake.sent.at(-1)?.event.ackUrl ?? "";
  };
  const visit = async (url: string, words?: object, cookie = ""): Promise<Response> =>
    world.app.handle(
      new Request(url, {
        headers: { cookie, origin: "null" },
        ...(words === undefined ? {} : { method: "POST", body: new URLSearchParams({ ...words }) }),
      }),
    );
  const url = await raise(2);
  return { ...world, raise, visit, url, ack: () => alerts.service.acks.of("t", ID) };
}

const ID = "cpu:host=h1";
const textOf = async (response: Response): Promise<string> =>
  (await response.text()).replace(/^[\s\S]*<main/, "").replace(/<script[\s\S]*$/, "");
const cookieOf = ({ headers }: Response): string =>
  headers
    .getSetCookie()
    .map((one) => one.split(";")[0])
    .join("; ");
const seenIn = (page: string): string => /name="seen" value="(\d*)"/.exec(page)?.[1] ?? "none";

test("whoever opens it learns of this alert, and looking changes nothing", async () => {
  const { visit, url, ack } = await opened();
  expect(url).toStartWith(`${PUBLIC_URL}/ack/`);
  const answer = await visit(url);
  expect(answer.status).toBe(200);
  expect(answer.headers.get("cache-control")).toBe("no-store");
  expect(answer.headers.get("referrer-policy")).toBe("no-referrer");
  expect(answer.headers.get("x-robots-tag")).toContain("noindex");
  expect(answer.headers.get("content-security-policy")).toStartWith("default-src 'none'");
  expect(answer.headers.has("x-kapacitor-version")).toBe(false);
  const page = await textOf(answer);
  expect(page).toContain("db-eu-1: &lt;b&gt;/var&lt;/b&gt; is full");
  expect(page).toContain("Acknowledge");
  expect(page).toContain("<b>second</b> in 15 min");
  expect(page).not.toContain(url.slice(-20));
  expect(ack()).toBeUndefined();
});

test("one press takes the alert; a second one, and looking again, leave it so", async () => {
  const { visit, url, ack, alerts, fake } = await opened();
  const cookie = cookieOf(await visit(url));
  const page = await textOf(await visit(url, { do: "take", seen: "" }, cookie));
  expect(page).toContain("You acknowledged this");
  expect(page).toContain("second will not be notified.");
  const taken = ack();
  expect(taken).toMatchObject({ who: "somebody", isVerified: false, via: "first" });
  await visit(url, { do: "take", seen: "" }, cookie);
  expect(ack()).toEqual(taken);
  expect(await textOf(await visit(url, undefined, cookie))).toContain("You acknowledged this");
  const told = fake.sent.length;
  alerts.clock.advance(20 * MINUTE_MS);
  await quiet();
  expect(fake.sent).toHaveLength(told);
});

test("a name is asked for afterwards, and shown to others as not verified", async () => {
  const { visit, url } = await opened();
  const cookie = cookieOf(await visit(url));
  const page = await textOf(await visit(url, { do: "take", seen: "" }, cookie));
  expect(page).toContain("Your name (shown to your team)");
  const named = await visit(url, { do: "name", name: " <i>Anna ", seen: seenIn(page) }, cookie);
  expect(await textOf(named)).not.toContain("Your name");
  const other = await textOf(await visit(url));
  expect(other).toContain("Acknowledged by &lt;i&gt;Anna <small>(not verified)</small>");
  // The next alert is taken under that name.
  expect(cookieOf(named)).toContain("kapacitor-name=%3Ci%3EAnna");
});

test("what somebody else has stays theirs, unless their name was read before", async () => {
  const { visit, url, ack } = await opened();
  await visit(url, { do: "take", seen: "", name: "Anna" });
  const ben = "kapacitor-browser=0123456789abcdef; kapacitor-name=Ben";
  const late = await textOf(await visit(url, { do: "take", seen: "" }, ben));
  expect([ack()?.who, late.includes("Take over from Anna")]).toEqual(["Anna", true]);
  await visit(url, { do: "give back", seen: seenIn(late) }, ben);
  expect(ack()?.who).toBe("Anna");
  expect(await textOf(await visit(url, { do: "take", seen: seenIn(late) }, ben))).toContain(
    "You acknowledged",
  );
  expect(ack()?.who).toBe("Ben");
  await visit(url, { do: "give back" }, ben);
  expect(ack()).toBeUndefined();
});

test("it is handed to those who come next, and to nobody else", async () => {
  const { visit, url, ack, fake, alerts } = await opened();
  const anna = "kapacitor-browser=0123456789abcdef; kapacitor-name=Anna";
  await visit(url, { hand: "first", seen: "" }, anna);
  expect(ack()).toBeUndefined();
  const told = fake.sent.length;
  const page = await textOf(await visit(url, { hand: "second", seen: "" }, anna));
  expect(page).toContain("You remain the assignee until someone else acknowledges it.");
  alerts.clock.advance(5_000);
  await quiet();
  expect(fake.sent).toHaveLength(told + 1);
  const kept = await textOf(await visit(url, { do: "take", seen: seenIn(page) }, anna));
  expect(kept).toContain("You acknowledged this");
  expect(ack()?.asked).toBeUndefined();
});

test("it silences this event until two hours after the first press, also when that is undone between", async () => {
  const { visit, url, silences, alerts } = await opened();
  const began = alerts.clock.now().ms;
  const covers = () => alerts.service.silences.covering(event(), alerts.clock.now()) !== undefined;
  await visit(url, { do: "silence" });
  expect(covers()).toBe(true);
  expect(
    alerts.service.silences.covering(event({ id: "other" }), alerts.clock.now()),
  ).toBeUndefined();
  alerts.clock.advance(30 * MINUTE_MS);
  expect(await textOf(await visit(url, { do: "undo" }))).toContain("Silence until");
  expect(covers()).toBe(false);
  alerts.clock.advance(30 * MINUTE_MS);
  await visit(url, { do: "silence" });
  await visit(url, { do: "silence" });
  const ends = silences.list().map(({ plannedEnds }) => plannedEnds.ms - began);
  expect(ends).toEqual([120 * MINUTE_MS, 120 * MINUTE_MS]);
  alerts.clock.advance(61 * MINUTE_MS);
  expect(await textOf(await visit(url, { do: "silence" }))).not.toContain("Silen");
  expect(covers()).toBe(false);
});

test("an alert that got worse says whose it was, and can be taken anew", async () => {
  const { visit, url, raise, ack } = await opened();
  await visit(url, { do: "take", seen: "", name: "Ben" });
  await raise(3, MINUTE_MS);
  const page = await textOf(await visit(url));
  expect(page).toContain("No longer acknowledged.");
  expect(page).toMatch(/Ben <small>\(not verified\)<\/small> acknowledged it .* at level warning/);
  await visit(url, { do: "take", seen: "", name: "Ben" });
  expect(ack()).toMatchObject({ who: "Ben", level: 3 });
});

test("an ended alert can be seen for a day and changed by nothing; an old address is never green again", async () => {
  const { visit, url, raise, ack, alerts } = await opened();
  await raise(0, 7 * MINUTE_MS);
  const over = await textOf(await visit(url, { do: "take", seen: "" }));
  expect(over).toContain("after 7 min");
  expect(over).toContain("No action is needed.");
  expect(ack()).toBeUndefined();

  const next = await raise(3, 60 * MINUTE_MS);
  const earlier = await textOf(await visit(url, { do: "take", seen: "" }));
  expect(earlier).toContain("This link is for an earlier alert");
  expect(earlier).not.toMatch(/Recovered|class="mark ok"/);
  expect(ack()).toBeUndefined();
  expect(await textOf(await visit(next))).toContain("Acknowledge");

  alerts.clock.advance(24 * 60 * MINUTE_MS);
  expect((await visit(url)).status).toBe(404);
  expect((await visit(next)).status).toBe(200);
});

test("wrong addresses reveal nothing, and however many come, a right one opens", async () => {
  const { visit, url, ack } = await opened();
  const changed = url.slice(0, -1) + (url.endsWith("a") ? "b" : "a");
  const first = await visit(changed, { do: "take" });
  expect([first.status, ack()]).toEqual([404, undefined]);
  const page = await textOf(first);
  expect(page).toContain("This link is not valid");
  expect(await textOf(await visit(`${PUBLIC_URL}/ack/`))).toBe(page);
  const statuses = new Set<number>();
  for (let i = 0; i < 50; i++) statuses.add((await visit(changed)).status);
  expect([...statuses]).toEqual([404, 429]);
  expect((await visit(url)).status).toBe(200);
});

test("nobody signs in for it where everything else wants that", async () => {
  const fakes = fakeServices();
  const settings = { ...fakes.settings, authEnabled: true };
  const app = createApp({ ...fakes, settings });
  const statusOf = async (path: string) =>
    (await app.handle(new Request(PUBLIC_URL + path))).status;
  expect(await statusOf("/kapacitor/v1/alerts/acks")).toBe(401);
  expect(await statusOf(`/ack/${"a".repeat(60)}`)).toBe(404);
});

test("an address that one person got is that person's, on whatever phone", async () => {
  const { visit, url, ack, ackLinks, oncall } = await opened();
  await oncall.savePerson({ id: "anna", zone: "UTC" });
  const { time } = ackLinks.open(url.split("/ack/")[1] ?? "") ?? { time: { ms: 0, ns: 0 } };
  const own = ackLinks.urlOf({ topic: "t", id: ID, time, handler: "night:anna", person: "anna" });
  expect(await textOf(await visit(own))).toContain("This link belongs to anna");
  const page = await textOf(await visit(own, { do: "take", seen: "", name: "Eve" }));
  expect(page).toContain("You acknowledged this");
  expect(page).not.toContain("Your name");
  expect(ack()).toMatchObject({ who: "anna", isVerified: true, via: "night:anna" });
  expect(await textOf(await visit(own))).toContain("You acknowledged this");
  expect(await textOf(await visit(url))).toContain("Take over from anna");
});

test("a personal link stops working when its person is deleted", async () => {
  const { visit, url, ack, ackLinks, oncall, alerts } = await opened();
  await oncall.savePerson({ id: "anna", zone: "UTC" });
  const claim = { topic: "t", id: ID, time: alerts.clock.now(), handler: "night:anna" };
  const own = ackLinks.urlOf({ ...claim, person: "anna" });
  expect((await visit(own)).status).toBe(200);
  await oncall.deletePerson("anna");
  expect((await visit(own)).status).toBe(404);
  expect((await visit(own, { do: "take", seen: "" })).status).toBe(404);
  expect((await visit(`${own}/key`, { Digits: "1" })).status).toBe(404);
  expect(ack()).toBeUndefined();
  expect((await visit(url)).status).toBe(200);
});

/** Shift reminders and swap notifications are sent on time and once. */

import { describe, expect, test } from "bun:test";
import type { AlertEvent } from "#alert/event.ts";
import { INFO, OK } from "#alert/level.ts";
import { silentLog } from "#lib/log.ts";
import {
  ONCALL_PAGE,
  PEOPLE_TOPIC,
  shiftNotificationEvent,
} from "#oncall/notifications/shift-notification-event.ts";
import { ShiftNotificationService } from "#oncall/notifications/shift-notification-service.ts";
import { bench, FakeKind, MemoryDatabase, MemoryTopicStore, quiet } from "../alert/support.ts";
import { oncallSite } from "./oncall-site.ts";

const zone = "Europe/Berlin";
/** Monday, 15 March 2027, 10:00 in Berlin. */
const MONDAY = "2027-03-15T09:00";

async function begin(rotas: readonly object[] = [], at = MONDAY) {
  const site = oncallSite(at);
  const sent: string[] = [];
  const sender = {
    isOwner: true,
    isFree: true,
    send(person: string, { id, message, tags }: AlertEvent): boolean {
      if (!sender.isFree) return false;
      const when = new Date(site.clock.now().ms).toISOString().slice(5, 16);
      sent.push(`${when} ${person}: ${message}`);
      expect(tags["person"]).toBe(person);
      expect(id).toContain(person);
      return true;
    },
  };
  const { service, clock } = site;
  const notices = new ShiftNotificationService({ clock, log: silentLog, oncall: service, sender });
  notices.open();
  const people = [{ id: "anna", name: "Anna" }, { id: "ben" }, { id: "chris" }];
  for (const person of people) await service.savePerson({ zone, ...person });
  for (const rota of rotas) expect((await service.saveRota(rota)).kind).toBe("done");
  const pass = async (hours: number): Promise<readonly string[]> => {
    for (let i = 0; i < hours * 12; i++) {
      clock.advance(5 * 60_000);
      await quiet();
    }
    return sent.splice(0);
  };
  return { ...site, notices, pass, sender };
}

const WEEKLY = { id: "a", zone, people: ["anna", "ben"], turn: "weekly, monday 09:00" };
const DAY = 24;

describe("a shift", () => {
  test("is announced a day and an hour before it begins", async () => {
    const { pass } = await begin([WEEKLY]);
    const says = "ben: You are on call for a from Mon 22 March, 09:00, until Mon 29 March, 09:00";
    expect(await pass(14 * DAY)).toEqual([
      `03-21T08:00 ${says} (Europe/Berlin).`,
      `03-22T07:00 ${says} (Europe/Berlin).`,
      expect.stringContaining("03-28T07:00 anna: You are on call for a from Mon 29 March, 09:00"),
      expect.stringContaining("03-29T06:00 anna: You are on call for a from Mon 29 March, 09:00"),
    ]);
  });

  test("of one day is announced only an hour before", async () => {
    const { pass } = await begin([{ ...WEEKLY, turn: "daily 09:00" }]);
    expect((await pass(2 * DAY)).map((one) => one.slice(0, 16))).toEqual([
      "03-16T07:00 ben:",
      "03-17T07:00 anna",
    ]);
  });

  test("begins once, not each morning of a rota with hours", async () => {
    const hours = { ...WEEKLY, hours: "mon-fri 08:00-18:00" };
    const { pass } = await begin([hours]);
    const [first, ...more] = await pass(8 * DAY);
    expect(first).toBe(
      "03-21T08:00 ben: You are on call for a from Mon 22 March, 09:00, until Mon 29 March, 09:00 (Europe/Berlin).",
    );
    expect(more.map((one) => one.slice(0, 16))).toEqual(["03-22T07:00 ben:"]);
  });

  test("that covers someone's time off is announced a day ahead, with the reason", async () => {
    const { pass, service } = await begin([WEEKLY]);
    await service.savePerson({ id: "anna", name: "Anna", zone, away: ["2027-03-17"] });
    const why = "because Anna is unavailable and nobody is covering.";
    const times = "from Wed 17 March, 00:00, until Thu 18 March, 00:00 (Europe/Berlin)";
    expect(await pass(2 * DAY)).toEqual([
      `03-15T23:00 ben: You are on call for a ${times}, ${why}`,
      `03-16T22:00 ben: You are on call for a ${times}, ${why}`,
      expect.stringContaining("03-16T23:00 anna: You are on call for a from Thu 18 March, 00:00"),
    ]);
  });

  test("is not announced once it has begun, and late where nothing could be sent in time", async () => {
    const { pass, sender, notices } = await begin([WEEKLY]);
    sender.isFree = false;
    expect(await pass(6 * DAY + 12)).toEqual([]);
    sender.isFree = true;
    expect((await pass(1)).map((one) => one.slice(0, 16))).toEqual(["03-21T21:05 ben:"]);
    sender.isOwner = false;
    expect(await pass(DAY)).toEqual([]);
    sender.isOwner = true;
    await notices.tick();
    expect(await pass(DAY)).toEqual([]);
  });
});

describe("a swap", () => {
  const from = Date.parse("2027-03-17T08:00Z");
  const until = Date.parse("2027-03-17T12:00Z");
  const times = "from Wed 17 March, 09:00, until Wed 17 March, 13:00 (Europe/Berlin)";

  test("notifies the covering and the replaced person, but not its author", async () => {
    const { pass, service } = await begin([WEEKLY]);
    const given = { rota: "a", who: "ben", from, until };
    await service.swaps.make({ ...given, by: "anna" });
    expect(await pass(0.5)).toEqual([`03-15T09:05 ben: Anna has put you on call for a ${times}.`]);
    await service.swaps.make({ ...given, who: "chris", by: "chris" });
    expect(await pass(0.5)).toEqual([`03-15T09:35 ben: chris covers your shift in a ${times}.`]);
  });

  test("of part of a shift reminds the original person when a long break ends", async () => {
    const { pass, service } = await begin([WEEKLY]);
    expect(await pass(1)).toEqual([]);
    const swap = { rota: "a", who: "ben", by: "ben" };
    const now = Date.parse("2027-03-15T10:00Z");
    await service.swaps.make({ ...swap, until: now + 600_000 });
    expect(await pass(1)).toEqual([expect.stringContaining("anna: ben covers your shift in a ")]);
    await service.swaps.make({ ...swap, from: now + 5 * 3_600_000, until: now + 9 * 3_600_000 });
    expect((await pass(12)).map((one) => one.slice(0, 45))).toEqual([
      "03-15T11:05 anna: ben covers your shift in a ",
      "03-15T14:00 ben: You are on call for a from M",
      "03-15T18:00 anna: You are on call for a from ",
    ]);
  });

  test("that starts within the hour does not notify its author, even with clock skew", async () => {
    const { pass, service, clock } = await begin([WEEKLY]);
    const soon = clock.now().ms + 600_000;
    await service.swaps.make({ rota: "a", who: "ben", by: "ben", from: soon, until });
    expect((await pass(1)).map((one) => one.slice(0, 30))).toEqual([
      "03-15T09:05 anna: ben covers y",
    ]);
  });

  test("that is undone notifies everyone affected", async () => {
    const { pass, service } = await begin([WEEKLY]);
    const made = await service.swaps.make({ rota: "a", who: "ben", by: "admin", from, until });
    if (made.kind !== "done") throw new Error(made.error);
    expect((await pass(0.5)).toSorted()).toEqual([
      `03-15T09:05 anna: ben covers your shift in a ${times}.`,
      `03-15T09:05 ben: admin has put you on call for a ${times}.`,
    ]);
    await service.swaps.end(made.value.id, "ben");
    const undone = `ben no longer covers a ${times}: the swap was undone. The regular schedule applies.`;
    expect((await pass(0.5)).toSorted()).toEqual([`03-15T09:35 anna: ${undone}`]);
    expect(await pass(3 * DAY)).toEqual([]);
  });

  test("that starts now is a request, and the requester is notified when it is accepted", async () => {
    const { pass, service } = await begin([WEEKLY]);
    const made = await service.swaps.make({ rota: "a", who: "ben", by: "anna", until });
    if (made.kind !== "done") throw new Error(made.error);
    const now = "from Mon 15 March, 10:00, until Wed 17 March, 13:00 (Europe/Berlin)";
    const how = "accept it on the on-call page or with: kapacitor oncall take a";
    expect(await pass(1)).toEqual([`03-15T09:05 ben: Anna asks you to take over a ${now}; ${how}`]);
    await service.swaps.accept(made.value.id);
    const later = "from Mon 15 March, 11:00, until Wed 17 March, 13:00 (Europe/Berlin)";
    expect(await pass(1)).toEqual([`03-15T10:05 anna: ben covers your shift in a ${later}.`]);
  });
});

describe("delivery", () => {
  const notice = (until = "2099-01-01T00:00:00Z") =>
    shiftNotificationEvent({
      id: "hour:a:anna:1",
      time: { ms: 1_600_000_000_000, ns: 0 },
      level: INFO,
      message: "You are on call.",
      tags: { person: "anna", until },
    });
  const made = (fake: FakeKind, options: Parameters<typeof bench>[1] = {}) => {
    const one = bench([fake.kind()], options);
    const ways = [{ kind: "fake", options: null, afterMs: 0 }];
    one.service.setDirectory({
      people: () => [{ id: "anna", name: "Anna", ways }],
      has: () => true,
      duty: () => ({ line: [], since: 0, until: Number.POSITIVE_INFINITY }),
      channels: () => [],
      dutyOfPerson: (id: string) => ({ line: [id], since: 0, until: Number.POSITIVE_INFINITY }),
      availableUntil: () => Number.POSITIVE_INFINITY,
      onChange() {},
    });
    one.service.sink.recovered();
    return one;
  };

  test("a shift notification is sent once and is not listed as an alert", async () => {
    const fake = new FakeKind();
    const { service } = made(fake);
    expect(service.people.isOwner).toBe(true);
    expect([service.people.send("anna", notice()), service.people.send("ben", notice())]).toEqual([
      true,
      false,
    ]);
    await quiet();
    service.people.send("anna", notice());
    await quiet();
    expect(fake.sent.map(({ event }) => event.message)).toEqual(["You are on call."]);
    expect(service.topics.events(PEOPLE_TOPIC, OK) ?? []).toEqual([]);
    expect(service.topics.list("*", OK)).toEqual([]);
  });

  test("a failed notification is retried, also after a restart, and opens no alert", async () => {
    const fake = new FakeKind();
    const owed = new MemoryDatabase();
    const store = new MemoryTopicStore();
    fake.answer = async () => ({ kind: "retry", error: "no answer" });
    const first = made(fake, { database: owed, store });
    first.service.people.send("anna", notice());
    await quiet();
    expect(fake.taken).toEqual([]);
    const next = made(fake, { database: owed, store });
    fake.answer = async () => ({ kind: "sent" });
    for (let i = 0; i < 120 && fake.taken.length === 0; i++) {
      next.clock.advance(10_000);
      await quiet();
    }
    expect(fake.taken.map(({ event }) => event.message)).toEqual(["You are on call."]);
    expect(next.service.topics.list("*", OK)).toEqual([]);
  });

  test("the on-call page is linked if there is a public URL", async () => {
    const fake = new FakeKind();
    const { service } = made(fake, { publicUrl: "https://kapacitor.example/" });
    service.people.send("anna", { ...notice(), message: `Accept it on ${ONCALL_PAGE}.` });
    await quiet();
    expect(fake.sent.map(({ event }) => event.message)).toEqual([
      "Accept it on https://kapacitor.example/#oncall.",
    ]);
  });

  test("an expired notification is skipped", async () => {
    const fake = new FakeKind();
    const { service } = made(fake);
    service.people.send("anna", notice("2020-01-01T00:00:00Z"));
    await quiet();
    expect(fake.sent).toEqual([]);
  });
});

describe("a file with prune-swaps", () => {
  const file = (swap: object, until: string) => ({
    ...WEEKLY,
    "prune-swaps": true,
    swaps: [{ ...swap, from: "2027-03-15T08:00:00Z", until: `${until}T08:00:00Z` }],
  });
  const taken = { from: Date.parse("2027-03-17T08:00Z"), until: Date.parse("2027-03-18T08:00Z") };

  test.each([{ nobody: true }, { who: "ben" }])(
    "extends its last swap (%j) without a notification, and a shift that was taken stays",
    async (swap) => {
      const { clock, pass, service } = await begin([WEEKLY]);
      clock.advance(1_000);
      await service.saveRota(file(swap, "2028-03-10"));
      await service.swaps.make({ rota: "a", who: "chris", by: "chris", ...taken });
      expect((await pass(1))[0]).toContain(
        "Mon 15 March 2027, 10:00, until Fri 10 March 2028, 09:00",
      );
      await service.saveRota(file(swap, "2028-03-11"));
      expect(await pass(1)).toEqual([]);
      expect(service.directory.line("a", taken.from)[0]).toBe("chris");
      expect(service.swaps.of("a")[0].until).toBe(Date.parse("2028-03-11T08:00Z"));
    },
  );

  test("announces a change in the near future, but not to someone whose swap stays", async () => {
    const { pass, service } = await begin([file({ who: "ben" }, "2027-03-19")]);
    await service.swaps.make({ rota: "a", who: "chris", by: "chris", ...taken });
    await pass(1);
    await service.saveRota(file({ who: "ben" }, "2027-03-20"));
    const told = (await pass(1)).map((one) => one.slice(12).replace(/ from .*/, ""));
    expect(told.sort()).toEqual([
      "anna: ben covers your shift in a",
      "ben: Somebody has put you on call for a",
      "ben: The swap that put ben on call for a",
    ]);
    expect(service.directory.line("a", taken.from)[0]).toBe("chris");
  });
});

describe("an imported rota that consists of swaps", () => {
  /** Each swap lasts for a day, from 20 March on. Anna's rotation never applies. */
  const file = (...people: string[]) => ({
    ...WEEKLY,
    people: ["anna"],
    until: `2027-03-${20 + people.length} 09:00`,
    "prune-swaps": true,
    swaps: ["", ...people].map((who, i) => ({
      ...(who === "" ? { nobody: true } : { who }),
      from: `2027-03-${i === 0 ? 15 : 19 + i}T08:00:00Z`,
      until: `2027-03-${20 + i}T08:00:00Z`,
    })),
  });
  const told = async ({ pass }) =>
    (await pass(1)).map((one) => one.slice(12).replace(/ from (\w+).*\)/, " $1")).sort();

  test("tells people only of their own shifts, when it is created and extended", async () => {
    const site = await begin([file("anna", "ben", "")]);
    expect(await told(site)).toEqual([
      "anna: Somebody has put you on call for a Sat.",
      "ben: Somebody has put you on call for a Sun.",
    ]);
    await site.service.saveRota(file("anna", "ben", "", "chris"));
    expect(await told(site)).toEqual([
      "chris: Somebody has put you on call for a Tue.",
      expect.stringContaining("chris: The rota a was edited"),
    ]);
  });

  test("tells only the two people whose shift has changed hands", async () => {
    const site = await begin([file("anna", "ben")]);
    await site.pass(1);
    await site.service.saveRota(file("anna", "chris"));
    const changed = `The swap that put ben on call for a Sun was changed or removed. Check your shifts on ${ONCALL_PAGE}.`;
    expect(await told(site)).toEqual([
      `ben: ${changed}`,
      "ben: chris covers your shift in a Sun.",
      "chris: Somebody has put you on call for a Sun.",
      `chris: ${changed}`,
    ]);
  });
});

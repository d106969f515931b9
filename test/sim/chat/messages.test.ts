/** At rest, each message in Slack and Telegram matches its incident. */

import { expect, test } from "bun:test";
import { CRITICAL, type Level, OK, WARNING } from "#alert/level.ts";
import { SeededRandom } from "#lib/random.ts";
import { seeds } from "#test/support/seeds.ts";
import { repeats } from "#test/support/tier.ts";
import { ChatSite, type Seen, TOPIC } from "./chat-site.ts";

const SNOOZE = "Snooze until 08:00";
const [SLACK, TELEGRAM] = ["Cops", "-100"];
const CHANNELS = `service_configs: [{kind: slack, options: {channel: "#ops"}}, {kind: telegram, options: {chat-id: "-100"}}]`;
const ROTA = "rota_configs: [{rota: ops, next: 1m, group: true}]";
const EDITS = /update|edit/;

const routes = (receivers: string, interval = "10s", repeat = "4h"): string => `route:
  receiver: none
  group_by: [alertname]
  group_wait: 2s
  group_interval: ${interval}
  repeat_interval: ${repeat}
  routes: [{matchers: [alertname =~ "disk|mem"], receiver: ops}]
receivers: [{name: none}, {name: ops, ${receivers}}]`;

const labelsOf = ({ buttons }: Seen): string[] => Object.keys(buttons);
const titleOf = ({ text }: Seen): string => text.split("\n", 1)[0];
const hosts = (count: number): string[] => Array.from({ length: count }, (_, i) => `db${i}`);

const acknowledge = (site: ChatSite, id: string, who = "ben") =>
  site.call(({ cluster }) =>
    cluster.acks.take({ topic: TOPIC, id }, { who, isVerified: true, comment: "" }),
  );

/** Returns what is wrong with the messages about a rule. */
function mismatches(site: ChatSite, rule: string, levels: ReadonlyMap<string, Level>): string[] {
  const firing = site.call(async ({ alerts, clock }) =>
    [...levels]
      .filter(([id, level]) => id.startsWith(rule) && level !== OK)
      .map(([id, level]) => {
        const alert = { topic: TOPIC, ...alerts.topics.event(TOPIC, id) };
        const isSilenced = alerts.silences.covering(alert, clock.now()) !== undefined;
        return { id, level, isSilenced, isAcked: alerts.acks.of(TOPIC, id) !== undefined };
      }),
  );
  const messages = site.seen().filter((one) => titleOf(one).includes(rule));
  const wrong = (what: string, found: readonly Seen[]): string[] =>
    found.map((one) => `${what}: ${JSON.stringify(one)}`);
  const isOpenThread = (one: Seen): boolean =>
    /^[CD]/.test(one.chat) && !one.isReply && /^(Critical|Warning)/.test(one.text);
  const live = messages.filter((one) => isOpenThread(one) || labelsOf(one).length > 0);
  if (firing.length === 0) return wrong("nothing fires", live);

  const allAcked = firing.every(({ isAcked }) => isAcked);
  const allSilenced = firing.every(({ isSilenced }) => isSilenced);
  const problems = [
    ...wrong("all are acknowledged", allAcked ? live.filter((one) => one.buttons.Acknowledge) : []),
    ...wrong("all are silenced", allSilenced ? live.filter((one) => one.buttons.Silence) : []),
  ];
  // A silenced alert may never have been sent. The channels know of all others.
  if (firing.some(({ isSilenced }) => isSilenced)) return problems;
  const word = firing.some(({ level }) => level === CRITICAL) ? "Critical" : "Warning";
  const place = firing.length === 1 ? firing[0].id.split("-")[1] : `${firing.length} hosts`;
  const expected = [
    `${word}: ${rule} on ${place}`,
    allAcked ? ["Silence"] : ["Acknowledge", "Silence", SNOOZE],
  ];
  for (const chat of [SLACK, TELEGRAM]) {
    const newest = live.findLast((one) => one.chat === chat);
    const isRight = newest && Bun.deepEquals([titleOf(newest), labelsOf(newest)], expected);
    if (!isRight || (allAcked && !/(cknowledged|noozed) by/.test(newest.text)))
      problems.push(`${chat} should show ${expected}: ${JSON.stringify(newest)}`);
  }
  return problems;
}

const RUNS = seeds(12, 100).map((seed) => [seed, seed % 3 === 0 ? 3 : 1]);

test.each(repeats(RUNS))(
  "after random alerts, clicks and rate limits, each chat message shows its incident's current state (seed %d, %d members)",
  async (seed, members) => {
    using site = new ChatSite(seed, members, routes(`${CHANNELS}, ${ROTA}`, "10s", "5m"));
    const random = new SeededRandom(seed);
    const pick = <T>(items: readonly T[]): T => items[Math.floor(random.float() * items.length)];
    const levels = new Map<string, Level>();
    const raise = (rule: string, level: Level, some: readonly string[]): void => {
      site.raise(rule, level, ...some);
      for (const host of some) levels.set(`${rule}-${host}`, level);
    };
    const change = (level: Level) => () =>
      raise(
        pick(["disk", "mem"]),
        level,
        hosts(3).filter(() => random.float() < 0.6),
      );
    const endSilences = (): void => {
      for (const { id } of site.call(async ({ alerts }) => alerts.silences.list()))
        site.call(({ silences }) => silences.expire(id));
    };
    const click = (): void => {
      const data = pick(site.seen().flatMap(({ buttons }) => Object.values(buttons)));
      if (data !== undefined) site.click(data, pick(["anna", "ben"]));
    };
    const anyAlert = (): string => pick([...levels.keys()]) ?? "";
    const actions = [
      ...[CRITICAL, CRITICAL, WARNING, OK, OK, OK].map(change),
      ...[click, click, click, endSilences],
      () => acknowledge(site, anyAlert()),
      () =>
        site.call(({ cluster }) => cluster.acks.unacknowledge({ topic: TOPIC, id: anyAlert() })),
      () => {
        site.limit = {
          methods: pick([EDITS, /./]),
          untilMs: site.sim.clock.now + pick([5_000, 40_000]),
        };
      },
      async () => {
        await site.pass(1_000);
        await site.restart(pick([...site.sim.members.keys()]));
      },
    ];
    const check = async (): Promise<void> => {
      await site.rest();
      expect(["disk", "mem"].flatMap((rule) => mismatches(site, rule, levels))).toEqual([]);
    };

    for (let round = 0; round < 2; round++) {
      for (let step = 0; step < 20; step++) {
        await pick(actions)();
        await site.pass(pick([250, 1_000, 4_000, 15_000]));
      }
      await check();
    }
    endSilences();
    await check();
    click();
    for (const rule of ["disk", "mem"]) raise(rule, OK, hosts(3));
    await check();
    expect(site.requests.some(({ method }) => EDITS.test(method))).toBe(true);
  },
);

test('a silenced incident\'s chat message is edited to "Resolved", even if the server restarts first', async () => {
  using site = new ChatSite(1, 1, routes(CHANNELS));
  site.raise("disk", CRITICAL, "db0", "db1");
  await site.pass(5_000);
  site.click(site.seen(SLACK)[0].buttons.Silence);
  await site.pass(2_000);
  expect(site.seen().map(labelsOf)).toEqual([
    ["Acknowledge", SNOOZE],
    ["Acknowledge", SNOOZE],
  ]);
  site.limit = { methods: EDITS, untilMs: site.sim.clock.now + 60_000 };
  site.raise("disk", OK, "db0", "db1");
  await site.pass(30_000);
  await site.restart(0);
  await site.rest();
  const resolved = ["Resolved: disk on 2 hosts", []];
  expect(site.seen().map((one) => [titleOf(one), labelsOf(one)])).toEqual([resolved, resolved]);
});

test("if nine hosts recover in two batches, the final chat message says that nine hosts resolved", async () => {
  using site = new ChatSite(1, 1, routes(`${CHANNELS}, ${ROTA}`));
  site.raise("disk", CRITICAL, ...hosts(9));
  for (const part of [hosts(5), hosts(9).slice(5)]) {
    await site.pass(20_000);
    site.raise("disk", OK, ...part);
  }
  await site.rest();
  for (const chat of [SLACK, "DU01ANNA0001", "1", TELEGRAM])
    expect(titleOf(site.seen(chat).at(-1))).toBe("Resolved: disk on 9 hosts");
  expect(titleOf(site.seen(SLACK)[0])).toBe("Resolved: disk on 9 hosts");
});

test("an escalated page names the person who did not respond", async () => {
  using site = new ChatSite(1, 1, routes(ROTA, "5m"));
  site.raise("disk", CRITICAL, ...hosts(8));
  await site.pass(70_000);
  expect(site.seen("1")[0].text).not.toContain("Escalated");
  expect(site.seen("2")[0].text).toContain("Escalated because anna did not respond");
  const { length } = site.requests;
  for (const host of hosts(8)) {
    acknowledge(site, `disk-${host}`);
    await site.pass(500);
  }
  await site.pass(3_000);
  const notices = site.seen().filter(({ text }) => text.startsWith("Acknowledged"));
  expect(notices.map(titleOf)).toEqual(["Acknowledged: disk on 8 hosts"]);
  // The notice, and one edit for each of the four pages.
  expect(site.requests.length - length).toBeLessThanOrEqual(6);
  expect(site.seen().flatMap(labelsOf)).toEqual(["Silence", "Silence", "Silence", "Silence"]);
});

/** Three alerts begin 20 seconds apart, and only the first has escalated. */
async function escalateFirstOfThree(site: ChatSite): Promise<void> {
  for (const host of hosts(3)) {
    site.raise("disk", CRITICAL, host);
    await site.pass(20_000);
  }
  await site.pass(10_000);
  expect(site.seen("2").map(titleOf)).toEqual(["Critical: disk on 3 hosts"]);
}

test.each(repeats([1, 3]))(
  "the button of an escalated page acknowledges every alert of the group, including those not yet escalated (%d members)",
  async (members) => {
    using site = new ChatSite(1, members, routes(ROTA));
    await escalateFirstOfThree(site);
    site.click(site.seen("2")[0].buttons.Acknowledge, "ben");
    await site.pass(200_000);
    expect(site.seen("2").map(titleOf)).toEqual(["Critical: disk on 3 hosts"]);
  },
);

test("an escalated page loses its buttons when all alerts of its group resolve", async () => {
  using site = new ChatSite(1, 1, routes(ROTA));
  await escalateFirstOfThree(site);
  site.raise("disk", OK, ...hosts(3));
  await site.rest();
  expect(site.seen().flatMap(labelsOf)).toEqual([]);
  expect(site.seen("2").at(-1).text).toStartWith("Resolved");
});

test("acknowledging one alert does not postpone the page for a new alert of the same group", async () => {
  using site = new ChatSite(1, 1, routes(ROTA, "5m"));
  site.raise("disk", CRITICAL, "db0");
  await site.pass(280_000);
  site.raise("disk", CRITICAL, "db1");
  await site.pass(5_000);
  acknowledge(site, "disk-db0");
  await site.pass(30_000);
  expect(site.seen("DU01ANNA0001").at(-1).text).toContain("New: disk-db1");
});

test("a message that bundles several alerts keeps its buttons until the last of them resolves", async () => {
  using site = new ChatSite(1, 1, routes("rota_configs: [{rota: ops}]"));
  site.raise("disk", CRITICAL, "db0", "db1");
  await site.pass(5_000);
  const bundles = () => ["DU01ANNA0001", "1"].map((chat) => site.seen(chat)[0]);
  for (const [host, title, buttons] of [
    ["db0", "Critical: disk on db1", ["Acknowledge", "Silence", SNOOZE]],
    ["db1", "Resolved: disk on 2 hosts", []],
  ]) {
    site.raise("disk", OK, host);
    await site.pass(10_000);
    for (const one of bundles()) expect([titleOf(one), labelsOf(one)]).toEqual([title, buttons]);
  }
});

test("when a reminder is posted, older reminders lose their buttons", async () => {
  using site = new ChatSite(1, 1, routes(CHANNELS, "10s", "30s"));
  site.raise("disk", CRITICAL, "db0");
  await site.pass(90_000);
  const both = ["Acknowledge", "Silence", SNOOZE];
  expect(site.seen(SLACK).map(labelsOf)).toEqual([both, [], both]);
  expect(site.seen(TELEGRAM).map(labelsOf)).toEqual([[], [], both]);
  expect(site.slack.messages.slice(1).map(({ text }) => text)).toEqual([
    "Critical: disk on db0",
    "Critical: disk on db0",
  ]);
});

test("if an incident's Slack message was deleted, the next update becomes its main message", async () => {
  using site = new ChatSite(1, 1, routes(CHANNELS));
  site.slack.acceptsOrphans = true;
  site.raise("disk", WARNING, "db0");
  await site.pass(5_000);
  site.slack.messages.length = 0;
  site.raise("disk", CRITICAL, "db0");
  await site.pass(20_000);
  expect(site.seen(SLACK).map(labelsOf)).toEqual([["Acknowledge", "Silence", SNOOZE]]);
  site.raise("disk", OK, "db0");
  await site.rest();
  expect(site.seen(SLACK).map((one) => [one.isReply, titleOf(one)])).toEqual([
    [false, "Resolved: disk on db0"],
    [true, "Resolved: disk on db0"],
  ]);
});

test("a rate-limited chat gets new alerts before edits of older messages", async () => {
  using site = new ChatSite(1, 1, routes(CHANNELS));
  site.raise("disk", CRITICAL, "db0");
  await site.pass(5_000);
  site.limit = { methods: /postMessage|sendMessage/, untilMs: site.sim.clock.now + 30_000 };
  site.raise("mem", CRITICAL, "db0");
  await site.pass(5_000);
  acknowledge(site, "disk-db0");
  await site.rest();
  const methods = site.requests.slice(2).map(({ method }) => method);
  expect(methods.filter((one) => one.startsWith("chat."))).toEqual([
    "chat.postMessage",
    "chat.update",
  ]);
  expect(methods.filter((one) => !one.startsWith("chat."))).toEqual([
    "sendMessage",
    "editMessageText",
  ]);
});

const acknowledgedHosts = (site: ChatSite): string[] =>
  site.call(async ({ alerts }) => hosts(3).filter((host) => alerts.acks.of(TOPIC, `disk-${host}`)));

/** A token's time is in minutes, so it cannot tell apart the alerts of one minute. */
const startNextMinute = (site: ChatSite): Promise<void> =>
  site.pass(site.call(async ({ clock }) => 61_000 - (clock.now().ms % 60_000)));

test.each([
  ["a channel", 5, 1, CHANNELS, SLACK],
  ["a channel", 70, 1, CHANNELS, TELEGRAM],
  ["a channel", 5, 3, CHANNELS, TELEGRAM],
  ["a page", 5, 1, ROTA.replace("1m", "1h"), "1"],
  ["a page", 70, 3, ROTA.replace("1m", "1h"), "1"],
])(
  "a message's button does not acknowledge an alert that fired after the message was sent (%s, %d s later, %d members)",
  async (_, seconds, members, receivers, chat) => {
    using site = new ChatSite(1, members, routes(receivers, "2m"));
    await startNextMinute(site);
    site.raise("disk", CRITICAL, "db0", "db1");
    await site.pass(seconds * 1000);
    site.raise("disk", CRITICAL, "db2");
    await site.pass(3_000);
    expect(site.seen(chat).map(titleOf)).toEqual(["Critical: disk on 2 hosts"]);
    site.click(site.seen(chat)[0].buttons.Acknowledge);
    await site.pass(130_000);
    expect(acknowledgedHosts(site)).toEqual(["db0", "db1"]);
    const offers = site.seen(chat).filter(({ buttons }) => buttons.Acknowledge);
    expect(offers.map(titleOf)).toEqual(["Critical: disk on 3 hosts"]);
    site.click(offers[0].buttons.Acknowledge);
    expect(acknowledgedHosts(site)).toEqual(hosts(3));
  },
);

test("a page's button does not acknowledge an alert that turned critical only after the page", async () => {
  const onlyCritical = routes(ROTA, "2m").replace(
    "receiver: ops",
    "level: critical, receiver: ops",
  );
  using site = new ChatSite(1, 1, onlyCritical);
  site.raise("disk", WARNING, "db2");
  await startNextMinute(site);
  site.raise("disk", CRITICAL, "db0", "db1");
  await site.pass(5_000);
  site.raise("disk", CRITICAL, "db2");
  await site.pass(3_000);
  site.click(site.seen("1")[0].buttons.Acknowledge);
  expect(acknowledgedHosts(site)).toEqual(["db0", "db1"]);
});

test.each([
  ["a channel", CHANNELS, TELEGRAM],
  ["a page", ROTA, "1"],
])("after a restart, a button in %s acknowledges all alerts that it shows", async (_, to, chat) => {
  using site = new ChatSite(1, 1, routes(to));
  site.raise("disk", CRITICAL, ...hosts(3));
  await site.pass(10_000);
  await site.restart(0);
  await site.pass(5_000);
  site.click(site.seen(chat)[0].buttons.Acknowledge);
  expect(acknowledgedHosts(site)).toEqual(hosts(3));
});

test.each([
  ["a channel", CHANNELS, SLACK],
  ["a page", ROTA, "1"],
])(
  "a button in %s still acknowledges an alert that briefly resolved and fired again",
  async (_, to, chat) => {
    using site = new ChatSite(1, 1, routes(to, "2m"));
    await startNextMinute(site);
    site.raise("disk", CRITICAL, ...hosts(3));
    for (const level of [OK, CRITICAL]) {
      await site.pass(8_000);
      site.raise("disk", level, "db2");
    }
    await site.pass(8_000);
    site.click(site.seen(chat)[0].buttons.Acknowledge);
    expect(acknowledgedHosts(site)).toEqual(hosts(3));
  },
);

test("the button of an edited message acknowledges the alerts that the message now shows", async () => {
  using site = new ChatSite(1, 1, routes(CHANNELS, "5m"));
  site.raise("disk", CRITICAL, "db0");
  await site.pass(70_000);
  site.raise("disk", CRITICAL, "db1", "db2");
  await site.pass(2_000);
  site.raise("disk", OK, "db0");
  await site.pass(10_000);
  expect(site.seen(SLACK).map(titleOf)).toEqual(["Critical: disk on 2 hosts"]);
  site.click(site.seen(SLACK)[0].buttons.Acknowledge);
  expect(acknowledgedHosts(site)).toEqual(["db1", "db2"]);
});

/** A response does not cover an alert that nobody has seen, so that alert still pages. */

import { describe, expect, test } from "bun:test";
import { CRITICAL, OK, WARNING } from "#alert/level.ts";
import { repeats } from "#test/support/tier.ts";
import { ChatSite, TOPIC } from "./chat-site.ts";

const [ANNA, BEN] = ["DU01ANNA0001", "DU01BEN00002"];
const ROUTES = `route:
  receiver: none
  group_by: [alertname]
  group_wait: 5s
  group_interval: 30s
  routes: [{matchers: [alertname = disk], receiver: ops}]
receivers: [{name: none}, {name: ops, rota_configs: [{rota: ops, next: 3m, group: true}]}]`;

const hosts = (count: number): string[] => Array.from({ length: count }, (_, i) => `db${i}`);

const acknowledged = (site: ChatSite, among: readonly string[]): string[] =>
  site.call(async ({ alerts }) => among.filter((host) => alerts.acks.of(TOPIC, `disk-${host}`)));

function silence(site: ChatSite, host: string, ms: number): void {
  const matchers = [{ name: "tag:host", value: host, isEqual: true, isRegex: false }];
  site.call(({ clock, silences }) => {
    const starts = clock.now();
    const ends = { ms: starts.ms + ms, ns: 0 };
    return silences.create({ matchers, starts, ends, startsNow: true, author: "a", comment: "" });
  });
}

/** A token's time is in minutes, so it cannot tell apart the alerts of one minute. */
const startNextMinute = (site: ChatSite): Promise<void> =>
  site.pass(site.call(async ({ clock }) => 61_000 - (clock.now().ms % 60_000)));

test.each(repeats([0, 1, 2]))(
  "a button acknowledges the 80 alerts in its message, but not a later one (on member %d)",
  async (member) => {
    using site = new ChatSite(1, 3, ROUTES);
    await startNextMinute(site);
    site.raise("disk", CRITICAL, ...hosts(80));
    await site.pass(10_000);
    const [page] = site.seen(ANNA);
    expect(page.text).toContain("80 hosts");
    site.raiseLate(120_000, "disk", CRITICAL, "late");
    await site.pass(2_000);
    site.click(page.buttons.Acknowledge, "anna", member);
    await site.pass(300_000);
    expect(acknowledged(site, [...hosts(80), "late"])).toEqual(hosts(80));
    expect(site.seen(BEN)).not.toBeEmpty();
  },
  60_000,
);

test("the button of an older message does not acknowledge an alert of a newer message", async () => {
  using site = new ChatSite(1, 1, ROUTES);
  await startNextMinute(site);
  site.raise("disk", CRITICAL, "db0", "db1");
  await site.pass(10_000);
  const [first] = site.seen(ANNA);
  site.raise("disk", CRITICAL, "db2");
  await site.pass(30_000);
  expect(site.seen(ANNA).some(({ text }) => text.includes("db2"))).toBe(true);
  site.click(first.buttons.Acknowledge);
  expect(acknowledged(site, hosts(3))).toEqual(["db0", "db1"]);
});

test("a button from release 1.8.0 acknowledges the alerts that its handler has sent, even after a restart", async () => {
  using site = new ChatSite(1, 1, ROUTES);
  await startNextMinute(site);
  site.raise("disk", CRITICAL, "db0", "db1");
  await site.pass(10_000);
  const [data, key] = site.seen(ANNA)[0].buttons.Acknowledge.split("_");
  expect(key).toHaveLength(7);
  await site.restart(0);
  site.raiseLate(20_000, "disk", CRITICAL, "db2");
  await site.pass(1_000);
  site.click(data);
  expect(acknowledged(site, hosts(3))).toEqual(["db0", "db1"]);
});

test.each([
  ["an acknowledgement", { do: "take" }, false],
  ["after a restart, an acknowledgement", { do: "take" }, true],
  ["a snooze", { do: "snooze 1h" }, false],
  ["a reassignment", { hand: "BEN" }, false],
])(
  "%s through a message's link leaves out a silenced alert, which pages later",
  async (_, form, restarts) => {
    using site = new ChatSite(1, 1, ROUTES);
    silence(site, "db2", 120_000);
    site.raise("disk", CRITICAL, ...hosts(3));
    await site.pass(10_000);
    if (restarts) await site.restart(0);
    const link = site.seen(ANNA)[0].buttons.Acknowledge;
    const page = site.visit(link);
    expect(page).toContain("Acknowledge all 2");
    expect(page).toContain("1 muted alert was never sent");
    expect(page).toContain(
      "1 of 3 alerts is silenced already. Silence mutes only the other 2, of disk,",
    );
    const [, shown] = /name="shown" value="(\d+)"/.exec(page);
    const [, hand] = /name="hand" value="([^"]+)"/.exec(page);
    site.visit(link, { ...form, ...(form.hand && { hand }), shown });
    expect(acknowledged(site, hosts(3))).toEqual(["db0", "db1"]);
    const pages = () => site.seen(ANNA).filter(({ text }) => text.includes("db2"));
    await site.pass(60_000);
    expect(pages()).toBeEmpty();
    await site.pass(120_000);
    expect(pages()).not.toBeEmpty();
  },
);

test.each([
  ["leaves out an alert that was silenced when the form was opened", 10_000, ["db0", "db1"]],
  [
    "includes an alert whose silence ended before the form was opened",
    25_000,
    ["db0", "db1", "db2"],
  ],
])("an acknowledgement form %s", async (_, openedMs, covered) => {
  using site = new ChatSite(1, 1, ROUTES.replace("30s", "2m"));
  silence(site, "db2", 20_000);
  site.raise("disk", CRITICAL, ...hosts(3));
  await site.pass(openedMs);
  const link = site.seen(ANNA)[0].buttons.Acknowledge;
  const page = site.visit(link);
  expect(page).toContain(`Acknowledge all ${covered.length}`);
  await site.pass(30_000);
  site.visit(link, { do: "take", shown: /name="shown" value="(\d+)"/.exec(page)[1] });
  expect(acknowledged(site, hosts(3))).toEqual(covered);
  await site.pass(150_000);
  if (covered.length === 2) expect(site.seen(ANNA).at(-1).text).toContain("db2");
});

test.each([false, true])(
  "a message's link still acknowledges an alert that was silenced after the message (restart: %p)",
  async (restarts) => {
    using site = new ChatSite(1, 1, ROUTES);
    site.raise("disk", CRITICAL, ...hosts(3));
    await site.pass(10_000);
    const link = site.seen(ANNA)[0].buttons.Acknowledge;
    silence(site, "db2", 120_000);
    if (restarts) await site.restart(0);
    const [, shown] = /name="shown" value="(\d+)"/.exec(site.visit(link));
    expect(site.visit(link, { do: "take", shown })).not.toContain("never sent");
    expect(acknowledged(site, hosts(3))).toEqual(hosts(3));
  },
);

const CHAT = "Cops";

/** The receiver pages a rota and posts to a channel. `outage-HOST` inhibits the host's other alerts. */
const MUTING_ROUTES = `route:
  receiver: none
  group_by: [alertname]
  group_wait: 5s
  group_interval: 30s
  routes:
    - {matchers: [host = nightly], receiver: ops, mute_time_intervals: [always]}
    - {matchers: [alertname = disk], receiver: ops}
time_intervals: [{name: always, time_intervals: [{weekdays: ["sunday:saturday"]}]}]
inhibit_rules:
  - {source_matchers: [alertname = outage], target_matchers: [alertname = disk], equal: [host]}
  - source_matchers: [alertname = repair]
    target_matchers: [alertname = disk, severity = critical]
    equal: [host]
receivers:
  - name: none
  - name: ops
    rota_configs: [{rota: ops, next: 3m, group: true}]
    service_configs: [{kind: slack, options: {channel: "#ops"}}]`;

const MUTINGS = {
  silence: (site: ChatSite) => silence(site, "db2", 120_000),
  inhibition: (site: ChatSite) => site.raise("outage", CRITICAL, "db2"),
  "inhibition of critical alerts": (site: ChatSite) => site.raise("repair", CRITICAL, "db2"),
};

function endInhibitions(site: ChatSite): void {
  for (const rule of ["outage", "repair"]) site.raise(rule, OK, "db2");
}

/** Returns the form that "Acknowledge all" submits. */
function formOf(page: string): Record<string, string> {
  const hidden = page.matchAll(/type="hidden" name="(\w+)" value="([^"]*)"/g);
  return { ...Object.fromEntries(hidden.map(([, name, value]) => [name, value])), do: "take all" };
}

const LEVELS = { nothing: OK, warning: WARNING, critical: CRITICAL };

test.each(
  Object.keys(MUTINGS).flatMap((muting) =>
    [
      ["nothing", "critical", "skips"],
      ["warning", "critical", "skips"],
      ["warning", "warning", "covers"],
      ["critical", "critical", "covers"],
      ["critical", "warning", "covers"],
    ].flatMap(([sent, current, verb]) =>
      repeats(["one server", "a restarted server", "three members"]).map((setup) => [
        muting,
        verb,
        current,
        sent,
        setup,
      ]),
    ),
  ),
)(
  "during the %s, a link %s a %s alert of which %s was sent (%s)",
  async (muting, verb, current, sent, setup) => {
    using site = new ChatSite(1, setup === "three members" ? 3 : 1, MUTING_ROUTES);
    site.raise("disk", CRITICAL, "db0", "db1");
    site.raise("disk", LEVELS[sent], "db2");
    await site.pass(10_000);
    const link = site.seen(ANNA)[0].buttons.Acknowledge;
    MUTINGS[muting](site);
    site.raise("disk", LEVELS[current], "db2");
    await site.pass(40_000);
    if (setup === "a restarted server") await site.restart(0);
    expect(site.seen(CHAT)).not.toBeEmpty();
    const response = site.visit(link, formOf(site.visit(link)));
    expect(acknowledged(site, hosts(3))).toEqual(hosts(verb === "skips" ? 2 : 3));
    // After a restart, a link does not list an inhibited alert that its receiver has never got.
    const isListed = !(muting !== "silence" && sent === "nothing" && setup.includes("restarted"));
    expect(response.includes("disk-db2")).toBe(isListed);
    expect(response.includes("1 muted alert was never sent")).toBe(isListed && verb === "skips");
    await site.pass(40_000);
    const pages = () => site.seen(ANNA).filter(({ text }) => text.includes("db2")).length;
    const before = pages();
    endInhibitions(site);
    await site.pass(90_000);
    expect(pages() > before).toBe(verb === "skips");
  },
  60_000,
);

describe.each(repeats([1, 3]))(
  "an alert that only a channel got before its inhibition (%d)",
  (n) => {
    async function inhibitedAfterChannel(routes) {
      const site = new ChatSite(
        1,
        n,
        routes
          .replace("[alertname]", "[site]")
          .replace("alertname = disk], receiver", "host =~ db.], receiver"),
      );
      site.raise("disk", CRITICAL, ...hosts(3));
      await site.pass(10_000);
      site.raise("outage", CRITICAL, "db2");
      site.raise("outage", CRITICAL, "db3");
      site.raise("disk", CRITICAL, "db3");
      await site.pass(40_000);
      return site;
    }

    test("is skipped if a rota would page for it", async () => {
      using site = await inhibitedAfterChannel(MUTING_ROUTES.replace("next: 3m", "after: 5m"));
      expect(site.mutedUnsent()).toEqual(["disk-db2", "disk-db3"]);
    });

    test("is covered if it has no pager", async () => {
      using site = await inhibitedAfterChannel(MUTING_ROUTES.replace(/ +rota_configs.*\n/, ""));
      expect(site.mutedUnsent()).toEqual(["disk-db3"]);
      if (n > 1) return;
      // The trace is only in memory, and an alert counts as unsent if nobody knows.
      await site.restart(0);
      expect(site.mutedUnsent()).toEqual(["disk-db2", "disk-db3"]);
    });
  },
);

test("a button skips a warning of its message that has become critical during a silence", async () => {
  using site = new ChatSite(1, 1, ROUTES);
  site.raise("disk", WARNING, ...hosts(3));
  await site.pass(10_000);
  const button = site.seen(ANNA)[0].buttons.Acknowledge;
  silence(site, "db2", 120_000);
  site.raise("disk", CRITICAL, "db2");
  await site.pass(10_000);
  expect(site.click(button)).toMatchObject({ count: 2, skipped: 1 });
  expect(acknowledged(site, hosts(3))).toEqual(hosts(2));
});

test("skip-unsent skips an alert that a time interval mutes, but not one that waits for its group", async () => {
  using site = new ChatSite(1, 1, MUTING_ROUTES);
  site.raise("disk", CRITICAL, "db0", "nightly");
  await site.pass(10_000);
  site.raise("disk", CRITICAL, "db1");
  await site.pass(1_000);
  expect(site.mutedUnsent()).toEqual(["disk-nightly"]);
});

test.each([
  ["skips an alert whose inhibition has ended since it was opened", true],
  ["covers an alert that waits for its group, beside an inhibited one", false],
])("an acknowledgement form %s", async (_, ends) => {
  using site = new ChatSite(1, 1, MUTING_ROUTES.replace("30s", "2m"));
  site.raise("outage", CRITICAL, "db2");
  site.raise("disk", CRITICAL, "db0", "db2", ...(ends ? ["db1"] : []));
  await site.pass(10_000);
  site.raise("disk", CRITICAL, "db1");
  await site.pass(1_000);
  const link = site.seen(ANNA)[0].buttons.Acknowledge;
  const page = site.visit(link);
  expect(page).toContain("Acknowledge all 2");
  if (ends) endInhibitions(site);
  await site.pass(5_000);
  site.visit(link, formOf(page));
  expect(acknowledged(site, hosts(3))).toEqual(hosts(2));
});

test.each([
  ["skips a new outage that began in a silence", 320_000, 2],
  ["covers an alert that has returned in a silence within five minutes", 20_000, 3],
])("a link %s", async (_, pauseMs, covered) => {
  using site = new ChatSite(1, 1, MUTING_ROUTES.replace("next: 3m", "next: 2h"));
  site.raise("disk", CRITICAL, ...hosts(3));
  await site.pass(10_000);
  const link = site.seen(ANNA)[0].buttons.Acknowledge;
  silence(site, "db2", 600_000);
  site.raise("disk", OK, "db2");
  await site.pass(pauseMs);
  site.raise("disk", CRITICAL, "db2");
  await site.pass(10_000);
  site.visit(link, formOf(site.visit(link)));
  expect(acknowledged(site, hosts(3))).toEqual(hosts(covered));
});

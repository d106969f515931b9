/** Generated manual pages and snoozes: who is paged, and exactly when. Times are in seconds. */

import { expect, test } from "bun:test";
import { seeds } from "#test/support/seeds.ts";
import { repeats } from "#test/support/tier.ts";
import { PEOPLE } from "./messages.ts";
import { Site } from "./site.ts";
import { NEXT, TUTORIAL } from "./story.ts";

const TOPIC = "kapacitor-pages";
const ROTAS = { ops: ["anna", "ben", "chris"], backup: ["dana", "emil"] };
/** Long enough for every escalation to end. */
const ESCALATION = 1_300;
/** The delay that a killed member and its standby may cause. */
const TOLERANCE = 20;

/** Each target has the turns of an unanswered page, and the wait between them. */
const TARGETS = [
  { body: { person: "ben" }, turns: Array(4).fill("ben"), wait: 300 },
  { body: { rota: "backup" }, turns: ROTAS.backup, wait: 900 },
  { body: { rota: "ops" }, turns: [...ROTAS.ops, "pagerduty"], wait: NEXT },
  { body: { receiver: "pager" }, turns: [...ROTAS.ops, "pagerduty"], wait: NEXT },
  { body: { receiver: "leads" }, turns: ["emil", "dana"], wait: NEXT },
];

/** Nothing may reach `direct`. */
function saveRoutes(site, group, suffix = "") {
  const service = (path) =>
    `pagerduty_configs: [{url: "http://127.0.0.1/${path}", routing_key: k}]`;
  const text = `route: {receiver: direct, group_wait: 5s, group_interval: 30s,
  routes: [{matchers: [team = ops], receiver: pager${suffix}}, {matchers: [team = leads], receiver: leads${suffix}}]}
receivers:
- {name: direct, ${service("direct")}}
- {name: last, ${service("pagerduty")}}
- {name: pager${suffix}, ${service("direct")}, rota_configs: [{rota: ops, next: ${NEXT}s, otherwise: last, group: ${group}}]}
- {name: leads${suffix}, rota_configs: [{steps: [{people: emil, wait: ${NEXT}s}, {people: dana}]}]}`;
  const source = { file: "alertmanager.yml", text, templates: [] };
  expect(site.call(({ cluster }) => cluster.routes.save(source, true))).toBeUndefined();
}

function caseOf(seed) {
  let draws = 0;
  const pick = (all) => all[Bun.hash.xxHash32(`${seed} ${draws++}`) % all.length];
  return {
    ...TARGETS[seed % TARGETS.length],
    members: pick([1, 1, 3]),
    group: pick([true, false]),
    actions: [
      {
        at: pick([10, 100, 220, 410]),
        kind: pick(["restart", "kill", "edit", "rename", "leave", "other"]),
      },
      {
        at: pick([50, 260, 460, 1_000]),
        kind: pick(["none", "ack", "end", "snooze", "morning", "silence"]),
      },
    ].sort((a, b) => a.at - b.at),
  };
}

/** Returns for how long the action stops the paging, if it does. */
async function act(site, kind, event, group) {
  const { link } = site.messages.find(({ pages }) => pages.includes("alpha"));
  const press = (button) => site.request(link, new URLSearchParams({ do: button }));
  const alerts = [{ topic: TOPIC, event }];
  if (kind === "restart" || kind === "kill") await site.stop(TOPIC, kind === "kill");
  if (kind === "edit") saveRoutes(site, !group);
  if (kind === "rename") {
    saveRoutes(site, group, "-renamed");
    await site.stop(TOPIC, false);
  }
  // The sender's time off begins.
  if (kind === "leave") {
    const olga = { id: "olga", zone: "UTC", away: ["2023-11-14/2023-11-16"] };
    expect(site.call(({ cluster }) => cluster.oncall.savePerson(olga)).kind).toBe("done");
  }
  if (kind === "other")
    await site.request("oncall/pages", { rota: "ops", message: "bravo is 97", user: "olga" });
  if (kind === "end") await site.request("alerts/ends", { alerts, user: "olga" });
  if (kind === "ack") await press("take");
  if (kind === "snooze") await press("snooze 1h");
  if (kind === "morning") await press("snooze morning");
  if (kind === "silence") {
    const [startsAt, endsAt] = [0, 400_000].map((ms) => new Date(site.wallMs + ms));
    const matchers = [{ name: "alertname", value: ".+", isRegex: true }];
    await site.request("/api/v2/silences", {
      matchers,
      startsAt,
      endsAt,
      createdBy: "olga",
      comment: "repair",
    });
  }
  // 08:00 in Tokyo.
  const morning = (Date.parse("2023-11-14T23:00Z") - site.wallMs) / 1000;
  return { end: Infinity, ack: Infinity, snooze: 3_600, morning, silence: 400 }[kind];
}

test.each(repeats(seeds(40, 400), 15))(
  "a manual page escalates through each step at its scheduled time (seed %i)",
  async (seed) => {
    const { actions, body, group, members, turns, wait } = caseOf(seed);
    using site = new Site({ ...TUTORIAL, members, owners: members });
    for (const id of PEOPLE) {
      const ways = [{ kind: "ntfy", options: { topic: `${id}-0` } }];
      site.call(({ cluster }) => cluster.oncall.savePerson({ id, zone: "Asia/Tokyo", ways }));
    }
    for (const [id, people] of Object.entries(ROTAS))
      site.call(({ cluster }) =>
        cluster.oncall.saveRota({ id, zone: "UTC", people, turn: "weekly" }),
      );
    site.call(({ cluster }) => cluster.oncall.savePerson({ id: "olga", zone: "UTC" }));
    saveRoutes(site, group);
    await site.begin();
    const { event } = JSON.parse(
      await site.request("oncall/pages", { ...body, message: "alpha is 97", user: "olga" }),
    );

    const roundFrom = (start) => turns.map((to, i) => ({ to, at: start + i * wait }));
    let expected = roundFrom(0);
    for (const { at, kind } of actions) {
      await site.until(at);
      const pause = await act(site, kind, event, group);
      if (pause === undefined) continue;
      expected = [
        ...expected.filter((page) => page.at < at),
        ...(pause < Infinity ? roundFrom(at + pause) : []),
      ];
    }
    await site.until(expected.at(-1).at + ESCALATION);
    await site.request(
      "alerts/ends",
      { alerts: [{ topic: TOPIC, event }], user: "olga" },
      { allowed: 404 },
    );
    await site.until(site.now + 60);

    // After a silence, both pages are due together and share a message. Whoever had got the first
    // one before the silence is told that it is still firing.
    const isShared = ({ pages, text }) =>
      pages.includes("bravo") && /\b1 still firing\b/.test(text);
    const sent = site.messages.filter((one) => one.pages.includes("alpha") || isShared(one));
    const rounded = (at) =>
      expected.find((page) => page.at - 1 <= at && at < page.at + TOLERANCE)?.at ?? at;
    const story = JSON.stringify({ body, members, actions });
    expect(sent.map(({ at, to }) => `${to} ${rounded(at)}`).join(), story).toBe(
      expected.map(({ at, to }) => `${to} ${at}`).join(),
    );
    const incident = site.messages.filter(({ key }) => key && sent.some((one) => one.key === key));
    expect(incident.at(-1)?.action ?? "resolve", story).toBe("resolve");
  },
);

test.each([
  ["goes to the new address at once, and repeats there", 1, [], "0@0 1@100 1@300 1@600 1@900"],
  ["does the same in a cluster", 3, [], "0@0 1@100 1@300 1@600 1@900"],
  ["is not sent again if it is acknowledged", 1, ["ack"], "0@0"],
  ["returns at the new address after a snooze", 1, ["snooze"], "0@0 1@3650 1@3950"],
])("after a correction, a manual page to a person %s", async (_, members, kinds, expected) => {
  using site = new Site({ ...TUTORIAL, members, owners: members });
  const saveAddress = (n) => {
    const ways = [{ kind: "ntfy", options: { topic: `ben-${n}` } }];
    site.call(({ cluster }) => cluster.oncall.savePerson({ id: "ben", zone: "UTC", ways }));
  };
  saveAddress(0);
  await site.begin();
  await site.request("oncall/pages", { person: "ben", message: "alpha is 97", user: "olga" });
  await site.until(50);
  for (const kind of kinds) await act(site, kind);
  await site.until(100);
  saveAddress(1);
  await site.until(4_000);
  const sent = site.messages.filter(({ pages }) => pages.includes("alpha"));
  expect(sent.map(({ address, at }) => `${address}@${Math.floor(at / 10) * 10}`).join(" ")).toBe(
    expected,
  );
});

test.each([0, 0.5, 2, 5])(
  "a manual page that is sent %d s after all members have restarted arrives once",
  async (delay) => {
    using site = new Site({ ...TUTORIAL, members: 3, owners: 3 });
    const ways = [{ kind: "ntfy", options: { topic: "ben-0" } }];
    site.call(({ cluster }) => cluster.oncall.savePerson({ id: "ben", zone: "UTC", ways }));
    await site.begin();
    const { members } = site.sim;
    for (const member of members) member.crash(false);
    for (const member of members) {
      member.start();
      await site.until(site.now + 0.3);
    }
    site.sim.runUntil(() => site.sim.ready().length === members.length);
    await site.until(site.now + delay);
    await site.request("oncall/pages", { person: "ben", message: "alpha is 97", user: "olga" });
    await site.until(site.now + 60);
    expect(
      site.messages.filter(({ pages }) => pages.includes("alpha")).map(({ to }) => to),
    ).toEqual(["ben"]);
  },
);

/** Silences that end with their alerts, under flapping, restarts and partitions. Times are in seconds. */

import { expect, test } from "bun:test";
import { readSilenceMatches } from "#silences/calls/read-silence-matches.ts";
import { silenceStatus } from "#silences/silence.ts";
import { seeds } from "#test/support/seeds.ts";
import { repeats } from "#test/support/tier.ts";
import { serverOf } from "../histories/sim-cluster.ts";
import { Site } from "./site.ts";
import { TUTORIAL } from "./story.ts";

const QUIET = 300;
/** Two checks, and the time in which a returning member syncs. */
const TOLERANCE = 45;
const AT_FRA = [{ name: "tag:site", value: "fra" }];

async function openSite(members, owners = members) {
  const site = new Site({ ...TUTORIAL, source: "posted", members, owners });
  const text = `route: {receiver: ops, group_by: [host], group_wait: 5s}
receivers: [{name: ops, pagerduty_configs: [{url: "http://127.0.0.1/pagerduty", routing_key: k}]}]`;
  site.call(({ cluster }) => cluster.routes.save({ file: "a.yml", text, templates: [] }, true));
  await site.begin();
  return site;
}

async function post(site, host, isFiring, { to = site.sim.ready(), at = "fra" } = {}) {
  const endsAt = new Date(site.wallMs + (isFiring ? 86_400_000 : 0));
  const alert = { labels: { alertname: "HostDown", severity: "critical", site: at, host }, endsAt };
  for (const member of to)
    await site.request("/api/v2/alerts", JSON.stringify([alert]), { member });
}

async function silence(site, more = {}) {
  const body = {
    matchers: AT_FRA,
    duration: "1h",
    author: "anna",
    "end-with-alerts": true,
    ...more,
  };
  return JSON.parse(await site.request("alerts/silences", body)).id;
}

function statuses(site, id) {
  return site.sim.ready().flatMap((member) => {
    const { clock, silences } = serverOf(member);
    return silences.get(id) ? silenceStatus(silences.get(id), clock.now()) : [];
  });
}

const pagesAbout = (site, host) =>
  site.requests.filter(({ body }) => body.includes(host) && body.includes('"trigger"')).length;

test.each(repeats(seeds(30, 300), 6))(
  "a self-ending silence ends five minutes after its last alert resolves, or at its end time if that is sooner (seed %i)",
  async (seed) => {
    let draws = 0;
    const pick = (all) => all[Bun.hash.xxHash32(`${seed} ${draws++}`) % all.length];
    const size = pick([1, 3, 3, 3]);
    using site = await openSite(size, pick([size, Math.min(2, size)]));
    const { members, network } = site.sim;
    const fixedEnd = pick([900, 3_600, 3_600]);
    const story = [];
    /** The firing hosts, each with the members that were told. */
    const firing = new Map();
    let [cut, heal, lastFiring, endedAt] = [undefined, undefined, 0, undefined];
    const reachable = () => site.sim.ready().filter((one) => one !== cut);
    const fire = async (host, to) => {
      await post(site, host, true, { to });
      firing.set(host, to);
    };
    const resolve = async (host) => {
      if (firing.has(host)) await post(site, host, false);
      firing.delete(host);
    };
    await fire("web1", reachable());
    const id = await silence(site, { duration: `${fixedEnd}s` });
    const createdAt = site.now;
    const wait = async (seconds) => {
      for (const end = site.now + seconds; site.now < end; await site.until(site.now + 1)) {
        const [all, age] = [statuses(site, id), site.now - createdAt];
        if (age > fixedEnd + 1) expect(all, story.join()).not.toContain("active");
        if (endedAt === undefined && all.includes("expired")) {
          endedAt = site.now;
          if (age < fixedEnd - 1)
            expect(endedAt - lastFiring, story.join()).toBeGreaterThanOrEqual(QUIET);
        }
        if (firing.values().some((to) => to.some((one) => reachable().includes(one))))
          lastFiring = site.now;
      }
    };
    const repair = async () => {
      heal?.();
      [cut, heal] = [undefined, undefined];
      for (const member of members) if (serverOf(member) === undefined) member.start();
      await wait(20);
    };
    const actions = {
      fire: () => fire(pick(["web1", "web2"]), reachable()),
      async resolve() {
        for (const host of [...firing.keys()]) await resolve(host);
      },
      // Shorter than the time between two checks.
      async flap() {
        await fire("web3", reachable());
        await wait(2);
        await resolve("web3");
      },
      async restart() {
        await repair();
        for (const member of pick([members, [pick(members)]])) member.crash(false);
        await repair();
      },
      async kill() {
        await repair();
        if (size > 1) pick(members).crash(pick([true, false]));
        await wait(20);
      },
      async partition() {
        await repair();
        if (size === 1) return;
        cut = pick(members);
        heal = network.isolate(cut, members);
        await wait(20);
        await fire("web4", pick([[cut], reachable()]));
      },
      repair,
    };
    for (let i = 0; i < 8 && endedAt === undefined; i++) {
      const kind = pick([...Object.keys(actions), "resolve", "resolve", "flap"]);
      story.push(`${Math.round(site.now)} ${kind}`);
      await actions[kind]();
      await wait(pick([5, 60, 200, 280, 330]));
    }
    await repair();
    await actions.resolve();
    await wait(QUIET + TOLERANCE);
    expect(statuses(site, id), story.join()).toEqual(members.map(() => "expired"));
  },
);

test("a self-ending silence for a site mutes that site's new alerts until all of them have resolved", async () => {
  using site = await openSite(3);
  await post(site, "web1", true);
  await site.until(20);
  const [id, ordinary] = [
    await silence(site),
    await silence(site, {
      matchers: [{ name: "tag:host", value: "web1" }],
      "end-with-alerts": false,
    }),
  ];
  await post(site, "web2", true);
  await post(site, "ams1", true, { at: "ams" });
  await site.until(400);
  expect([pagesAbout(site, "web2"), pagesAbout(site, "ams1")]).toEqual([0, 1]);
  for (const host of ["web1", "web2"]) await post(site, host, false);
  await site.until(400 + QUIET + TOLERANCE);
  expect((await site.get(`/api/v2/silence/${id}`)).status.state).toBe("expired");
  expect(statuses(site, ordinary)).toEqual(["active", "active", "active"]);
  await post(site, "web2", true);
  await site.until(site.now + 20);
  expect(pagesAbout(site, "web2")).toBe(1);
});

test("a self-ending silence stays active as long as no alert has ever matched it", async () => {
  using site = await openSite(1);
  const id = await silence(site);
  await site.until(3 * QUIET);
  expect(await site.get(`alerts/silences/${id}`)).toMatchObject({
    status: "active",
    "end-with-alerts": true,
    "has-matched": false,
  });
  await post(site, "web1", true);
  await post(site, "web1", false);
  await site.until(site.now + 60);
  await site.stop("prometheus", true);
  await site.until(site.now + QUIET - 10);
  expect(statuses(site, id)).toEqual(["active"]);
  await site.until(site.now + TOLERANCE);
  expect(statuses(site, id)).toEqual(["expired"]);
});

test("a member that has lost the majority does not end a self-ending silence early", async () => {
  using site = await openSite(3);
  await post(site, "web1", true);
  const id = await silence(site);
  await post(site, "web1", false);
  for (const member of site.sim.members.slice(1)) member.crash(false);
  await site.until(3 * QUIET);
  expect(statuses(site, id)).toEqual(["active"]);
});

test("a self-ending silence lasts until its end time if one member cannot report which alerts it matches", async () => {
  using site = await openSite(3);
  await post(site, "web1", true);
  const id = await silence(site, { duration: "20m" });
  const [older, ...others] = site.sim.members.map(serverOf);
  older.cluster.silencing.selfEnding.close();
  for (const { membership } of others) {
    const call = membership.rpc.call.bind(membership.rpc);
    membership.rpc.call = (to, type, ...rest) =>
      type === readSilenceMatches.name && to === older.membership.view().localId
        ? Promise.reject(new Error("unknown call"))
        : call(to, type, ...rest);
  }
  await post(site, "web1", false);
  await site.until(1_150);
  expect(statuses(site, id)).toEqual(["active", "active", "active"]);
  await site.until(1_210);
  expect(statuses(site, id)).toEqual(["expired", "expired", "expired"]);
});

test("self-ending silences that were created as one batch end together", async () => {
  using site = await openSite(1);
  const ids = [];
  for (const host of ["web1", "web2"]) {
    await post(site, host, true);
    ids.push(await silence(site, { matchers: [{ name: "tag:host", value: host }], batch: "b" }));
  }
  await post(site, "web1", false);
  await site.until(2 * QUIET);
  expect(ids.flatMap((id) => statuses(site, id))).toEqual(["active", "active"]);
  await post(site, "web2", false);
  await site.until(3 * QUIET + TOLERANCE);
  expect(ids.flatMap((id) => statuses(site, id))).toEqual(["expired", "expired"]);
});

test("editing a silence through Alertmanager's API keeps end-with-alerts if the matchers stay the same", async () => {
  using site = await openSite(1);
  const id = await silence(site);
  const shown = await site.get(`/api/v2/silence/${id}`);
  const edit = async (change) => {
    const { silenceID } = JSON.parse(
      await site.request("/api/v2/silences", { ...shown, ...change }),
    );
    return (await site.get(`alerts/silences/${silenceID}`))["end-with-alerts"];
  };
  expect(await edit({ comment: "switch" })).toBe(true);
  expect(
    await edit({ matchers: [{ name: "site", value: "ams", isRegex: false }] }),
  ).toBeUndefined();
});

test.each([
  ["still ends with its alerts", {}, 1],
  ["can be given a fixed end", { "end-with-alerts": false }, 0],
])("a silence that is extended after the recovery %s", async (_, more, pages) => {
  using site = await openSite(3);
  const id = await silence(site);
  await post(site, "web1", true);
  await site.until(60);
  await post(site, "web1", false);
  const ends = new Date(site.wallMs + 7_200_000).toISOString();
  const extend = (allowed) =>
    site.request(`alerts/silences/${id}?user=ben`, { ends, ...more }, { method: "PATCH", allowed });
  const extended = JSON.parse(await extend());
  expect([extended.id, extended.author, Date.parse(extended.ends)]).toEqual([
    id,
    "anna",
    Date.parse(ends),
  ]);
  await site.until(60 + QUIET + TOLERANCE);
  // A page that was opened earlier does not bring it back.
  expect((await extend(400)).includes("already ended")).toBe(pages > 0);
  await post(site, "web1", true);
  await site.until(600);
  expect(pagesAbout(site, "web1")).toBe(pages);
});

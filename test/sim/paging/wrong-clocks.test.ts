/** One member of three sleeps, boots or has its clock set, and reaches its peers late or never. */

import { describe, expect, test } from "bun:test";
import { SeededRandom } from "#lib/random.ts";
import { seeds } from "#test/support/seeds.ts";
import { repeats } from "#test/support/tier.ts";
import { serverOf } from "../histories/sim-cluster.ts";
import { busyNight, NEXT, receiversOf, write } from "../storage/busy-night.ts";
import { Site } from "./site.ts";
import { TUTORIAL } from "./story.ts";

const HOUR_MS = 3_600_000;
const ROUTES = `route: {receiver: hook, group_by: [host], group_wait: 0s, group_interval: 5s, repeat_interval: 2400h}
receivers: [{name: hook, webhook_configs: [{url: "http://127.0.0.1/hook"}]}]`;

async function trio() {
  const site = new Site({ ...TUTORIAL, members: 3, owners: 3 });
  const source = { file: "alertmanager.yml", text: ROUTES, templates: [] };
  site.call(({ cluster }) => cluster.routes.save(source, true));
  await site.begin();
  return site;
}

const pass = (site, seconds) => site.until(site.now + seconds);
const paged = (site) => site.messages.flatMap(({ pages }) => pages).sort();

function post(site, host, member) {
  const alert = { name: "disk", summary: `${host} is 97% full`, labels: { host } };
  return site.request("alerts/webhook", alert, { member });
}

/** Returns the silence's correct end, in Unix ms. */
async function silence(site, host, seconds, member) {
  const matchers = [{ name: "tag:host", value: host }];
  const endMs = site.wallMs + seconds * 1000;
  const body = { matchers, duration: `${seconds}s`, author: "anna" };
  await site.request("alerts/silences", body, { member });
  return endMs;
}

/** The ends of a member's silences, by host, less the correct ends, in whole multiples of 5 s. */
function errorsOf(member, ends) {
  const errors = serverOf(member)
    .silences.list()
    .map(({ ends: { ms }, matchers: [{ value }] }) => [value, ms - ends[value]]);
  return Object.fromEntries(errors.map(([host, ms]) => [host, 5 * Math.trunc(ms / 5_000) + 0]));
}

/** On waking, the member reads its clock before it notices that its connections have closed. */
function suspend(member) {
  member.pause();
  member.run(() => serverOf(member).clock.now());
}

/** Each fault happens while the member is cut off from its peers. */
const FAULTS = {
  async sleeps(site, member) {
    suspend(member);
    await pass(site, 240);
    member.wake();
  },
  async "sleeps and wakes with a fast clock"(site, member, errorMs) {
    site.setClock(member, Math.abs(errorMs));
    await FAULTS.sleeps(site, member);
  },
  async steps(site, member, errorMs) {
    site.setClock(member, errorMs);
  },
  async boots(site, member, errorMs) {
    member.crash(true);
    site.setClock(member, errorMs);
    await site.start(member);
  },
};

describe.each(Object.keys(FAULTS))("a member that %s", (fault) => {
  test.each(repeats(seeds(12, 200), 2))(
    "has the right time and the right silences once its peers respond (seed %i)",
    async (seed) => {
      const random = new SeededRandom(seed);
      const pick = (items) => items[random.below(items.length)];
      using site = await trio();
      const { members, network } = site.sim;
      const member = site.ownerOf("prometheus", pick([0, 0, 1]));
      const peer = members.find((one) => one !== member);
      const ends = { alpha: await silence(site, "alpha", 7_200, pick(members)) };
      const reconnect = network.isolate(member, members);
      await pass(site, pick([0, 10]));
      ends.bravo = await silence(site, "bravo", 7_200, peer);
      await FAULTS[fault](site, member, pick([3, 0.2, -0.2, -3]) * HOUR_MS);
      await pass(site, pick([0, 2, 8, 40]));
      ends.delta = await silence(site, "delta", 7_200, member);
      reconnect();
      await pass(site, 60);

      expect(Math.abs(serverOf(member).clock.now().ms - site.wallMs)).toBeLessThan(2_000);
      for (const one of members)
        expect(errorsOf(one, ends)).toEqual({ alpha: 0, bravo: 0, delta: 0 });
      for (const host of ["alpha", "bravo", "delta", "echo"]) await post(site, host, member);
      await pass(site, 20);
      expect(paged(site)).toEqual(["echo"]);
    },
  );
});

test.each(["are silent", "have stopped"])(
  "a member that wakes while its peers %s ends the silences whose time is over, and no others",
  async (peers) => {
    using site = await trio();
    const [member, ...others] = site.sim.members;
    await silence(site, "alpha", 300, member);
    await silence(site, "bravo", 7_200, member);
    suspend(member);
    for (const other of others) other.crash(peers === "are silent");
    await pass(site, 3_600);
    member.wake();
    await silence(site, "delta", 300, member);
    for (const host of ["alpha", "bravo", "delta", "echo"]) await post(site, host, member);
    await pass(site, 40);
    expect(paged(site)).toEqual(["alpha", "echo"]);
    expect(site.messages.flatMap(({ recoveries }) => recoveries)).toEqual([]);
  },
);

describe.each(["steps", "boots"])("a member that %s with a fast clock", (fault) => {
  test.each(repeats([3, 0, 2]))(
    "neither ends a silence nor escalates early if its peers respond after %i s",
    async (seconds) => {
      using site = await busyNight(3);
      const { clock, members, network } = site.sim;
      const member = site.ownerOf("prometheus", 0);
      clock.after(seconds * 1000, network.isolate(member, members));
      await FAULTS[fault](site, member, 3 * HOUR_MS);
      await write(site, { delta: 40 });
      await write(site, { delta: 97 });
      await site.until(NEXT - 5);
      expect(receiversOf(site, "alpha", "pages")).toEqual(["anna", "chris", "hook"]);
      await site.until(NEXT + 30);
      expect(receiversOf(site, "alpha", "pages")).toEqual(["anna", "ben", "chris", "hook"]);
      expect(receiversOf(site, "delta", "pages")).toEqual([]);
    },
  );
});

test("a member that boots with a fast clock mutes an alert that arrives before its peers respond", async () => {
  using site = await trio();
  const { clock, members, network } = site.sim;
  const member = site.ownerOf("prometheus", 0);
  await silence(site, "alpha", 7_200, member);
  clock.after(3_500, network.isolate(member, members));
  await FAULTS.boots(site, member, 3 * HOUR_MS);
  for (const host of ["alpha", "echo"]) await post(site, host, member);
  await pass(site, 60);
  expect(paged(site)).toEqual(["echo"]);
});

test.each([0, 45])(
  "a silence keeps its duration if all clocks are set back, %i s after each other",
  async (seconds) => {
    using site = await trio();
    await silence(site, "alpha", 300, site.entrance);
    for (const member of site.sim.members) {
      site.setClock(member, -HOUR_MS);
      await pass(site, seconds);
    }
    await post(site, "alpha", site.entrance);
    await site.until(290);
    expect(paged(site)).toEqual([]);
    await site.until(330);
    expect(paged(site)).toEqual(["alpha"]);
  },
);

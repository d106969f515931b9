/** Both sides of a partition edit the same rule, silence and person, with skewed clocks. */

import { expect, test } from "bun:test";
import { SeededRandom } from "#lib/random.ts";
import { seeds } from "#test/support/seeds.ts";
import { repeats } from "#test/support/tier.ts";
import { serverOf } from "../histories/sim-cluster.ts";
import { Site } from "../paging/site.ts";
import { TUTORIAL } from "../paging/story.ts";

const HOUR_MS = 3_600_000;
const DELETED = "deleted";
const scriptOf = (limit) =>
  `dbrp "d"."r"\nstream|from()|alert().crit(lambda: "v" > ${limit}).topic('disk')`;

/** Returns how each kind is set to a number or deleted through a member, and how it is read. */
async function subjectsOf(site) {
  const send = (member, method, url, body = {}) => site.request(url, body, { member, method });
  const get = async (member, url) =>
    JSON.parse(await site.request(url, undefined, { member, allowed: 404 }));
  const baseMs = site.wallMs + 100 * HOUR_MS;
  const endOf = (value) => new Date(baseMs + value * HOUR_MS).toISOString();
  const matchers = [{ name: "tag:host", value: "db" }];
  const silence = { matchers, ends: endOf(0), author: "anna" };
  const { id } = JSON.parse(await site.request("alerts/silences", silence));
  const inProcess = (member, work) => site.sim.call(work, member);
  const subjects = {
    rule: {
      set: (member, value) =>
        inProcess(member, ({ tasks: { tasks } }) => {
          const script = scriptOf(value);
          const task = { templateId: "", vars: {}, dbrps: [], status: "enabled", cluster: true };
          return tasks.get("disk")
            ? tasks.update("disk", { ...task, id: "", script })
            : tasks.create({ ...task, id: "disk", script });
        }),
      remove: (member) => inProcess(member, ({ tasks }) => tasks.tasks.delete("disk")),
      read(member) {
        const task = serverOf(member).tasks.tasks.get("disk");
        return task ? Number(/> (\d+)/.exec(task.script)[1]) : DELETED;
      },
    },
    silence: {
      set: (member, value) =>
        send(member, "PATCH", `alerts/silences/${id}`, { ends: endOf(value) }),
      remove: (member) => send(member, "DELETE", `alerts/silences/${id}`),
      async read(member) {
        const { ends } = await get(member, `alerts/silences/${id}`);
        const hours = Math.round((Date.parse(ends) - baseMs) / HOUR_MS);
        return hours < 0 ? DELETED : hours;
      },
    },
    person: {
      set: (member, value) =>
        inProcess(member, ({ cluster }) => {
          const ways = [{ kind: "ntfy", options: { topic: `anna-${value}` } }];
          return cluster.oncall.savePerson({ id: "anna", zone: "UTC", ways, away: [] });
        }),
      remove: (member) => inProcess(member, ({ cluster }) => cluster.oncall.deletePerson("anna")),
      async read(member) {
        const value = /anna-(\d+)/.exec(JSON.stringify(await get(member, "people/anna")))?.[1];
        return value ? Number(value) : DELETED;
      },
    },
  };
  subjects.rule.set(site.entrance, 0);
  subjects.person.set(site.entrance, 0);
  return subjects;
}

async function trio() {
  const site = new Site({ ...TUTORIAL, members: 3, owners: 3 });
  await site.begin();
  const subjects = await subjectsOf(site);
  const pass = (seconds) => site.until(site.now + seconds);
  const readAll = async (subject) => {
    const values = [];
    for (const member of site.sim.members) values.push(await subject.read(member));
    return values;
  };
  await pass(5);
  return { site, subjects, pass, readAll };
}

test.each(repeats(seeds(8, 200), 3))(
  "of two edits that are further apart than the skew, the later wins, and members always agree (seed %i)",
  async (seed) => {
    const random = new SeededRandom(seed);
    const pick = (items) => items[random.below(items.length)];
    const { site, subjects, pass, readAll } = await trio();
    using _ = site;
    const { members, network } = site.sim;
    const lone = pick(members);
    const other = pick(members.filter((one) => one !== lone));
    const reconnect = network.isolate(lone, members);
    const skewS = pick([0, 2, 20]);
    site.setClock(lone, pick([1, -1]) * skewS * 1000);
    await pass(pick([0, 20]));

    const [earlier, later] = pick([
      [lone, other],
      [other, lone],
    ]);
    let value = 0;
    const edit = async (member, subject, count) => {
      for (let i = 0; i < count; i++) await subject.set(member, ++value);
      if (random.below(4) > 0) return value;
      await subject.remove(member);
      return DELETED;
    };
    const results = [];
    for (const [name, subject] of Object.entries(subjects)) {
      const first = await edit(earlier, subject, 2 + random.below(3));
      const gapS = pick([0, skewS + 2, skewS + 2]);
      await pass(gapS);
      const last = await edit(later, subject, 1);
      results.push({ name, subject, allowed: gapS > skewS ? [last] : [first, last] });
    }
    reconnect();
    await pass(120);
    for (const { name, subject, allowed } of results) {
      const [one, ...others] = await readAll(subject);
      expect(allowed, name).toContain(one);
      expect(others, name).toEqual([one, one]);
    }
  },
);

test("an edit beats the version that its author saw, although that came from a fast clock", async () => {
  const { site, subjects, pass, readAll } = await trio();
  using _ = site;
  const [fast, other] = site.sim.members;
  const reconnect = site.sim.network.isolate(fast, site.sim.members);
  await pass(20);
  fast.crash(true);
  site.setClock(fast, 3 * HOUR_MS);
  await site.start(fast);
  await pass(300);
  for (const subject of Object.values(subjects)) await subject.set(fast, 1);
  reconnect();
  await pass(120);
  for (const subject of Object.values(subjects)) await subject.set(other, 20);
  await pass(120);
  for (const subject of Object.values(subjects))
    expect(await readAll(subject)).toEqual([20, 20, 20]);
});

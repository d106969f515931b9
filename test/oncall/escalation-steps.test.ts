/** Escalations with steps and loops. Each expectation lists every page with its minute. */

import { expect, test } from "bun:test";
import { CRITICAL, OK } from "#alert/level.ts";
import { begin, newDisk } from "./people-on-call.ts";

type Site = ReturnType<typeof begin>;

async function pages({ heard, pass }: Site, minutes: number, from = 0): Promise<string[]> {
  const all: string[] = [];
  for (let minute = from; minute < from + minutes; minute++) {
    await pass(1);
    const names = heard().map((page) => page.replace(/-0 3$| 3$/, ""));
    all.push(...names.sort().map((name) => `${minute} ${name}`));
  }
  return all;
}

/** Raises the alert half a minute into minute 0, so that no page falls between two minutes. */
async function firing(options: object, line = ["ben", "chris"], disk = newDisk()): Promise<Site> {
  const site = begin(options, line, disk);
  await site.raise(CRITICAL);
  await site.pass(0.5);
  const { pass } = site;
  let isFirst = true;
  const passAfterFirst = async (minutes: number) => {
    if (!isFirst) await pass(minutes);
    isFirst = false;
  };
  return { ...site, pass: passAfterFirst };
}

const TWO_STEPS = [
  { people: "ben", wait: "2m" },
  { people: "chris", wait: "3m" },
];

test("loops page everybody again, and the fallback follows the last one", async () => {
  const site = await firing({ steps: TWO_STEPS, loops: 2, otherwise: "ops" });
  expect(await pages(site, 22)).toEqual([
    "0 ben",
    "2 chris",
    "5 ben",
    "7 chris",
    "10 ben",
    "12 chris",
    "15 ops",
  ]);
  await site.raise(OK);
  await site.pass(1);
  expect(site.heard().sort()).toEqual(["ben-0 0", "chris-0 0", "ops 0"]);
});

test("a step pages its targets at once, each with their later contact methods", async () => {
  const steps = [{ rota: "storage", people: ["anna", "ben"], wait: "4m" }];
  const site = await firing({ steps, loops: 1 });
  expect(await pages(site, 12)).toEqual([
    "0 anna",
    "0 ben",
    "3 anna-1",
    "4 anna",
    "4 ben",
    "7 anna-1",
  ]);
});

test("next walks through the rota only until the wait ends", async () => {
  const steps = [{ rota: "storage", next: "1m", wait: "2m" }];
  const site = await firing({ steps, otherwise: "ops" }, ["ben", "chris", "anna"]);
  expect(await pages(site, 6)).toEqual(["0 ben", "1 chris", "2 ops"]);
});

test("the short form can loop, and a step without wait ends with its rota", async () => {
  const site = await firing({ rota: "storage", next: "2m", loops: 1, otherwise: "ops" });
  expect(await pages(site, 10)).toEqual(["0 ben", "2 chris", "4 ben", "6 chris", "8 ops"]);
});

test("a step in which nobody is on call takes no time", async () => {
  const site = await firing({ steps: [{ rota: "empty", wait: "5m" }, ...TWO_STEPS] });
  expect(await pages(site, 4)).toEqual(["0 ben", "2 chris"]);
});

test("a person whose contact method fails in the second loop is passed over", async () => {
  const site = await firing({ steps: TWO_STEPS, loops: 1, otherwise: "ops" });
  expect(await pages(site, 3)).toEqual(["0 ben", "2 chris"]);
  site.failing.add("ben-0");
  expect(await pages(site, 7, 3)).toEqual(["5 chris", "8 ops"]);
});

test("after a silence, the loops continue one step at a time", async () => {
  const site = await firing({ steps: TWO_STEPS, loops: 2, otherwise: "ops" });
  expect(await pages(site, 3)).toEqual(["0 ben", "2 chris"]);
  const starts = site.clock.now();
  const ends = { ms: starts.ms + 17.5 * 60_000, ns: 0 };
  const matchers = [{ name: "id", value: "i", isRegex: false, isEqual: true }];
  site.service.silences.put({
    silence: { id: "s", matchers, author: "anna", comment: "", starts, ends, plannedEnds: ends },
    version: { counter: 1, member: "m" },
  });
  expect(await pages(site, 30, 3)).toEqual(["20 ben", "22 chris", "25 ben", "27 chris", "30 ops"]);
});

test("a handoff in the first step begins the loops again", async () => {
  const site = await firing({
    steps: [{ rota: "storage", wait: "2m" }],
    loops: 1,
    otherwise: "ops",
  });
  expect(await pages(site, 3)).toEqual(["0 ben", "2 ben"]);
  await site.pass(0.5);
  Object.assign(site.directory, { line: ["chris", "ben"], since: site.clock.now().ms });
  site.change();
  await site.pass(0.5);
  expect(site.heard()).toEqual(["chris-0 3"]);
  expect(await pages(site, 6, 4)).toEqual(["5 chris", "7 ops"]);
});

test("after a handoff, a later step that was already paged gets its whole wait again", async () => {
  const steps = [
    { rota: "storage", wait: "2m" },
    { people: "chris", wait: "3m" },
  ];
  const site = await firing({ steps, otherwise: "ops" }, ["ben"]);
  expect(await pages(site, 3)).toEqual(["0 ben", "2 chris"]);
  await site.pass(0.5);
  Object.assign(site.directory, { line: ["anna"], since: site.clock.now().ms });
  site.change();
  await site.pass(0.5);
  expect(site.heard()).toEqual(["anna-0 3"]);
  expect(await pages(site, 6, 4)).toEqual(["5 chris", "6 anna-1", "8 ops"]);
});

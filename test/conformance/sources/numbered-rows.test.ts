/** Numbered rows are written during random faults. Each is read, and only a crash may repeat one. */

import { afterAll, beforeAll, describe, expect, spyOn, test } from "bun:test";
import { CRITICAL, OK } from "#alert/level.ts";
import { seeds } from "#test/support/seeds.ts";
import { MOCKED_DATABASES, respond } from "./databases.ts";
import { Site } from "./site.ts";

let fetching: ReturnType<typeof spyOn>;
beforeAll(() => {
  fetching = spyOn(globalThis, "fetch").mockImplementation(respond);
});
afterAll(() => fetching.mockRestore());

const DATABASES = MOCKED_DATABASES.filter(({ readsPeriods }) => readsPeriods);
const FAULTS = [undefined, undefined, "outage", "hang", "partial"];

describe.each([
  ["one server", { members: 1 }, "shutdown"],
  ["one server that crashes", { members: 1 }, "crash"],
  ["three members that all run the rule", { members: 3 }, "crash"],
  ["three members, of which one runs the rule", { members: 3, redundancy: 1 }, "crash"],
])("on %s", (_, options, how) => {
  test.each(seeds(8, 100))("no row is lost with seed %d", async (seed) => {
    const database = DATABASES[(seed + options.members) % DATABASES.length];
    const site = new Site(database, { ...options, seed });
    const upTo = (max: number): number => Math.floor(site.sim.random.float() * max);
    await site.run(3_000);
    for (let step = 0; step < 6; step++) {
      const fault = FAULTS[upTo(FAULTS.length)];
      database.setFault(fault);
      await site.run(upTo(6_000));
      const action = upTo(3);
      if (action === 0) site.edit();
      if (action === 1) {
        await site.until(() => site.runners().length > 0);
        const member = site.runners()[upTo(site.runners().length)];
        await site.stop(member, upTo(3) === 0 ? "shutdown" : how);
        await site.run(upTo(12_000));
        await site.start(member);
      }
      if (step % 2 === 1) {
        database.setFault(undefined);
        await site.settle();
      }
    }
    database.setFault(undefined);
    const rows = await site.settle();
    expect(rows.length).toBeGreaterThan(20);
    expect(rows.filter((row) => !site.notified(row).includes(CRITICAL))).toEqual([]);
    expect(site.notified("always")).not.toContain(OK);
    if (how === "shutdown") expect(rows.filter((row) => site.firings(row) !== 1)).toEqual([]);
  });
});

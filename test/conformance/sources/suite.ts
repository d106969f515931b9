/** What a rule does when its source or its server fails, whatever its language. */

import { expect, test } from "bun:test";
import { CRITICAL, OK } from "#alert/level.ts";
import { type Database, rowsBetween } from "./databases.ts";
import { Site } from "./site.ts";

export function sourceSuite(open: () => Database): void {
  /** Runs `disturb`, which takes at least ten seconds unless it is an edit, in a working site. */
  async function disturbed(disturb: (site: Site) => Promise<void> | void, options = {}) {
    const site = new Site(open(), options);
    await site.settle();
    const sinceMs = site.nowMs;
    await disturb(site);
    const during = rowsBetween(sinceMs + 3_000, sinceMs + 5_000).map((n) => `r${n}`);
    open().setFault(undefined);
    const rows = await site.settle();
    expect(site.notified("always")).toContain(CRITICAL);
    expect(site.notified("always")).not.toContain(OK);
    expect([site.failedSource(), site.healthIssues()]).toEqual([undefined, []]);
    const lost = rows.filter((row) => !site.notified(row).includes(CRITICAL));
    const repeated = rows.filter((row) => site.firings(row) > 1);
    return { lost, repeated, isCaughtUp: during.every((row) => site.reads.has(row)) };
  }

  function expectSchedule({ isCaughtUp, lost, repeated }): void {
    expect(isCaughtUp).toBe(open().readsPeriods);
    if (open().readsPeriods) expect({ lost, repeated }).toEqual({ lost: [], repeated: [] });
  }

  test.each(["outage", "hang"])(
    "%s: one critical health alert names the source and the rule",
    async (fault) => {
      const outcome = await disturbed(async (site) => {
        open().setFault(fault);
        await site.run(14_000);
        await site.until(() => site.healthIssues().length > 0);
        const message = expect.stringMatching(/ db cannot be queried, so its rules \(rule\) /);
        const recovery = { by: "query", owner: expect.stringMatching(/db$/) };
        expect(site.healthIssues()).toEqual([
          { kind: "input", name: open().id, level: CRITICAL, message, recovery },
        ]);
        expect(site.failedSource()).toBe(open().id);
      });
      expectSchedule(outcome);
    },
  );

  test("a partial result counts as a failure, and resolves nothing", async () => {
    const outcome = await disturbed(async (site) => {
      open().setFault("partial");
      await site.run(10_000);
      expect(site.failedSource()).toBe(open().id);
      if (open().query.startsWith("queryProm"))
        expect(site.healthIssues()).toMatchObject([
          { message: expect.stringContaining("partial results") },
        ]);
    });
    expectSchedule(outcome);
  });

  test("after a restart, only a rule that reads periods catches up", async () => {
    const outcome = await disturbed(async (site) => {
      const [member] = site.runners();
      await site.stop(member, "shutdown");
      await site.run(10_000);
      await site.start(member);
    });
    expectSchedule(outcome);
  });

  test("an edit during an outage keeps the periods that are owed", async () => {
    const outcome = await disturbed(async (site) => {
      site.edit();
      open().setFault("outage");
      await site.run(10_000);
      site.edit();
    });
    expectSchedule(outcome);
  });

  test("after a failover during an outage, the only other runner continues", async () => {
    const outcome = await disturbed(
      async (site) => {
        await site.until(() => site.runners().length === 1);
        open().setFault("outage");
        await site.run(10_000);
        await site.stop(site.runners()[0], "crash");
        await site.until(() => site.runners().length === 1);
      },
      { members: 3, redundancy: 1 },
    );
    expectSchedule({ ...outcome, repeated: [] });
  });
}

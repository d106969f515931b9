/** The status of a cluster task, as a member that does not run it shows it. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { browserMissing, openBrowser, openPage } from "#scripts/lab/browser.ts";
import { getJson, TestCluster } from "#scripts/lab/cluster-lab.ts";
import { type Member, mustRun } from "#scripts/lab/lab.ts";
import { found, until } from "#test/support/until.ts";

const SCRIPT = `dbrp "d"."r"
stream|from().measurement('system').groupBy('host')
  |alert().crit(lambda: "load1" > 8.0).for(5m).stateChangesOnly().topic('load')`;

describe("the status of a rule", () => {
  let cluster: TestCluster;
  let runner: Member;
  let other: Member;
  const cli = (...args) => mustRun("-url", other.url, ...args);

  beforeAll(async () => {
    cluster = await TestCluster.open({ alert: 'trouble-after = "1s"\ntask-redundancy = 2' });
    const body = { id: "load", script: SCRIPT, status: "enabled", cluster: true };
    const first = cluster.at(0).process;
    await fetch(`${first.url}/kapacitor/v1/tasks`, { method: "POST", body: JSON.stringify(body) });
    const runners = await found("two members run the task", async () => {
      const { members } = await getJson(first, "tasks/load");
      return members?.length === 2 ? members.map(({ id }) => id) : undefined;
    });
    runner = cluster.members.find(({ id }) => runners.includes(id)).process;
    other = cluster.members.find(({ id }) => !runners.includes(id)).process;
    const startS = Math.floor(Date.now() / 1000);
    for (const ago of [400, 60, 0]) {
      const lines = Object.entries({
        fine: "load1=1",
        busy: "load1=30",
        rising: `load1=${ago === 400 ? 1 : 9.5}`,
        blank: "uptime=1i",
        wrong: 'load1="high"',
      }).map(([host, fields]) => `system,host=${host} ${fields} ${startS - ago}000000000\n`);
      for (const { process } of cluster.members)
        await fetch(`${process.url}/write?db=d&rp=r`, { method: "POST", body: lines.join("") });
      await Bun.sleep(5);
    }
  });
  afterAll(() => cluster?.close());

  test("is in the API and the metrics, with each series counted once", async () => {
    const { rules } = await getJson(other, "rule-status?task=load");
    const series = { ok: 1, pending: 1, firing: 1, "no-data": 1, failing: 1 };
    expect(rules).toMatchObject([{ task: "load", series }]);
    expect(await getJson(other, "alerts/pending")).toMatchObject({
      total: 1,
      pending: [{ topic: "load", id: "system:host=rising", values: { load1: "9.5" } }],
    });
    expect((await getJson(other, "alerts/pending?filter=host%3Dfine")).pending).toEqual([]);
    const metrics = await (await fetch(`${runner.url}/metrics`)).text();
    expect(metrics).toContain('kapacitor_rule_series{task="load",state="pending"} 1\n');
  });

  test("is in show, alert list -all and alert trace", () => {
    const shown = cli("show", "load");
    expect(shown).toContain("Series: 1 OK, 1 pending, 1 firing, 1 without data, 1 failing\n");
    expect(shown).toMatch(/without data +system:host=blank .* no data for "load1"/);
    expect(cli("alert", "list", "-all")).toMatch(/PENDING .* system:host=rising .*load1=9\.5/);
    expect(cli("alert", "list")).not.toContain("rising");
    expect(cli("alert", "trace", "host=rising")).toContain("becomes CRITICAL at");
    expect(cli("alert", "trace", "load", "system:host=rising")).toMatch(
      /OK→CRITICAL +pending +becomes CRITICAL at/,
    );
  });

  test("raises one health alert for each cause, although two members report it", async () => {
    const ids = await found("both causes are listed", async () => {
      const { events } = await getJson(other, "alerts/events?pattern=kapacitor&min-level=INFO");
      const ofRules = events.map(({ id }) => id).filter((id) => id.startsWith("rule:"));
      return ofRules.length >= 2 ? ofRules : undefined;
    });
    expect(ids.map((id) => id.split(":")[2]).sort()).toEqual(["failing", "no-data"]);
  });

  test.skipIf(browserMissing() !== undefined)(
    "is on the Alerts, Tasks and task pages",
    async () => {
      await using browser = await openBrowser();
      const { page, faults } = await openPage(browser, other.url);
      await page.goto(`${other.url}/#tasks`);
      await page.getByText("1 without data").waitFor();
      await page.goto(`${other.url}/`);
      const pending = page.getByRole("region", { name: "Pending alerts" });
      await pending.getByText("host=rising").waitFor();
      await pending.getByRole("link", { name: "load" }).click();
      const rows = page.getByRole("region", { name: "Series that are not OK" }).getByRole("row");
      await until("each state has an example", async () => (await rows.count()) === 5);
      await page.getByRole("heading", { name: "1 normal, 1 pending" }).waitFor();
      expect(await rows.nth(2).innerText()).toContain('no data for "load1"');
      expect(faults).toEqual([]);
    },
  );
});

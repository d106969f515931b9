/** Members of the last release and current ones form one cluster. The steps follow the manual. */

import { expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { LoadFeed, outcomeOf } from "#scripts/benches/load-feed.ts";
import { TestCluster } from "#scripts/lab/cluster-lab.ts";
import { BINARY, type Member } from "#scripts/lab/lab.ts";
import { COPY_SUFFIX } from "#storage/upgrade/upgrade.ts";
import { until } from "#test/support/until.ts";
import { LAST_RELEASE, launcherOf } from "./releases.ts";
import { rollBack, upgrade } from "./rolling.ts";

const ALERTS_PER_STEP = 30;

test("no alert is lost in a rolling upgrade, a rollback from the copy and a second upgrade", async () => {
  const released = await launcherOf(LAST_RELEASE);
  const cluster = await TestCluster.open({ launch: () => released });
  const members = cluster.members.map(({ process }) => process);
  const feed = new LoadFeed(cluster, { alerts: 20_000, perSecond: 20, name: "a" });
  const moreAlerts = () => feed.reached(feed.written.size + ALERTS_PER_STEP);
  const firingOn = async ({ url }: Member) => {
    const response = await fetch(`${url}/kapacitor/v1/alerts/events?min-level=CRITICAL`);
    const { events } = await response.json();
    return events.filter(({ topic }) => topic !== "kapacitor").length;
  };
  try {
    await moreAlerts();
    for (const member of members) await upgrade(member).then(moreAlerts);
    await until("doctor finds no problem", async () => {
      const output = await Bun.$`${BINARY} doctor -url ${members[0].url} 2>&1`.nothrow().text();
      return output.includes("no problems") || output;
    });
    // The first member has the oldest copy.
    await rollBack(members[0], released).then(moreAlerts);
    const known = await firingOn(members[1]);
    await until("the member has caught up", async () => (await firingOn(members[0])) >= known);
    await upgrade(members[0]).then(moreAlerts);
    expect(existsSync(join(members[0].directory, `kapacitor.db${COPY_SUFFIX}`))).toBe(true);
    feed.stop();
    const { lost, repeats, alerts } = await outcomeOf(cluster, feed, { quietMs: 1_000 });
    expect({ lost, repeats }).toEqual({ lost: 0, repeats: [] });
    expect(cluster.webhook.received).toHaveLength(alerts);
    for (const member of members)
      await until(`all alerts fire on ${member.name}`, async () => {
        const count = await firingOn(member);
        return count === alerts || `${count} of ${alerts}`;
      });
  } finally {
    feed.stop();
    await cluster.close();
  }
});

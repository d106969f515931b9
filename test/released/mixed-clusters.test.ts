/** Members of the last release and current ones form one cluster. The steps follow the manual. */

import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { LoadFeed, outcomeOf } from "#scripts/benches/load-feed.ts";
import { TestCluster } from "#scripts/lab/cluster-lab.ts";
import { BINARY, type Member } from "#scripts/lab/lab.ts";
import { until } from "#test/support/until.ts";
import { LAST_RELEASE, launcherOf } from "./releases.ts";

const ALERTS_PER_STEP = 30;

/** Returns the first code span with this prefix in a section of the manual. */
function printed(page: string, heading: string, prefix: string): string {
  const sections = readFileSync(`docs/${page}.md`, "utf8").split("\n## ");
  const section = sections.find((text) => text.startsWith(`${heading}\n`));
  const span = section?.split("`").find((text) => text.startsWith(prefix));
  if (span === undefined) throw new Error(`"${heading}" in ${page}.md does not mention ${prefix}`);
  return span;
}

test("a rolling upgrade from the last release and a rollback send each alert once", async () => {
  const released = await launcherOf(LAST_RELEASE);
  const cluster = await TestCluster.open({ launch: () => released });
  const members = cluster.members.map(({ process }) => process);
  const feed = new LoadFeed(cluster, { alerts: 20_000, perSecond: 20, name: "a" });
  const moreAlerts = () => feed.reached(feed.written.size + ALERTS_PER_STEP);
  const doctorReports = (pattern: RegExp) =>
    until(`doctor reports ${pattern}`, async () => {
      const output = await Bun.$`${BINARY} doctor -url ${members[0].url} 2>&1`.nothrow().text();
      return pattern.test(output) || output;
    });
  const ready = printed("cluster", "Rolling upgrades", "/-/");
  const restart = async (member: Member, launch: readonly string[]) => {
    expect(await member.kill("SIGTERM")).toBe(0);
    member.launch = launch;
    await member.start();
    await until(`${member.name} is ready`, async () => (await fetch(member.url + ready)).ok);
    await moreAlerts();
  };
  try {
    await moreAlerts();
    for (const member of members) await restart(member, []);
    await doctorReports(/no problems\n/);
    await restart(members[2], released);
    feed.stop();
    const { lost, repeats, alerts } = await outcomeOf(cluster, feed, { quietMs: 1_000 });
    expect({ lost, repeats }).toEqual({ lost: 0, repeats: [] });
    expect(cluster.webhook.received).toHaveLength(alerts);
  } finally {
    feed.stop();
    await cluster.close();
  }
});

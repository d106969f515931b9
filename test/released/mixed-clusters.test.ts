/** Released and current members form one cluster. Upgrades and rollbacks follow the manual. */

import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { LoadFeed, outcomeOf } from "#scripts/benches/load-feed.ts";
import { TestCluster } from "#scripts/lab/cluster-lab.ts";
import { BINARY, cli, type Member } from "#scripts/lab/lab.ts";
import { until } from "#test/support/until.ts";
import { launcherOf, RELEASED } from "./releases.ts";

const WITHOUT_GENERATED_KEY = RELEASED.slice(0, RELEASED.indexOf("1.1.0"));
/** These take over from a stopping member at once, and so can repeat its request in flight. */
const WITHOUT_HANDOFF_GRACE = WITHOUT_GENERATED_KEY;
const ALERTS_PER_STEP = 30;

/** Returns the first code span with this prefix in a section of the manual. */
function printed(page: string, heading: string, prefix: string): string {
  const sections = readFileSync(`docs/${page}.md`, "utf8").split("\n## ");
  const section = sections.find((text) => text.startsWith(`${heading}\n`));
  const span = section?.split("`").find((text) => text.startsWith(prefix));
  if (span === undefined) throw new Error(`"${heading}" in ${page}.md does not mention ${prefix}`);
  return span;
}

test.each(RELEASED)(
  "a rolling upgrade from %s and a rollback send each alert once",
  async (release) => {
    const released = await launcherOf(release);
    const cluster = await TestCluster.open({ launch: () => released });
    const members = cluster.members.map(({ process }) => process);
    const feed = new LoadFeed(cluster, { alerts: 20_000, perSecond: 20, name: "a" });
    const moreAlerts = () => feed.reached(feed.written.size + ALERTS_PER_STEP);
    const run = async (command: string) => {
      const result = await Bun.$`${BINARY} ${command.split(" ")} -url ${members[0].url}`
        .quiet()
        .nothrow();
      return { code: result.exitCode, output: `${result.stdout}${result.stderr}` };
    };
    const doctorReports = (pattern: RegExp) =>
      until(`doctor reports ${pattern}`, async () => {
        const { output } = await run("kapacitorctl doctor");
        return pattern.test(output) || output;
      });
    const unsafeHandoffs = [];
    const restart = async (member: Member, launch: readonly string[]) => {
      const from = performance.now();
      expect(await member.kill("SIGTERM")).toBe(0);
      const hasOldPeer = members.some(
        (other) => other !== member && Bun.deepEquals(other.launch, released),
      );
      if (hasOldPeer && WITHOUT_HANDOFF_GRACE.includes(release))
        unsafeHandoffs.push({ from, to: performance.now() });
      member.launch = launch;
      await member.start();
    };
    try {
      await moreAlerts();
      const ready = printed("cluster", "Rolling upgrades", "/-/");
      for (const member of members) {
        if (member === members[2]) {
          await doctorReports(new RegExp(`same version: .*\\d( \\(.+\\))? on ${member.host}`));
          await moreAlerts();
        }
        await restart(member, []);
        await until(`${member.name} is ready`, async () => (await fetch(member.url + ready)).ok);
      }
      const lacksKey = WITHOUT_GENERATED_KEY.includes(release);
      if (lacksKey) {
        await doctorReports(/no problems.*not encrypted.*kapacitorctl member encrypt/s);
        expect(await run("kapacitorctl member encrypt")).toMatchObject({ code: 0 });
      }
      await doctorReports(/no problems\n/);
      await moreAlerts();

      if (lacksKey)
        expect(
          await run(printed("upgrading", "Version 1.0.0 and earlier", "kapacitorctl")),
        ).toMatchObject({
          code: 0,
        });
      for (const member of members.toReversed()) {
        await restart(member, released);
        await cluster.settled();
        if (lacksKey && member === members[2])
          expect((await run("kapacitorctl member encrypt")).output).toContain(
            "runs an older release",
          );
        await moreAlerts();
      }
      feed.stop();
      const { lost, repeats, alerts } = await outcomeOf(cluster, feed, { quietMs: 1_000 });
      const isAtUnsafeHandoff = (times) =>
        times.length === 2 &&
        unsafeHandoffs.some(({ from, to }) => times.some((at) => at >= from && at <= to));
      const duplicates = repeats
        .filter((times) => !isAtUnsafeHandoff(times))
        .map((times) => times.map((at) => new Date(performance.timeOrigin + at)));
      expect({ lost, duplicates }).toEqual({ lost: 0, duplicates: [] });
      expect(cluster.webhook.received).toHaveLength(alerts + repeats.length);
    } finally {
      feed.stop();
      await cluster.close();
    }
  },
);

/** Forms a cluster of today's members and a released one, in both orders. */
async function mixByMemberAdd(version: string): Promise<void> {
  const old = await launcherOf(version);
  const cluster = await TestCluster.open({ members: 1, launch: (i) => (i === 1 ? old : []) });
  try {
    const [released, current] = [await cluster.startMember(1), await cluster.startMember(2)];
    const member = (...words: string[]) =>
      cli("kapacitorctl", "member", ...words, "-url", cluster.at(0).process.url);
    const unencrypted = { code: 0, stderr: expect.stringContaining("is not encrypted") };
    expect(member("add", released.process.rpcAddress)).toMatchObject(unencrypted);
    expect(member("add", current.process.rpcAddress)).toMatchObject(unencrypted);
    await cluster.settled();
    expect(member("remove", released.id).code).toBe(0);
    expect(member("encrypt").code).toBe(0);
    const refused = member("add", released.process.rpcAddress);
    expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining("member decrypt") });
    expect(member("decrypt")).toMatchObject(unencrypted);
    expect(member("add", released.process.rpcAddress)).toMatchObject(unencrypted);
    await cluster.settled();
  } finally {
    await cluster.close();
  }
}

test.each(WITHOUT_GENERATED_KEY)(
  "a member of release %s joins only an unencrypted cluster, and member add says so",
  mixByMemberAdd,
);

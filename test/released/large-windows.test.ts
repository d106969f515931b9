/** Windows that are large enough for segments, between this build and release 1.2.0. */

import { expect, test } from "bun:test";
import { GAP_MARGIN_MS } from "#agreement/limits.ts";
import { BASE_SECONDS, TestCluster } from "#scripts/lab/cluster-lab.ts";
import { until } from "#test/support/until.ts";
import { launcherOf } from "./releases.ts";

const HOSTS = 200;
const script = `dbrp "telegraf"."autogen"
stream|from().measurement('w').groupBy('host')|window().period(1h).every(1s)|count('v')|httpOut('out')
  |alert().crit(lambda: "host" == 'h7' AND "count" > 50).stateChangesOnly().topic('t')`;

async function open(members: number, launch) {
  const cluster = await TestCluster.open({ members, launch });
  const api = (index: number) => `${cluster.at(index).process.url}/kapacitor/v1`;
  const body = JSON.stringify({ id: "w", script, status: "enabled" });
  for (const i of cluster.members.keys()) await fetch(`${api(i)}/tasks`, { method: "POST", body });
  let second = BASE_SECONDS;
  return {
    cluster,
    [Symbol.asyncDispose]: () => cluster.close(),
    async write(seconds: number, to = cluster.members) {
      let lines = "";
      for (const end = second + seconds; second < end; second++)
        for (let host = 0; host < HOSTS; host++)
          lines += `w,host=h${host} v=1 ${second}000000000\n`;
      await cluster.write(lines, to);
    },
    /** The sizes of the last windows. */
    async counts(index = 0) {
      const { series } = await (await fetch(`${api(index)}/tasks/w/out`)).json();
      return (series ?? []).map(({ values }) => values[0][1]);
    },
    async levels() {
      const { events } = await (await fetch(`${api(0)}/alerts/topics/t/events`)).json();
      return events.map(({ state }) => state.level);
    },
  };
}

test("windows survive an upgrade, and those of firing alerts a rollback", async () => {
  const released = await launcherOf("1.2.0");
  await using site = await open(1, () => released);
  const { process } = site.cluster.at(0);
  const restart = async (launch) => {
    await process.kill("SIGTERM");
    process.launch = launch;
    await process.start();
    await site.write(1);
    expect(await site.levels()).toEqual(["CRITICAL"]);
    return site.counts();
  };
  await site.write(100);
  expect(await restart([])).toEqual(Array(HOSTS).fill(100));
  expect(await restart([])).toEqual(Array(HOSTS).fill(101));
  expect(await restart(released)).toEqual([102]);
  expect((await restart([])).sort()).toEqual([...Array(HOSTS - 1).fill(1), 103]);
});

test.each([
  ["this build", "this build"],
  ["this build", "1.2.0"],
  ["1.2.0", "this build"],
])("a member of %s gives its windows to a returning member of %s", async (...versions) => {
  const released = await launcherOf("1.2.0");
  await using site = await open(2, (i) => (versions[i] === "1.2.0" ? released : []));
  const [donor, returning] = site.cluster.members;
  await site.write(10);
  await returning.process.kill("SIGKILL");
  await site.write(190, [donor]);
  // Gaps that differ by less than this count as equal, so neither member would copy state.
  await Bun.sleep(2 * GAP_MARGIN_MS);
  await returning.process.start();
  await until("the state has arrived", async () => (await site.counts(1))[0] === 199);
  await site.write(1);
  expect(await site.counts(1)).toEqual(Array(HOSTS).fill(200));
});

/** Clients, definitions and data directories of released versions go on working. */

import { afterAll, expect, test } from "bun:test";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { isListedCapability } from "#cluster/capabilities/peer-capabilities.ts";
import { LoadFeed, outcomeOf } from "../../scripts/benches/load-feed.ts";
import { TestCluster } from "../../scripts/lab/cluster-lab.ts";
import { cli } from "../../scripts/lab/lab.ts";
import { FULL } from "../support/full.ts";
import { surface } from "./surface.ts";

const RELEASED = readdirSync(import.meta.dir, { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => name);

/** The surface of a released version, as `surface.ts` listed it then. */
function surfaceOf(version: string): readonly string[] {
  return readFileSync(join(import.meta.dir, version, "surface.txt"), "utf8")
    .trim()
    .split("\n");
}

test.each(RELEASED)("no route, flag, key, option or property of release %s is gone", (version) => {
  const now = new Set(surface());
  const released = surfaceOf(version);
  expect(released.length).toBeGreaterThan(1_000);
  expect(released.filter((line) => !now.has(line))).toEqual([]);
});

/** The released version knew them by name alone: scripts with them did not run. */
const NAMES_ONLY = /^node (ec2|k8s|swarm)Autoscale$/;

test("what definitions may say that members of the released version do not know has its line in capabilities.ts", () => {
  const released = surfaceOf("0ee3ea4").filter((line) => !NAMES_ONLY.test(line));
  const said = surface().filter((line) => /^(handler|handler-key|node|function) /.test(line));
  expect(said.length).toBeGreaterThan(500);
  expect(said.filter((line) => !released.includes(line) && !isListedCapability(line))).toEqual([]);
  // A line for what they do know would refuse definitions for nothing.
  expect(released.filter(isListedCapability)).toEqual([]);
});

/**
 * The data of f2cf52c has an `aggregate` handler that sends its summary every ten minutes by the
 * clock. The check expects its events to be still buffered.
 */
async function avoidSummaryTime(): Promise<void> {
  const leftMs = 600_000 - (Date.now() % 600_000);
  if (leftMs < 60_000) await Bun.sleep(leftMs + 1_000);
}

test.each(RELEASED)("everything in the data directory of release %s is found", async (version) => {
  if (version === "f2cf52c") await avoidSummaryTime();
  const own = join(import.meta.dir, version, "check.cjs");
  const command = existsSync(own) ? [own] : [join(import.meta.dir, "check.ts"), version];
  const run = Bun.spawnSync([process.execPath, ...command]);
  expect(run.stdout.toString()).toEndWith(" 0 missing\n");
  expect(run.exitCode).toBe(0);
});

/** Scratch of the test below. */
const scratch = mkdtempSync(join(tmpdir(), "kapacitor-released-"));
afterAll(() => rmSync(scratch, { recursive: true }));

/** Builds a released version from the repository's history. */
function binaryOf(version: string): string {
  const folder = join(scratch, version);
  const binary = join(folder, "dist/kapacitor");
  if (existsSync(binary)) return binary;
  mkdirSync(folder);
  const built = Bun.spawnSync([
    "sh",
    "-c",
    `git archive "$1" | tar -x -C "$2" && ln -s "$3" "$2/node_modules" && cd "$2" && "$4" scripts/build.ts`,
    "sh",
    version,
    folder,
    resolve("node_modules"),
    process.execPath,
  ]);
  if (!existsSync(binary)) throw new Error(`no build of ${version}: ${built.stderr}`);
  return binary;
}

/** A member after the other becomes today's, while alerts are raised all the time. */
async function upgradeByMembers(version: string): Promise<void> {
  const old = binaryOf(version);
  const launch = ["sh", "-c", 'shift; exec "$0" "$@"', old];
  const cluster = await TestCluster.open({ launch: () => launch });
  const feed = new LoadFeed(cluster, { alerts: 900, perSecond: 20, name: "a" });
  try {
    const { url } = cluster.at(0).process;
    const doctor = (): string => cli("kapacitorctl", "doctor", "-url", url).stdout;
    for (const { process } of cluster.members) {
      await process.kill("SIGTERM");
      process.launch = [];
      await process.start();
      await cluster.settled();
      // The last one is named by the words for it: who still runs the released version.
      if (process === cluster.at(1).process)
        expect(doctor()).toMatch(
          new RegExp(
            `same version: .*\\d+\\.\\d+\\.\\d+( \\(\\w+\\))? on ${cluster.at(2).process.host}`,
          ),
        );
    }
    expect(doctor()).toMatch(/no problems.*not encrypted.*kapacitorctl member encrypt/s);
    // An unencrypted cluster can be rolled back, and an older member blocks encryption.
    const encrypt = () => cli("kapacitorctl", "member", "encrypt", "-url", url);
    const last = cluster.at(2).process;
    const restartLast = async (prefix: readonly string[]): Promise<void> => {
      await last.kill("SIGTERM");
      last.launch = prefix;
      await last.start();
      await cluster.settled();
    };
    if (version === "f2cf52c") {
      await restartLast(launch);
      expect(encrypt().stderr).toContain("runs an older release");
      await restartLast([]);
    }
    expect(encrypt()).toMatchObject({ code: 0, stderr: "" });
    expect(doctor()).toContain("no problems\n");
    const { lost, extra, alerts } = await outcomeOf(cluster, feed, { quietMs: 1_000 });
    expect({ lost, extra, alerts }).toEqual({ lost: 0, extra: 0, alerts: 900 });
  } finally {
    await cluster.close();
  }
}

/** Forms a cluster of today's members and a released one, in both orders. */
async function mixByMemberAdd(version: string): Promise<void> {
  const old = ["sh", "-c", 'shift; exec "$0" "$@"', binaryOf(version)];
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

if (FULL)
  test.each(RELEASED)(
    "a member of release %s joins only an unencrypted cluster, and member add says so",
    mixByMemberAdd,
  );

// It builds the released version first.
if (FULL)
  test.each(RELEASED)(
    "members of release %s become today's one by one: no alert is lost or told twice, and the doctor names who is left",
    upgradeByMembers,
  );

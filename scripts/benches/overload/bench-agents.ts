/**
 * Agents that offer more than the server can process. The server gets a fixed share of a core, so the
 * results depend little on the machine's speed and other load.
 */

import { BenchDaemon, DATABASE } from "../bench-daemon.ts";
import type { Figures, Measurement } from "../bench-figures.ts";
import { mainThreadMs } from "../bench-process.ts";
import { Receiver } from "../bench-receiver.ts";
import { FLUSH_SECONDS } from "../fleet/agents.ts";
import { fleetRules } from "../fleet/rules.ts";
import { BufferingFleet } from "./buffering-fleet.ts";
import { CpuShare } from "./cpu-share.ts";
import { LevelReceiver } from "./level-receiver.ts";

const STARVED_HOSTS = 1_000;
const RETURNING_HOSTS = 5_000;
/** Some hosts begin and end to have high values within the first four minutes from here. */
const FIRST_SECOND = 1_700_000_220;
/** In flush intervals. The measured ones span a whole `every(1m)` of the windows. */
const [WARM, MEASURED, STARVED, OUTAGE, RECOVERY_MAX, SETTLING_MAX] = [3, 6, 18, 24, 30, 9];
const CONCURRENCY = 64;
const DRAINS_MAX = 20;
const NOTIFICATION_MS = 1_000;
const REPORTED_MAX = 10;

interface Site {
  readonly daemon: BenchDaemon;
  readonly fleet: BufferingFleet;
  readonly cpu: CpuShare;
  readonly levels: LevelReceiver;
}

/** Adds the number of wrong alerts to the figures of `play`. */
async function withSite(hosts: number, play: (site: Site) => Promise<Figures>): Promise<Figures> {
  await using receiver = await Receiver.start();
  using levels = new LevelReceiver();
  await using daemon = await BenchDaemon.start({
    environment: ["KAPACITOR_TASK_COMPARE_HOSTS=true"],
  });
  for (const [i, script] of fleetRules(receiver.url).entries())
    await daemon.define(`t${i}`, script);
  for (const [id, script] of Object.entries(levels.rules)) await daemon.define(id, script);
  const url = new URL(`${daemon.url}/write?db=${DATABASE}&rp=autogen`);
  using fleet = new BufferingFleet(url, hosts, FIRST_SECOND);
  await sendAtFullSpeed(fleet, WARM);
  using cpu = new CpuShare(daemon.pid);
  const figures = await play({ daemon, fleet, cpu, levels });
  cpu.share = 1;
  const wrongAlerts = async (): Promise<readonly string[]> => {
    await fleet.drain(CONCURRENCY);
    await Bun.sleep(NOTIFICATION_MS);
    const length = (fleet.second - FIRST_SECOND) / FLUSH_SECONDS;
    const seconds = Array.from({ length }, (_, i) => FIRST_SECOND + i * FLUSH_SECONDS);
    return levels.wrongAlerts(hosts, seconds);
  };
  // The agents go on meanwhile, because a deadman resolves only at a check after the refusals.
  let wrong = await wrongAlerts();
  for (let i = 0; wrong.length > 0 && i < SETTLING_MAX; i++) {
    await fleet.playInterval();
    wrong = await wrongAlerts();
  }
  for (const one of wrong.slice(0, REPORTED_MAX)) console.error(one);
  return {
    hosts,
    ...figures,
    "bodies refused": fleet.refusals,
    "writes timed out": fleet.timeouts,
    "alerts with wrong levels": wrong.length,
  };
}

async function sendAtFullSpeed(fleet: BufferingFleet, intervals: number): Promise<void> {
  for (let i = 0; i < intervals; i++) {
    await fleet.collect(1);
    // On a busy machine, some writes are refused even now.
    for (let left = DRAINS_MAX; fleet.buffered > 0; left--) {
      if (left === 0) throw new Error("the server does not accept the writes of the warm-up");
      await fleet.drain(CONCURRENCY);
    }
  }
}

/**
 * Returns the share of a core that the fleet needs. It is measured in real time, because at full speed
 * the caches are warm and no snapshot is due, which makes a flush several times cheaper.
 */
async function neededShare({ daemon, fleet }: Site): Promise<number> {
  const beforeMs = mainThreadMs(daemon.pid);
  for (let i = 0; i < MEASURED; i++) await fleet.playInterval();
  return (mainThreadMs(daemon.pid) - beforeMs) / (MEASURED * FLUSH_SECONDS * 1_000);
}

/** Plays until no agent is behind, and returns the seconds that this has taken. */
async function recover(fleet: BufferingFleet): Promise<number> {
  let intervals = 0;
  for (; fleet.behind > 0 && intervals < RECOVERY_MAX; intervals++) await fleet.playInterval();
  return intervals * FLUSH_SECONDS;
}

/** `scale` only shortens the overload. */
function starved(scale: number): Promise<Figures> {
  const hosts = STARVED_HOSTS;
  const intervals = Math.ceil(STARVED * Math.min(1, scale));
  return withSite(hosts, async (site) => {
    const { daemon, fleet, cpu, levels } = site;
    await daemon.define("shared", levels.sharedRule(hosts));
    daemon.resetPeak();
    const needed = await neededShare(site);
    const usualMiB = daemon.memoryMiB("peak");
    const before = fleet.acknowledged;
    cpu.share = needed / 3;
    for (let i = 0; i < intervals; i++) await fleet.playInterval();
    const acknowledged = fleet.acknowledged - before;
    const peakMiB = daemon.memoryMiB("peak");
    // With twice the capacity, each interval removes one flush per host from the backlog.
    const idealSeconds = (FLUSH_SECONDS * fleet.buffered) / hosts;
    cpu.share = 2 * needed;
    const seconds = await recover(fleet);
    return {
      "% on the main thread": 100 * needed,
      // This has no target, because it depends mostly on how the benchmark throttles the server.
      "% of the capacity acknowledged": (100 * acknowledged) / ((hosts * intervals) / 3),
      "MiB peak": peakMiB,
      "times the usual memory": peakMiB / usualMiB,
      "s until all are in": seconds,
      "times the ideal time to drain": seconds / (idealSeconds + FLUSH_SECONDS),
      "agents still behind": fleet.behind,
    };
  });
}

function returning(scale: number): Promise<Figures> {
  const hosts = Math.ceil(RETURNING_HOSTS * scale);
  return withSite(hosts, async ({ daemon, fleet, cpu, levels }) => {
    fleet.disconnect();
    await fleet.collect(OUTAGE);
    await levels.awaitOutage(hosts);
    cpu.share = Math.min(1, Math.max(0.1, scale));
    const startMs = performance.now();
    const served = new Set<number>();
    fleet.onAcknowledged = () => served.add(Math.floor((performance.now() - startMs) / 1_000));
    const seconds = await recover(fleet);
    return {
      "s without an acknowledgement": seconds - [...served].filter((one) => one < seconds).length,
      "MiB peak": daemon.memoryMiB("peak"),
      "s until all are in": seconds,
      "agents still behind": fleet.behind,
    };
  });
}

const RECOVERED: Figures = { "agents still behind": 0, "alerts with wrong levels": 0 };

export const AGENT_OVERLOAD_BENCHES: readonly Measurement[] = [
  {
    name: "starved",
    what: "1,000 agents offer three times the capacity for three minutes, and then half of it",
    targets: {
      "times the usual memory": 2,
      "times the ideal time to drain": 1.25,
      ...RECOVERED,
    },
    run: starved,
  },
  {
    name: "returning",
    what: "5,000 agents return with the points of four minutes",
    targets: { "s without an acknowledgement": 0, ...RECOVERED },
    run: returning,
  },
];

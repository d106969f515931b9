/**
 * `bench teams`: what paging costs with many teams. Each has ten rules, its own routes and a rota of
 * four people with two contact methods. Every rule fires once.
 */

import { until } from "../lab/lab.ts";
import { BenchDaemon, DATABASE } from "./bench-daemon.ts";
import { Receiver } from "./bench-receiver.ts";
import { longestPauseMs } from "./longest-pause.ts";

const RULES = 10;
const PEOPLE = 4;
const SETTLE_MS = 10_000;
/** Long enough to include a sweep of the notification log. */
const IDLE_MS = 60_000;
const CONFIG = '[alert]\n  route-topics = ["*"]\n';

export async function benchTeams(teams: number): Promise<void> {
  await using receiver = await Receiver.start();
  await using daemon = await BenchDaemon.start({ config: CONFIG });
  const applying = await longestPauseMs(daemon, async () => {
    for (let i = 0; i < teams; i++)
      await daemon.request("/definitions/apply", definitionsOf(`team${i}`, receiver.url));
  });
  print("longest pause while applying", applying, "ms", 500);
  const firing = await longestPauseMs(daemon, async () => {
    const body = Array.from({ length: RULES }, (_, i) => `m${i} v=95`).join("\n");
    await fetch(`${daemon.url}/write?db=${DATABASE}&rp=autogen`, { method: "POST", body });
    // Each alert reaches the team's channel and the person on call.
    await receiver.arrived(2 * RULES * teams);
    await Bun.sleep(SETTLE_MS);
  });
  print("longest pause while all rules fire", firing, "ms", 500);
  const before = daemon.cpuSeconds();
  await Bun.sleep(IDLE_MS);
  print("idle CPU", (daemon.cpuSecondsSince(before) * 100_000) / IDLE_MS, "%", 5);
  let bytes = 0;
  const scraping = await longestPauseMs(daemon, async () => {
    bytes = (await (await fetch(`${daemon.url}/metrics`)).bytes()).length;
  });
  print("/metrics", bytes / 1e6, "MB", 5);
  print("longest pause during a scrape", scraping, "ms", 500);
  print("memory", daemon.memoryMiB(), "MiB", 500);
  print("peak memory", daemon.memoryMiB("peak"), "MiB", 500);
  await daemon.stop("SIGTERM");
  print("restart", await daemon.restart(), "ms");
  await until("the daemon is ready", async () => (await fetch(`${daemon.url}/-/ready`)).ok, 60_000);
  print("peak memory after the restart", daemon.memoryMiB("peak"), "MiB", 500);
}

function definitionsOf(team: string, url: string): object {
  const people = Array.from({ length: PEOPLE }, (_, i) => `${team}-person${i}`);
  const routes = `route: {receiver: page, group_by: [alertname], group_wait: 1s}
receivers:
  - name: page
    webhook_configs: [{url: '${url}'}]
    rota_configs: [{rota: ${team}, next: 1h, group: true}]`;
  const ways = ["0s", "30m"].map((after) => ({
    kind: "post",
    after,
    options: { url: `${url}${after}` },
  }));
  const rules = Array.from({ length: RULES }, (_, i) => ({
    id: `${team}-rule${i}`,
    script: `dbrp "${DATABASE}"."autogen"
stream|from().measurement('m${i}')|alert().crit(lambda: "v" > 90.0).stateChangesOnly()`,
  }));
  const parts = [
    ["alertmanager", { file: "alertmanager.yml", text: routes }],
    ["rota", { id: team, zone: "UTC", turn: "weekly, monday 09:00", people }],
    ...people.map((id) => ["person", { id, zone: "UTC", ways }]),
    ...rules.map((rule) => ["task", rule]),
  ];
  return { team, definitions: parts.map(([kind, body]) => ({ kind, path: kind, body })) };
}

function print(name: string, value: number, unit: string, target?: number): void {
  const beside = target === undefined ? "" : `(target: ${target} ${unit})`;
  console.log(`${name.padEnd(36)} ${value.toFixed(1).padStart(8)} ${unit.padEnd(4)} ${beside}`);
}

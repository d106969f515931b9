/** Runs benchmarks of the compiled binary. Benchmarks only measure, and assert nothing. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { scriptArguments } from "./arguments.ts";
import { benchEffects } from "./benches/bench-effects.ts";
import { restartRounds } from "./benches/bench-restart.ts";
import { benchRules, RULES_ARGUMENTS } from "./benches/bench-rules.ts";
import { benchRun, listBenches, RUN_ARGUMENTS } from "./benches/bench-run.ts";
import { benchSoak } from "./benches/bench-soak.ts";
import { benchTeams } from "./benches/bench-teams.ts";
import { benchFailover } from "./benches/failover/bench-failover.ts";
import { benchGossip, gossipBench } from "./benches/gossip/bench-gossip.ts";
import { build } from "./build.ts";
import { BINARY, Member } from "./lab/lab.ts";

const ROUNDS = 15;

interface Figure {
  readonly name: string;
  readonly values: readonly number[];
  readonly limit: string;
}

/** Measures the run time of the `kapacitor version` process, in ms. */
function versionRounds(): Figure {
  const values: number[] = [];
  for (let i = 0; i < ROUNDS; i++) {
    const start = performance.now();
    Bun.spawnSync([BINARY, "version"]);
    values.push(performance.now() - start);
  }
  return { name: "kapacitor version", values, limit: "under 100 ms" };
}

/** Time from the daemon's start to its first response to /ping, in ms. */
async function pingRounds(): Promise<Figure> {
  const values: number[] = [];
  for (let i = 0; i < ROUNDS; i++) {
    const directory = mkdtempSync(join(tmpdir(), "kapacitor-bench-"));
    const member = await Member.create({ name: "bench", host: "127.0.0.1", directory });
    await member.kill("SIGTERM");
    const start = performance.now();
    await member.start();
    values.push(performance.now() - start);
    await member.kill("SIGTERM");
    rmSync(directory, { recursive: true, force: true });
  }
  return { name: "daemon start to /ping", values, limit: "under 300 ms" };
}

function print({ name, values, limit }: Figure): void {
  const sorted = [...values].sort((a, b) => a - b);
  const at = (share: number) => (sorted[Math.floor((sorted.length - 1) * share)] ?? 0).toFixed(0);
  console.log(
    `${name.padEnd(24)} min ${at(0).padStart(4)} ms  median ${at(0.5).padStart(4)} ms  ` +
      `max ${at(1).padStart(4)} ms  (${limit}, ${values.length} rounds)`,
  );
}

scriptArguments({
  name: "bench",
  description:
    "Measures the compiled binary and prints tables. Without a word: every bench beside its target.",
  arguments: {
    ...RUN_ARGUMENTS,
    list: "the names of these benches",
    peers: "the same work beside InfluxData Kapacitor, Alertmanager and vmalert, and on real Kafka",
    scale: "many alerts beside Alertmanager, and many silences, rules and series; takes --members",
    aged: "pages of the web UI with a year of history, which the first run generates in minutes",
    churn: "50 minutes of short alerts beside Alertmanager, and a restart; use --rounds 1",
    capacity: "CPU of the busiest of 1, 3, 6 and 12 members, for rules, Kafka and partitions",
    overload: "ten minutes of agents that offer too much, time out and resend; use --rounds 1",
    placement: "the busiest simulated member's share of rules and partitions; takes --members",
    soak: "half of the maximum load for an hour: memory and latency of its halves",
    "--minutes": "how long soak lasts (60)",
    "--rate": "points/s of soak instead of half of the maximum",
    gossip: "membership beside Serf's; takes --members 3,10,30 --simulated 60,300,1000 --no-busy",
    "--members":
      "cluster sizes of real members for gossip, or none; the size of the clusters of scale (1)",
    "--simulated": "cluster sizes to simulate for gossip, or none",
    "--no-busy": "gossip without the twenty seconds of busy cores",
    effects:
      "CPU of a diff that changes all rules, with and without an inhibition; a number: so many (5000)",
    failover:
      "duplicate and late notifications with and without faults, and what a member costs; a text: only such rows",
    restart: "from start to the first /ping with 1,000 tasks and 100,000 topic events stored",
    rules:
      "what a point costs beside 10 to 100,000 rules of which ten are for it, and what the rules cost",
    ...RULES_ARGUMENTS,
    teams:
      "memory, pauses and metrics of teams with ten rules and a rota each; a number: so many (200)",
    traffic: "bytes, frames and commits per alert of simulated members; takes --members 3,6,12",
    "--redundancy": "the owners per topic for traffic (0, which means all members)",
    "--alerts": "the alerts for each order of arrival in traffic (50)",
    "--burst": "the alerts per write in traffic (1)",
    "--slow": "traffic with a receiver that takes 1.7 s",
    startup: "time of `kapacitor version` and from start to the first /ping",
  },
});
const [, , first = "run"] = process.argv;
const verb = first.startsWith("-") ? "run" : first;
const args = process.argv.slice(first === verb ? 3 : 2);
const VERBS = [
  "aged",
  "capacity",
  "churn",
  "effects",
  "failover",
  "gossip",
  "list",
  "overload",
  "peers",
  "placement",
  "restart",
  "rules",
  "run",
  "scale",
  "soak",
  "startup",
  "teams",
  "traffic",
];
if (!VERBS.includes(verb)) {
  console.error(
    "say which: ./scripts/bench [run], peers, scale, aged, churn, capacity, overload, placement, soak, effects, failover, gossip, restart, rules, startup, teams, traffic or list",
  );
  process.exit(2);
}
if (verb === "list") {
  listBenches();
  process.exit();
}
if (verb === "traffic" || verb === "placement") {
  const command = [process.execPath, `test/bench/${verb}.ts`, ...args];
  process.exit(await Bun.spawn(command, { stdout: "inherit" }).exited);
}
// A binary given by `KAPACITOR_BINARY` is measured without rebuilding.
if (process.env["KAPACITOR_BINARY"] === undefined) await build();
if (
  verb === "run" ||
  verb === "peers" ||
  verb === "scale" ||
  verb === "aged" ||
  verb === "capacity" ||
  verb === "churn" ||
  verb === "overload"
)
  process.exit((await benchRun(verb, args)) === 0 ? 0 : 1);
if (verb === "soak") process.exit((await benchSoak(args)) === 0 ? 0 : 1);
if (verb === "gossip") process.exit((await benchGossip(gossipBench(args))) === 0 ? 0 : 1);
if (verb === "failover") {
  await benchFailover(args[0]);
  process.exit();
}
if (verb === "effects") {
  await benchEffects(Number(args[0] ?? 5_000));
  process.exit();
}
if (verb === "rules") {
  await benchRules(args);
  process.exit();
}
if (verb === "teams") {
  await benchTeams(Number(args[0] ?? 200));
  process.exit();
}
if (verb === "restart") {
  print({ name: "restart, much stored", values: await restartRounds(), limit: "under 2,000 ms" });
  process.exit();
}
print(versionRounds());
print(await pingRounds());

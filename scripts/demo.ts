/**
 * A demo on one machine: forms a cluster, kills the sending member, brings it back, and counts
 * notifications.
 *
 * Exits with 0 only if no notification was lost, duplicated or false.
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { scriptArguments } from "./arguments.ts";
import { build } from "./build.ts";
import { startInfluxd } from "./lab/influxd.ts";
import {
  CPU_TASK,
  CpuFeed,
  cli,
  keyOf,
  Member,
  mustRun,
  until,
  Webhook,
  write,
} from "./lab/lab.ts";
import { kafkaDemo } from "./lib/kafka-demo.ts";

const { flags } = scriptArguments({
  name: "demo",
  description:
    "Forms a cluster of two, feeds it, kills the member that notifies, brings it back, and counts every alert.",
  arguments: {
    "--keep": "leave the cluster running and print its addresses",
    "--direct": "write to both members instead of through InfluxDB",
    "--kafka": "instead, start Kafka and three members, and kill one during a .for(); needs Java",
  },
});

const ROUNDS = 40;
const ROUND_MS = 250;
const KILL_ROUND = 10;
const RETURN_ROUND = 20;
const STEP_MS = 10_000;
/** The last round of points has the current time. */
const feed = new CpuFeed(2, Math.floor(Date.now() / STEP_MS - ROUNDS) * STEP_MS);

const started = performance.now();
const say = (text: string): void => {
  console.log(`[${((performance.now() - started) / 1000).toFixed(1).padStart(5)}s] ${text}`);
};
if (flags.has("--kafka")) {
  if (flags.size === 1) process.exit(await kafkaDemo(say));
  console.error("--kafka cannot be combined with other options");
  process.exit(2);
}

const directory = mkdtempSync(join(tmpdir(), "kapacitor-demo-"));
const undo: (() => unknown)[] = [];
const members: Member[] = [];
/** InfluxDB keeps running if the cluster is kept. */
let influxPid: number | undefined;
let exitCode = 1;

try {
  exitCode = await demo();
} catch (error) {
  say(`failed: ${error instanceof Error ? error.message : String(error)}`);
  for (const member of members) console.log(`--- ${member.name}\n${member.logTail(15)}`);
}
if (flags.has("--keep") && exitCode === 0) await keep();
else {
  for (const step of undo.reverse()) await step();
  rmSync(directory, { recursive: true, force: true });
}
process.exit(exitCode);

async function demo(): Promise<number> {
  say("building the binary");
  const built = await build({ isQuick: true });
  say(
    `${built.path}, ${(built.bytes / 1e6).toFixed(0)} MB: ${mustRun("kapacitor", "version").trim()}`,
  );
  const influx = await maybeInflux();
  await startMembers(influx?.url);
  joinMembers();
  const delays: number[] = [];
  const webhook = receiver(delays);
  define(webhook);
  if (influx !== undefined) await untilSubscribed(influx.url);
  return await feedAndKill(influx?.url, webhook, delays);
}

async function maybeInflux(): Promise<{ readonly url: string } | undefined> {
  if (flags.has("--direct") || Bun.which("influxd") === null) {
    say("no InfluxDB: points are written to both members directly");
    return undefined;
  }
  const influx = await startInfluxd();
  undo.push(() => influx.close());
  influxPid = influx.pid;
  await influxQuery(influx.url, 'CREATE DATABASE "telegraf"');
  say(`InfluxDB at ${influx.url}`);
  return influx;
}

async function startMembers(influxUrl: string | undefined): Promise<void> {
  for (const [name, host] of [
    ["first", "127.0.0.1"],
    ["second", process.platform === "linux" ? "127.0.0.2" : "127.0.0.1"],
  ] as const) {
    const member = await Member.create({
      name,
      host,
      directory: join(directory, name),
      ...(influxUrl === undefined ? {} : { influxUrl }),
    });
    members.push(member);
    undo.push(() => member.kill("SIGKILL"));
    say(`member ${name}: API ${member.url}, RPC ${member.rpcAddress}, pid ${member.pid}`);
  }
}

function joinMembers(): void {
  const [first, second] = pair();
  say(`$ kapacitorctl member list -url ${second.url}`);
  say(cli("kapacitorctl", "member", "list", "-url", second.url).stderr.trim());
  say(`$ kapacitorctl member add -url ${first.url} ${second.rpcAddress}`);
  mustRun("kapacitorctl", "member", "add", "-url", first.url, second.rpcAddress);
  for (const member of [first, second]) {
    say(`$ kapacitorctl member list -url ${member.url}`);
    process.stdout.write(mustRun("kapacitorctl", "member", "list", "-url", member.url));
  }
}

function receiver(delays: number[]): Webhook {
  const webhook = new Webhook("127.0.0.1", (notification) => {
    const raised = feed.raised.get(keyOf(notification));
    const delay = raised === undefined ? Number.NaN : notification.at - raised;
    delays.push(delay);
    say(`  → ${notification.message}  (${notification.time}, ${delay.toFixed(0)} ms)`);
  });
  undo.push(() => webhook.close());
  return webhook;
}

function define(webhook: Webhook): void {
  const [first, second] = pair();
  const script = join(directory, "cpu.tick");
  const handler = join(directory, "post.yaml");
  void Bun.write(script, CPU_TASK);
  void Bun.write(
    handler,
    `topic: cpu\nid: webhook\nkind: post\noptions:\n  url: ${JSON.stringify(webhook.url)}\n`,
  );
  for (const member of [first, second]) {
    say(`$ kapacitor -url ${member.url} define cpu -tick cpu.tick; enable cpu`);
    mustRun("kapacitor", "-url", member.url, "define", "cpu", "-tick", script);
    mustRun("kapacitor", "-url", member.url, "enable", "cpu");
  }
  say(`$ kapacitor -url ${first.url} define-topic-handler post.yaml   (on one member only)`);
  mustRun("kapacitor", "-url", first.url, "define-topic-handler", handler);
  process.stdout.write(mustRun("kapacitor", "-url", second.url, "list", "topic-handlers"));
}

async function feedAndKill(
  influxUrl: string | undefined,
  webhook: Webhook,
  delays: readonly number[],
): Promise<number> {
  let killed: Member | undefined;
  for (let round = 0; round < ROUNDS; round++) {
    const body = feed.next();
    const running = members.filter((member) => member !== killed).map(({ url }) => url);
    await Promise.all((influxUrl ? [influxUrl] : running).map((url) => write(url, body)));
    await Bun.sleep(ROUND_MS);
    if (round === KILL_ROUND) {
      await until("everything raised so far was notified", () => lostCount(webhook) === 0, 10_000);
      killed = await busiest();
      say(`kill -9 ${killed.pid}: ${killed.name}, which has sent these notifications`);
      await killed.kill("SIGKILL");
    } else if (round === RETURN_ROUND && killed !== undefined) {
      await killed.start();
      say(`${killed.name} is back; it has missed ${RETURN_ROUND - KILL_ROUND} windows`);
      killed = undefined;
    }
  }
  await until("all alerts", () => lostCount(webhook) === 0, 20_000).catch(() => {});
  const [first] = pair();
  say(`$ kapacitorctl member list -url ${first.url}`);
  process.stdout.write(mustRun("kapacitorctl", "member", "list", "-url", first.url));
  const received = new Set(webhook.received.map(keyOf));
  const lost = lostCount(webhook);
  const duplicates = webhook.received.length - received.size;
  const wrong = received.difference(feed.raised).size;
  const known = delays.filter((delay) => !Number.isNaN(delay));
  console.log(`
  events raised                ${String(feed.raised.size).padStart(8)}
  notifications received       ${String(webhook.received.length).padStart(8)}
  duplicates                   ${String(duplicates).padStart(8)}
  lost                         ${String(lost).padStart(8)}
  false                        ${String(wrong).padStart(8)}
  longest delay                ${`${Math.max(0, ...known).toFixed(0)} ms`.padStart(8)}
`);
  return lost + duplicates + wrong === 0 ? 0 : 1;
}

function lostCount(webhook: Webhook): number {
  const seen = new Set(webhook.received.map(keyOf));
  return [...feed.raised.keys()].filter((key) => !seen.has(key)).length;
}

/** The member that has handled most events as the topic's first owner. */
async function busiest(): Promise<Member> {
  const counts = await Promise.all(
    members.map(async (member) => {
      const answer = await fetch(`${member.url}/kapacitor/v1/debug/vars`);
      const vars = (await answer.json()) as {
        kapacitor: Record<string, { name: string; values: Record<string, number> }>;
      };
      const alert = Object.values(vars.kapacitor).find((entry) => entry.name === "alert");
      return alert?.values["primary-handle-count"] ?? 0;
    }),
  );
  const most = members[counts.indexOf(Math.max(...counts))];
  if (most === undefined) throw new Error("no member is running");
  return most;
}

async function untilSubscribed(influxUrl: string): Promise<void> {
  await until(
    "both members subscribed to InfluxDB",
    async () => {
      const text = await influxQuery(influxUrl, "SHOW SUBSCRIPTIONS");
      return members.every(
        (member) => text.includes(`:${member.apiPort}`) && text.includes("telegraf"),
      );
    },
    20_000,
  );
  say("both members are subscribed to telegraf.autogen");
}

async function influxQuery(url: string, query: string): Promise<string> {
  const answer = await fetch(`${url}/query?q=${encodeURIComponent(query)}`, { method: "POST" });
  return await answer.text();
}

function pair(): readonly [Member, Member] {
  const [first, second] = members;
  if (first === undefined || second === undefined) throw new Error("two members are needed");
  return [first, second];
}

/**
 * Leaves the cluster running. Alerts go to a file, because the webhook exits with
 * this script.
 */
async function keep(): Promise<void> {
  const [first, second] = pair();

  const handler = join(directory, "log.yaml");
  const path = join(directory, "told.log");
  await Bun.write(
    handler,
    `topic: cpu\nid: webhook\nkind: log\noptions:\n  path: ${JSON.stringify(path)}\n`,
  );
  mustRun("kapacitor", "-url", first.url, "define-topic-handler", "-force", handler);
  for (let round = 0; round < 2; round++) {
    const body = feed.next();
    await Promise.all([first, second].map((member) => write(member.url, body)));
  }
  say("left running, two alerts open:");
  for (const member of members) {
    console.log(`  ${member.name}: ${member.url}/ in a browser  log ${member.logPath}`);
  }
  console.log(`  who would be told: ${path}`);
  const pids = [...members.map(({ pid }) => pid), influxPid ?? ""];
  console.log(`  stop them with: kill ${pids.join(" ").trim()}`);
}

/**
 * Local members, a webhook and a data feed, for the demo, benchmarks and end-to-end tests.
 *
 * Every member is a real process with its own directory and free ports. The caller removes the
 * directories that it created.
 */

import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { createServer, isIP } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { RUNTIME_ENVIRONMENT } from "#cli/process/runtime-environment.ts";
import { daemonLog } from "./daemon-log.ts";
import { actAsOperator } from "./operator.ts";
import { until } from "./until.ts";

export { until };

/** `KAPACITOR_BINARY` overrides the binary in `dist/`. */
export const BINARY = resolve(process.env["KAPACITOR_BINARY"] ?? "dist/kapacitor");

/**
 * Below the ephemeral port range, so that no outgoing connection takes the port of a stopped
 * member.
 */
const PORT_FIRST = 10_240;
/** Ends below the fixed ports of `test/released/`. */
const PORT_COUNT = 19_500;

/**
 * Reserves a port that is free for TCP and UDP, along with the ports at the offsets in `others`.
 */
export async function freePort(host: string, others: readonly number[] = []): Promise<number> {
  for (let attempt = 0; attempt < 200; attempt++) {
    const port = PORT_FIRST + Math.floor(Math.random() * PORT_COUNT);
    const all = [port, ...others.map((distance) => port + distance)];
    if (all.some(isReserved)) continue;
    const free = await Promise.all(all.map((one) => isFree(host, one)));
    if (free.every((isOne) => isOne)) return port;
  }
  throw new Error(`no port is free for both TCP and UDP on ${host}`);
}

const RESERVED = join(tmpdir(), `kapacitor-test-ports-${process.getuid?.() ?? 0}`);
const RESERVED_MS = 10 * 60_000;

/**
 * Reserves a port across test processes, because a daemon binds it only later. Returns false for
 * the first caller.
 */
function isReserved(port: number): boolean {
  const path = join(RESERVED, String(port));
  mkdirSync(RESERVED, { recursive: true });
  const since = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  if (since > 0 && Date.now() - since > RESERVED_MS) rmSync(path, { force: true });
  try {
    writeFileSync(path, "", { flag: "wx" });
    return false;
  } catch {
    return true;
  }
}

async function isFree(host: string, port: number): Promise<boolean> {
  const tcp = await new Promise<boolean>((done) => {
    const server = createServer();
    server.on("error", () => done(false));
    server.listen(port, host, () => server.close(() => done(true)));
  });
  if (!tcp) return false;
  try {
    const udp = await Bun.udpSocket({ hostname: host, port });
    udp.close();
    return true;
  } catch {
    return false;
  }
}

export interface MemberOptions {
  readonly name: string;
  readonly host: string;
  readonly directory: string;
  /** The URL of an InfluxDB to subscribe to, if any. */
  readonly influxUrl?: string;
  /** Extra `[[influxdb]]` settings, as TOML. */
  readonly influx?: string;
  /** The certificate that signed the API's, if `http` enables HTTPS. */
  readonly ca?: string;
  /** Extra `[http]`, `[cluster]` and `[rpc]` settings, as TOML. */
  readonly http?: string;
  readonly cluster?: string;
  readonly rpc?: string;
  /** More TOML, appended. */
  readonly config?: string;
  /** The ports for gossip, RPC and the API. If absent, free ports are chosen. */
  readonly ports?: Ports;
  /** Command prefix for the binary, for example to enter a network namespace. */
  readonly launch?: readonly string[];
}

export type Ports = readonly [gossip: number, rpc: number, api: number];

/**
 * One daemon process, with the environment of a service. It keeps its ports and directory across
 * restarts.
 */
export class Member {
  readonly name: string;
  readonly host: string;
  readonly directory: string;
  readonly apiPort: number;
  readonly rpcPort: number;
  readonly gossipPort: number;
  readonly logPath: string;
  /** Command prefix for the next start. */
  launch: readonly string[];
  #process: Bun.Subprocess | undefined;
  #options: MemberOptions;

  private constructor(options: MemberOptions, ports: Ports) {
    this.#options = options;
    this.name = options.name;
    this.host = options.host;
    this.directory = options.directory;
    this.launch = options.launch ?? [];
    this.logPath = daemonLog(options.name) ?? join(options.directory, "kapacitor.log");
    [this.gossipPort, this.rpcPort, this.apiPort] = ports;
  }

  /** Writes the configuration and starts the process; resolves when `/ping` answers. */
  static async create(options: MemberOptions): Promise<Member> {
    const port = () => freePort(options.host);
    const ports: Ports = options.ports ?? [await port(), await port(), await port()];
    const member = new Member(options, ports);
    mkdirSync(options.directory, { recursive: true });
    member.configure({});
    try {
      await member.start();
    } catch (error) {
      // The caller never gets the member, so it must be stopped here.
      await member.kill("SIGKILL");
      throw error;
    }
    return member;
  }

  /** Writes the configuration file; the process reads it on SIGHUP or at its next start. */
  configure(changed: Partial<Pick<MemberOptions, "cluster" | "rpc" | "config">>): void {
    this.#options = { ...this.#options, ...changed };
    writeFileSync(this.configPath, configOf(this, this.#options));
  }

  get url(): string {
    return `${this.#options.ca === undefined ? "http" : "https"}://${this.host}:${this.apiPort}`;
  }

  get rpcAddress(): string {
    return `${this.host}:${this.rpcPort}`;
  }

  get dataDir(): string {
    return join(this.directory, "data");
  }

  get configPath(): string {
    return join(this.directory, "kapacitor.conf");
  }

  get pid(): number {
    return this.#process?.pid ?? 0;
  }

  async start(): Promise<void> {
    const log = openSync(this.logPath, "a");
    this.#process = Bun.spawn([...this.launch, BINARY, "kapacitord", "-config", this.configPath], {
      env: { ...RUNTIME_ENVIRONMENT, ...process.env },
      stdout: log,
      stderr: log,
      stdin: "ignore",
    });
    closeSync(log);
    const started = this.#process;
    await until(`${this.name} answers /ping`, () => {
      if (started.exitCode === null && started.signalCode === null) return this.#answers();
      const how = started.exitCode ?? started.signalCode;
      throw new Error(`${this.name} exited with ${how}:\n${this.logTail()}`);
    });
    const settings = [readFileSync(this.configPath, "utf8"), ...this.launch].join("\n");
    actAsOperator(this.apiPort, this.dataDir, settings);
  }

  /** Sends a signal and waits until the process is gone (except for STOP, CONT and HUP). */
  async kill(signal: NodeJS.Signals = "SIGTERM"): Promise<number> {
    const running = this.#process;
    if (running === undefined) return 0;
    running.kill(signal);
    if (signal === "SIGSTOP" || signal === "SIGCONT" || signal === "SIGHUP") return 0;
    const code = await running.exited;
    this.#process = undefined;
    return code;
  }

  logTail(lines = 30): string {
    if (!existsSync(this.logPath)) return "(no log)";
    return readFileSync(this.logPath, "utf8").split("\n").slice(-lines).join("\n");
  }

  /** Waits until the log contains the text. Log lines are flushed with a delay. */
  async logged(text: string): Promise<void> {
    await until(`${this.name} logs "${text}"`, () => this.logTail(200).includes(text));
  }

  async #answers(): Promise<boolean> {
    try {
      const { ca } = this.#options;
      const init = ca === undefined ? {} : { tls: { ca } };
      // A 401 also shows that the API is up.
      return [204, 401].includes((await fetch(`${this.url}/kapacitor/v1/ping`, init)).status);
    } catch {
      return false;
    }
  }
}

function configOf(member: Member, options: MemberOptions): string {
  const at = (name: string) => JSON.stringify(join(member.directory, name));
  const influx =
    options.influxUrl === undefined
      ? "[[influxdb]]\n  enabled = false"
      : `[[influxdb]]\n  enabled = true\n  name = "default"\n  urls = ["${options.influxUrl}"]
  subscriptions-sync-interval = "2s"
  ${options.influx ?? ""}`;
  // Tests manage a member in a network namespace from outside, and thus from another host.
  const isRemote = isIP(member.host) !== 0 && !/^(127\.|0\.0\.0\.0$|::1?$)/.test(member.host);
  return `hostname = "${member.host}"
data_dir = ${at("data")}
[http]
  bind-address = "${member.host}:${member.apiPort}"
  log-enabled = false
  ${isRemote ? 'anonymous-access = "unrestricted"' : ""}
  ${options.http ?? ""}
[cluster]
  bind-address = "${member.host}:${member.gossipPort}"
  ${options.cluster ?? ""}
[rpc]
  bind-address = "${member.host}:${member.rpcPort}"
  ${options.rpc ?? ""}
[storage]
  boltdb = ${at("kapacitor.db")}
[replay]
  dir = ${at("replay")}
[task]
  dir = ${at("tasks")}
[load]
  enabled = false
  dir = ${at("load")}
[logging]
  file = "STDERR"
  level = "INFO"
[reporting]
  enabled = false
${influx}
${options.config ?? ""}
`;
}

export interface CommandResult {
  readonly stdout: string;
  readonly stderr: string;
  /** `null` if a signal ended the command. */
  readonly code: number | null;
}

/** Runs the binary like a user would: `cli("kapacitor", "-url", …)`. */
export function cli(...args: string[]): CommandResult {
  const run = Bun.spawnSync([BINARY, ...args], { stdin: "ignore" });
  return { stdout: run.stdout.toString(), stderr: run.stderr.toString(), code: run.exitCode };
}

/** Like `cli`, but throws with the output if the command fails. */
export function mustRun(...args: string[]): string {
  const { stdout, stderr, code } = cli(...args);
  if (code !== 0) throw new Error(`kapacitor ${args.join(" ")}: exit ${code}\n${stdout}${stderr}`);
  return stdout;
}

/** Forms or extends a cluster as InfluxData's guide does. `member list` is the owner's consent. */
export function addMember(
  first: Pick<Member, "url">,
  added: Pick<Member, "url" | "rpcAddress">,
): void {
  mustRun("kapacitorctl", "member", "list", "-url", added.url);
  mustRun("kapacitorctl", "member", "add", "-url", first.url, added.rpcAddress);
}

/** Creates an administrator as the server's owner. */
export function addAdmin(url: string, name: string, password: string): void {
  mustRun("kapacitor", "-url", url, "user", "add", name, "-admin", "-password", password);
}

/** Runs the binary asynchronously, so that servers in this process keep responding. */
export async function runWhileServing(...args: string[]): Promise<string> {
  const run = Bun.spawn([BINARY, ...args], { stdin: "ignore", stdout: "pipe", stderr: "pipe" });
  const [stdout, stderr, code] = await Promise.all([
    new Response(run.stdout).text(),
    new Response(run.stderr).text(),
    run.exited,
  ]);
  if (code !== 0) throw new Error(`kapacitor ${args.join(" ")}: exit ${code}\n${stdout}${stderr}`);
  return stdout;
}

/** A notification as the webhook saw it. */
export interface Notification {
  /** Arrival time, before any response delay. */
  readonly at: number;
  readonly id: string;
  readonly level: string;
  readonly time: string;
  readonly message: string;
  readonly body: unknown;
}

/** An HTTP receiver that records every request. */
export class Webhook {
  readonly received: Notification[] = [];
  readonly #server: Bun.Server<undefined>;
  /** The response status. */
  status = 200;
  /** The delay before each response. */
  delayMs = 0;
  /** The number of requests, including rejected ones. */
  requests = 0;
  /** Overrides `status` for the n-th request, counted from 1. */
  statusOf: ((request: number) => number) | undefined;
  /** Selects the requests that never get a response. */
  hangs: ((request: number) => boolean) | undefined;
  onReceive: (notification: Notification) => void;

  constructor(host: string, onReceive: Webhook["onReceive"] = () => {}) {
    this.onReceive = onReceive;
    this.#server = Bun.serve({
      hostname: host,
      port: 0,
      fetch: async (request) => {
        const at = performance.now();
        const body = (await request.json()) as Record<string, string>;
        this.requests++;
        if (this.hangs?.(this.requests) === true) return new Promise<never>(() => {});
        const status = this.statusOf?.(this.requests) ?? this.status;
        if (this.delayMs > 0) await Bun.sleep(this.delayMs);
        if (status < 300) {
          const { id = "", level = "", time = "", message = "" } = body;
          const notification = { at, id, level, time, message, body };
          this.received.push(notification);
          this.onReceive(notification);
        }
        return new Response(null, { status });
      },
    });
  }

  get url(): string {
    return `http://${this.#server.hostname}:${this.#server.port}/`;
  }

  async close(): Promise<void> {
    await this.#server.stop(true);
  }
}

/** The CPU task of the demo and of the end-to-end tests. */
export const CPU_TASK = `dbrp "telegraf"."autogen"

stream
    |from()
        .measurement('cpu')
        .where(lambda: "cpu" == 'cpu-total')
        .groupBy('host')
    |window()
        .period(10s)
        .every(10s)
        .align()
    |mean('usage_user')
        .as('mean')
    |eval(lambda: "mean" / 100.0)
        .as('share')
        .keep('mean', 'share')
    |alert()
        .id('cpu/{{ index .Tags "host" }}')
        .message('{{ .ID }} is {{ .Level }} at {{ index .Fields "mean" | printf "%0.1f" }} %')
        .warn(lambda: "mean" > 70.0)
        .crit(lambda: "share" > 0.9)
        .stateChangesOnly()
        .topic('cpu')
    |httpOut('cpu')
`;

export const BASE_TIME_MS = 1_700_000_000_000;
const VALUES = [95, 80, 20];
const LEVELS = ["CRITICAL", "WARNING", "OK"];

/**
 * Generates rounds of one point per host, with a level change in every round. A round's events are
 * raised when the next round closes its windows, so n rounds raise `(n − 1) × hosts` events.
 */
export class CpuFeed {
  readonly hosts: readonly string[];
  readonly #startMs: number;
  #round = 0;
  /** The time at which each event's point was written, by event key `id time level`. */
  readonly raised = new Map<string, number>();

  /** `startMs`: data time of the first round, a multiple of ten seconds. */
  constructor(hosts: number, startMs = BASE_TIME_MS) {
    this.#startMs = startMs;
    this.hosts = Array.from({ length: hosts }, (_, i) => `server${String(i + 1).padStart(2, "0")}`);
  }

  /** Line protocol of the next round; remembers which events it raises. */
  next(): string {
    const round = this.#round++;
    const atMs = this.#startMs + round * 10_000;
    if (round > 0) {
      const level = LEVELS[(round - 1) % LEVELS.length] ?? "";
      const time = new Date(atMs).toISOString().replace(".000Z", "Z");
      for (const host of this.hosts)
        this.raised.set(`cpu/${host} ${time} ${level}`, performance.now());
    }
    const value = VALUES[round % VALUES.length];
    return this.hosts
      .map((host) => `cpu,cpu=cpu-total,host=${host} usage_user=${value} ${atMs}000000\n`)
      .join("");
  }
}

/** Returns a notification's key in `CpuFeed.raised`. */
export function keyOf(notification: Notification): string {
  return `${notification.id} ${notification.time} ${notification.level}`;
}

/** Writes one body to a member. Throws unless the write is accepted. */
export async function write(base: string, body: string): Promise<void> {
  const answer = await fetch(`${base}/write?db=telegraf&rp=autogen`, { method: "POST", body });
  if (answer.status !== 204) throw new Error(`write: ${answer.status} ${await answer.text()}`);
}

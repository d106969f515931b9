/** The servers that get a Telegraf fleet beside Kapacitor, through the API that they all have. */

import { freePort, until } from "../../lab/lab.ts";
import type { RealProcess } from "../../lab/real-process.ts";
import { DATABASE } from "../bench-daemon.ts";
import { CPU_TICK_SECONDS, cpuSeconds } from "../bench-process.ts";
import { fleetRules } from "../fleet/rules.ts";
import type { AlertSink } from "./alert-sink.ts";
import { benchProcess, peerProcess } from "./peer-process.ts";

const QUIET_MS = 500;
const QUIET_BOUND_MS = 600_000;

export interface Server {
  readonly url: string;
  readonly pid: number;
}

const freeAddress = async (): Promise<string> => `127.0.0.1:${await freePort("127.0.0.1")}`;

export function startUpstream(stack: AsyncDisposableStack): Promise<Server> {
  return start(peerProcess("upstream", stack), [], {});
}

/** The release runs as a service, so that it applies its own runtime settings. */
export async function startRelease(binary: string, stack: AsyncDisposableStack): Promise<Server> {
  return start(benchProcess("release", binary, stack), ["kapacitord"], {
    KAPACITOR_CLUSTER_BIND_ADDRESS: await freeAddress(),
    KAPACITOR_RPC_BIND_ADDRESS: await freeAddress(),
  });
}

async function start(
  server: RealProcess,
  command: readonly string[],
  env: Readonly<Record<string, string>>,
): Promise<Server> {
  const address = await freeAddress();
  const config = `hostname = "127.0.0.1"
data_dir = "${server.path("data")}"
[http]
bind-address = "${address}"
log-enabled = false
[replay]
dir = "${server.path("replay")}"
[storage]
boltdb = "${server.path("kapacitor.db")}"
[task]
dir = "${server.path("tasks")}"
[load]
enabled = false
[logging]
file = "STDERR"
level = "ERROR"
[reporting]
enabled = false
[[influxdb]]
enabled = false
`;
  const url = `http://${address}`;
  await server.start({
    env,
    args: [...command, "-config", server.write("kapacitor.conf", config)],
    isUp: async () => (await fetch(`${url}/kapacitor/v1/ping`)).ok,
  });
  return { url, pid: server.pid };
}

export async function send({ url }: Server, path: string, body: string): Promise<void> {
  const response = await fetch(url + path, { method: "POST", body });
  const text = await response.text();
  if (!response.ok) throw new Error(`${url}${path}: ${response.status} ${text}`);
}

export async function defineRules(server: Server, { url }: AlertSink): Promise<void> {
  const task = { type: "stream", status: "enabled", dbrps: [{ db: DATABASE, rp: "autogen" }] };
  for (const [i, rule] of fleetRules(url).entries()) {
    const script = rule.replace(url, `${url}/${i}`);
    await send(server, "/kapacitor/v1/tasks", JSON.stringify({ ...task, id: `t${i}`, script }));
  }
}

/** Upstream answers a write before it has evaluated it. */
export async function untilQuiet({ pid }: Server): Promise<void> {
  const isQuiet = async (): Promise<boolean> => {
    const before = cpuSeconds(pid);
    await Bun.sleep(QUIET_MS);
    return cpuSeconds(pid) - before < 1.5 * CPU_TICK_SECONDS;
  };
  await until("the server has evaluated all points", isQuiet, QUIET_BOUND_MS);
}

/** Runs a peer in a temporary directory until the benchmark ends. */

import { rmSync } from "node:fs";
import { freePort } from "../../lab/lab.ts";
import { RealProcess } from "../../lab/real-process.ts";
import { atExit } from "../bench-process.ts";
import { type Peer, peerPath } from "./programs.ts";

export function peerProcess(peer: Peer, stack: AsyncDisposableStack): RealProcess {
  return benchProcess(peer, peerPath(peer), stack);
}

/** `output` is the flag that says where vmalert sends its alerts or samples. */
export async function startVmalert(
  stack: AsyncDisposableStack,
  directory: string,
  sourceUrl: string,
  output: string,
): Promise<RealProcess> {
  const vmalert = peerProcess("vmalert", stack);
  const address = `127.0.0.1:${await freePort("127.0.0.1")}`;
  const rules = [`-rule=${directory}/rules/*.yml`, `-datasource.url=${sourceUrl}`];
  await vmalert.start({
    args: [...rules, output, `-httpListenAddr=${address}`, "-loggerLevel=ERROR"],
    isUp: async () => (await fetch(`http://${address}/health`)).ok,
  });
  return vmalert;
}

export function benchProcess(name: string, path: string, stack: AsyncDisposableStack): RealProcess {
  const running = new RealProcess(name, path);
  const keep = atExit(() => {
    if (running.pid > 0) process.kill(running.pid, "SIGKILL");
    rmSync(running.directory, { recursive: true, force: true });
  });
  stack.defer(keep);
  return stack.adopt(running, () => running.close());
}

/** Runs a peer in a temporary directory until the benchmark ends. */

import { rmSync } from "node:fs";
import { RealProcess } from "../../lab/real-process.ts";
import { atExit } from "../bench-process.ts";
import { type Peer, peerPath } from "./programs.ts";

export function peerProcess(peer: Peer, stack: AsyncDisposableStack): RealProcess {
  return benchProcess(peer, peerPath(peer), stack);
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

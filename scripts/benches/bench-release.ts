/**
 * Runs a round of a benchmark on a released binary. The binary is fixed when `lab.ts` loads, so the
 * round needs a process of its own. As a program: `bench-release.ts NAME SCALE MEMBERS PEERS`.
 */

import { resolve } from "node:path";
import type { Figures } from "./bench-figures.ts";
import { givenPeers, usePeers } from "./peers/programs.ts";

export async function roundOfRelease(
  binary: string,
  name: string,
  scale: number,
  members: number,
): Promise<Figures> {
  const args = [name, `${scale}`, `${members}`, JSON.stringify(givenPeers())];
  const round = Bun.spawn([process.execPath, import.meta.path, ...args], {
    env: { ...process.env, KAPACITOR_BINARY: resolve(binary) },
    stdout: "pipe",
    stderr: "inherit",
  });
  const [text, code] = await Promise.all([new Response(round.stdout).text(), round.exited]);
  if (code !== 0) throw new Error(`the round on ${binary} failed`);
  return JSON.parse(text) as Figures;
}

async function main([name, scale, members, peers = "{}"]: readonly string[]): Promise<void> {
  usePeers(JSON.parse(peers));
  const { MEASUREMENTS } = await import("./bench-run.ts");
  const bench = MEASUREMENTS.find((one) => one.name === name);
  console.log(JSON.stringify(await bench?.run(Number(scale), Number(members))));
  process.exit();
}

// Not awaited, because `bench-run.ts` imports this module.
if (import.meta.main) void main(process.argv.slice(2));

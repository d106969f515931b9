/** Finds the programs that the benchmarks run beside Kapacitor, by a flag or on the PATH. */

import { resolve } from "node:path";
import { ALERTMANAGER, programPath } from "../../lab/real-server.ts";

const PEERS = {
  upstream: { command: "kapacitord", flag: "version", version: /^Kapacitor OSS (?!.*API)[^(]*\b/m },
  alertmanager: {
    command: ALERTMANAGER,
    flag: "--version",
    version: /^alertmanager, version \S*/m,
  },
  // A build from source prints an empty line.
  vmalert: { command: "vmalert", flag: "-version", version: /\S*v\d+\.\d+\S*|^\n$/ },
} as const;

export type Peer = keyof typeof PEERS;

export const PEER_ARGUMENTS = {
  "--upstream": "the kapacitord of InfluxData Kapacitor, if it is not on the PATH",
  "--alertmanager": "the Alertmanager binary, if it is not on the PATH",
  "--vmalert": "the vmalert binary, if it is not on the PATH",
} as const;

let given: Readonly<Partial<Record<Peer | "release", string>>> = {};

export function usePeers(paths: typeof given): void {
  given = paths;
}

/** The paths that flags have given, for `usePeers` in another process. */
export function givenPeers(): Readonly<Record<string, string | undefined>> {
  return Object.fromEntries((Object.keys(PEERS) as Peer[]).map((peer) => [peer, given[peer]]));
}

/** The binary of `--release`. */
export function releasePath(): string | undefined {
  return given.release === undefined ? undefined : resolve(given.release);
}

export function peerPath(peer: Peer): string {
  const command = given[peer] ?? PEERS[peer].command;
  return programPath(command) ?? command;
}

/** Returns `undefined` if the program is missing, or is another one, such as our own `kapacitord`. */
export function peerVersion(peer: Peer): string | undefined {
  const path = programPath(peerPath(peer));
  if (path === null) return undefined;
  const { stdout, stderr } = Bun.spawnSync([path, PEERS[peer].flag]);
  return PEERS[peer].version.exec(`${stdout}${stderr}`)?.[0];
}

export function missingPeer(peer: Peer): string | undefined {
  return peerVersion(peer) === undefined
    ? `${peerPath(peer)} is missing or is not the expected program; name it with --${peer}`
    : undefined;
}

export function peerVersions(): readonly string[] {
  return (Object.keys(PEERS) as Peer[]).flatMap((peer) => peerVersion(peer) ?? []);
}

/** The configuration of a member, and what the membership core makes of it. */

import type { Log } from "#lib/log.ts";
import { rolesWithWords } from "./capabilities/peer-capabilities.ts";
import { rolesWithData } from "./data-role.ts";
import { BEAT_MS } from "./limits.ts";
import type { Address } from "./ports.ts";
import { LAN, type SwimOptions, soundOptions } from "./swim/options.ts";
import { rolesWithZone } from "./zone-role.ts";

/** Packet size when an address is IPv6: its smallest link carries 1,280 bytes. */
const PACKET_MAX_V6 = 1_200;

/** The settings of `[cluster]`, `[rpc]` and `[alert]` that matter here; `config/cluster-settings.ts` makes them. */
export interface ClusterOptions {
  readonly gossipBind: Address;
  /** `host:port` texts that other members get. Port 0 means the bound one. */
  readonly gossipAdvertise: string;
  readonly rpcAdvertise: string;
  readonly apiAdvertise: string;
  readonly roles: readonly string[];
  readonly zone: string;
  /** Where InfluxDBs send this member their points, `host:port`; absent: its API. */
  readonly dataAddresses?: readonly string[];
  /** Settings that differ from the LAN profile. */
  readonly protocol: Partial<SwimOptions>;
  readonly encryptionKeys: readonly Uint8Array[];
  readonly acceptPlain: boolean;
  readonly redundancy: number;
}

/** The roles that this member announces. */
export function rolesToTell({
  apiAdvertise,
  dataAddresses = [],
  roles,
  zone,
}: ClusterOptions): readonly string[] {
  const known = rolesWithWords(rolesWithZone(roles, zone));
  return rolesWithData(known, dataAddresses, apiAdvertise);
}

/** The numbers that the core runs with. */
export function swimOptions(options: ClusterOptions, log: Log): SwimOptions {
  const v6 = [options.gossipBind.host, options.gossipAdvertise].some(
    (text) => text.includes("::") || text.startsWith("["),
  );
  const packetMax = v6 ? PACKET_MAX_V6 : LAN.packetMax;
  const sound = soundOptions({
    ...LAN,
    probeStepMs: BEAT_MS,
    packetMax,
    ...options.protocol,
  });
  if (sound.raised) {
    log.warn("probe-timeout is more than half of probe-interval; interval raised", {
      probe_interval_ms: sound.options.probeIntervalMs,
    });
  }
  return sound.options;
}

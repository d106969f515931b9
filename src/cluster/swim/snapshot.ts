/**
 * The membership snapshot on disk: this member's cluster identity and all members that it knows.
 *
 * The snapshot is one human-readable JSON file that is replaced atomically. `nextStart` derives a
 * boot number and an incarnation that exceed anything that the previous process may have announced
 * before a crash.
 */

import { isRecord } from "#lib/is-record.ts";
import type { Random } from "#lib/random.ts";
import { INCARNATION_RESERVE } from "../limits.ts";
import { formatHostPort, parseIp, splitHostPort } from "../messages/ip.ts";
import { DEAD, LEFT, type Profile, REMOVED, type Reason } from "../messages/message.ts";
import type { SyncEntry } from "../messages/sync.ts";
import type { MemberId } from "../ports.ts";
import { parseMemberId } from "../transport/hello.ts";

export interface Snapshot {
  readonly clusterId: string;
  readonly initialized: boolean;
  readonly epoch: number;
  readonly joined: number;
  /** A reservation: no higher incarnation has ever been announced. */
  readonly incarnation: number;
  readonly boot: bigint;
  /** All members except the local one. */
  readonly entries: readonly SyncEntry[];
}

/** A table entry as JSON. Join offers use the same format. */
export interface EntryJson {
  readonly id: string;
  readonly rank: number;
  readonly epoch: number;
  readonly incarnation?: number;
  readonly reason?: string;
  readonly remover?: string;
  readonly boot?: string;
  readonly gossip?: string;
  readonly gossipText?: string;
  readonly rpc?: string;
  readonly api?: string;
  readonly roles?: readonly string[];
  readonly protocol?: readonly number[];
  readonly redundancy?: number;
  readonly joined?: number;
  readonly reclaimed?: boolean;
}

const FORMAT = 1;

export function encodeSnapshot(snapshot: Snapshot): Uint8Array {
  const { clusterId, initialized, epoch, joined, incarnation } = snapshot;
  const members = snapshot.entries.map(entryToJson);
  const boot = snapshot.boot.toString(16);
  return new TextEncoder().encode(
    `${JSON.stringify({ format: FORMAT, clusterId, initialized, epoch, joined, incarnation, boot, members })}\n`,
  );
}

/** Throws if the file is invalid, which aborts startup. */
export function decodeSnapshot(bytes: Uint8Array): Snapshot {
  const json: unknown = JSON.parse(new TextDecoder().decode(bytes));
  const fields = record(json, "membership file");
  if (fields["format"] !== FORMAT) throw new Error("membership file has an unknown format");
  const members = fields["members"];
  if (!Array.isArray(members)) throw new Error("membership file: members must be a list");
  return {
    clusterId: string(fields, "clusterId"),
    initialized: fields["initialized"] === true,
    epoch: integer(fields, "epoch"),
    joined: integer(fields, "joined"),
    incarnation: integer(fields, "incarnation"),
    boot: hex(fields, "boot"),
    entries: members.map(entryFromJson),
  };
}

export function entryToJson(entry: SyncEntry): EntryJson {
  if (entry.rank === REMOVED) {
    return { id: entry.id, rank: entry.rank, epoch: entry.epoch, remover: entry.remover };
  }
  const { profile, version, rank, reason } = entry;
  return {
    id: profile.id,
    rank,
    epoch: version.epoch,
    incarnation: version.incarnation,
    reason,
    boot: profile.boot.toString(16),
    gossip: formatHostPort(profile.gossip),
    gossipText: profile.gossipText,
    rpc: profile.rpc,
    api: profile.api,
    roles: profile.roles,
    protocol: [profile.protocolMin, profile.protocolMax],
    redundancy: profile.redundancy,
    joined: profile.joined,
    ...(profile.reclaimed ? { reclaimed: true } : {}),
  };
}

/** Throws if the input is not a valid entry. */
export function entryFromJson(input: unknown): SyncEntry {
  const json = record(input, "member");
  const id = memberId(json, "id");
  const rank = integer(json, "rank");
  const epoch = integer(json, "epoch");
  if (rank === REMOVED) return { rank, epoch, id, remover: memberId(json, "remover") };
  if (rank !== 0 && rank !== 1 && rank !== DEAD && rank !== LEFT)
    throw new Error("member: bad rank");
  const reason: Reason = json["reason"] === "refused" ? "refused" : "silent";
  const version = { epoch, incarnation: integer(json, "incarnation") };
  return { rank, version, reason, profile: profileFromJson(id, json) };
}

function profileFromJson(id: MemberId, json: Record<string, unknown>): Profile {
  const gossip = splitHostPort(string(json, "gossip"));
  if (gossip === undefined || parseIp(gossip.host) === undefined) {
    throw new Error("member: gossip address is not literal");
  }
  const roles = json["roles"];
  const protocol = json["protocol"];
  if (!Array.isArray(roles) || !roles.every((role) => typeof role === "string")) {
    throw new Error("member: roles must be texts");
  }
  if (!Array.isArray(protocol)) throw new Error("member: protocol must be a list");
  return {
    id,
    boot: hex(json, "boot"),
    gossip,
    gossipText: string(json, "gossipText"),
    rpc: string(json, "rpc"),
    api: string(json, "api"),
    roles,
    protocolMin: Number(protocol[0]) & 255,
    protocolMax: Number(protocol[1]) & 255,
    redundancy: integer(json, "redundancy") & 0xffff,
    joined: integer(json, "joined"),
    tcpOnly: false,
    leaving: false,
    reclaimed: json["reclaimed"] === true,
  };
}

/**
 * The boot number and incarnation of a new process. They must be on disk before the first packet is
 * sent.
 */
export interface StartNumbers {
  readonly boot: bigint;
  readonly incarnation: number;
  /** The value to store as `Snapshot.incarnation`. */
  readonly reserved: number;
}

/**
 * `last` holds the values from disk, if any. The result exceeds them even if the wall clock has
 * moved back.
 */
export function nextStart(
  last: { readonly boot: bigint; readonly incarnation: number } | undefined,
  wallMs: number,
  random: Random,
): StartNumbers {
  const jitter = BigInt(random.below(65536));
  const fresh = (BigInt(Math.max(0, Math.floor(wallMs))) << 16n) | jitter;
  // Add a random offset: several processes may start from copies of one disk, and must not derive
  // the same encryption key.
  const boot = last !== undefined && fresh <= last.boot ? last.boot + 1n + jitter : fresh;
  const incarnation = (last?.incarnation ?? 0) + 1;
  return { boot, incarnation, reserved: incarnation + INCARNATION_RESERVE };
}

function record(input: unknown, what: string): Record<string, unknown> {
  if (!isRecord(input)) {
    throw new Error(`${what} must be an object`);
  }
  return input as Record<string, unknown>;
}

/** Maximum string length, because the wire format has a one-byte length prefix. */
const TEXT_MAX = 255;

function string(json: Record<string, unknown>, field: string): string {
  const value = json[field];
  if (typeof value !== "string" || value.length > TEXT_MAX)
    throw new Error(`${field} must be a text`);
  return value;
}

function integer(json: Record<string, unknown>, field: string): number {
  const value = json[field];
  if (typeof value !== "number" || !Number.isInteger(value) || value < 0 || value > 0xffffffff) {
    throw new Error(`${field} must be a whole number`);
  }
  return value;
}

function hex(json: Record<string, unknown>, field: string): bigint {
  const value = json[field];
  if (typeof value !== "string" || !/^[0-9a-f]{1,16}$/.test(value)) {
    throw new Error(`${field} must be a hexadecimal number`);
  }
  return BigInt(`0x${value}`);
}

function memberId(json: Record<string, unknown>, field: string): MemberId {
  const value = json[field];
  const id = typeof value === "string" ? parseMemberId(value) : undefined;
  if (id === undefined) throw new Error(`${field} must be a member ID`);
  return id;
}

/**
 * Single measurements of the membership protocol in a simulated cluster: what `figures.ts` holds against the
 * specification. All times are virtual milliseconds unless named otherwise.
 *
 * Sealed packets by their length, real codec bytes, links of 0.1 ms. A member that is killed comes back with its disk, so that
 * a cluster is formed once and measured many times.
 */

import { heapStats } from "bun:jsc";
import { ByteReader } from "#cluster/messages/bytes.ts";
import { DEAD, LEFT, type Rank, SUSPECT } from "#cluster/messages/message.ts";
import { readRecord } from "#cluster/messages/registry.ts";
import type { MemberId } from "#cluster/ports.ts";
import type { SwimOptions } from "#cluster/swim/options.ts";
import { HEADER_BYTES } from "#cluster/swim/packets/packet.ts";
import { encodeSnapshot } from "#cluster/swim/snapshot.ts";
import { LARGE } from "#scripts/lab/small-heap.ts";
import { fakeCrypto } from "../world/fake-crypto.ts";
import { GossipCluster } from "../world/gossip-cluster.ts";
import { CALM } from "../world/network.ts";
import type { SimMember } from "../world/sim-member.ts";

/** Bytes of a seal at the end of a packet. */
const SEAL = 16;
/** For a leaving member to hand over its work, as in the simulated operator's `stop`. */
const HANDOVER_MS = 200;
/** Room for the longest thing that is waited for. */
const WAIT_MAX_MS = 120_000;

export interface Formed {
  readonly cluster: GossipCluster;
  readonly formMs: number;
}

/** A cluster formed by everybody joining through the first member at once, and calm again. */
export function formed(n: number, seed: number, options: Partial<SwimOptions> = {}): Formed {
  const keys = [new Uint8Array(32)];
  const cluster = new GossipCluster(n, { seed, keys, crypto: fakeCrypto, disks: false, options });
  cluster.world.network.faults = { ...CALM, delayMean: 0 };
  const formMs = cluster.form(60_000);
  calm(cluster);
  return { cluster, formMs };
}

/** Runs until nobody has news. */
export function calm(cluster: GossipCluster): void {
  const quiet = (): boolean => cluster.members.every((m) => (m.swim?.sizes.queue ?? 0) === 0);
  // Large clusters collect garbage between phases, to stay within 2 GB.
  if (cluster.members.length >= LARGE) Bun.gc(true);
  const end = cluster.clock.now + WAIT_MAX_MS;
  while (!quiet() && cluster.clock.now < end) cluster.run(250);
  cluster.run(1_000);
  if (cluster.members.length >= LARGE) Bun.gc(true);
}

export interface Spread {
  /** Until half of the others, and all of them, know. */
  readonly halfMs: number;
  readonly allMs: number;
}

/** Changes a member's profile, and returns its new API address, which identifies the update. */
function update(cluster: GossipCluster, member: SimMember): string {
  const api = `update:${Math.round(cluster.clock.now)}`;
  member.input({ kind: "profile", change: { api } });
  return api;
}

/** Measures how an update from a random member spreads. Throws unless it reaches every member. */
export function spread(cluster: GossipCluster): Spread {
  cluster.run(1_000 + 1_000 * cluster.random.float());
  const others = cluster.members.length - 1;
  const began = cluster.clock.now;
  const origin = randomMember(cluster);
  const api = update(cluster, origin);
  const delays = new Map<SimMember, number>();
  const before = cluster.onStep;
  cluster.onStep = (member) => {
    if (member === origin || delays.has(member)) return;
    if (member.swim?.entry(origin.swim.id)?.profile?.api === api)
      delays.set(member, cluster.clock.now - began);
  };
  cluster.until(() => delays.size === others, WAIT_MAX_MS);
  cluster.onStep = before;
  const sorted = [...delays.values()];
  return { halfMs: sorted[Math.ceil(others / 2) - 1], allMs: sorted[others - 1] };
}

export interface Reach {
  /** Share of the updates that did not reach every member. */
  readonly missed: number;
  /** The highest number of times that one member sent one update. */
  readonly sendsMax: number;
}

/** Short enough for several updates to share a packet. */
const UPDATE_EVERY_MS = 50;

/** Sends updates at the given loss, and counts those that datagrams did not bring to everybody. */
export function reach(cluster: GossipCluster, updates: number, loss: number): Reach {
  const { network } = cluster.world;
  const { length } = cluster.members;
  const informed = new Map<string, Set<SimMember>>();
  const sends = new Map<string, number>();
  network.faults = { ...network.faults, loss };
  const before = cluster.onStep;
  cluster.onStep = (member, input) => {
    if (input.kind !== "datagram") return;
    for (const { profile } of aliveRecords(cluster, input.bytes))
      informed.get(profile.api)?.add(member);
  };
  network.onDatagram = (from, bytes) => {
    for (const { profile, version } of aliveRecords(cluster, bytes)) {
      const key = `${from.index} ${profile.api} ${version.incarnation}`;
      if (informed.has(profile.api)) sends.set(key, (sends.get(key) ?? 0) + 1);
    }
  };
  for (let i = 0; i < updates; i++) {
    // A member's next update would replace its previous one in the queues.
    if (i % length === 0) calm(cluster);
    const member = cluster.at(i % length);
    informed.set(update(cluster, member), new Set([member]));
    cluster.run(UPDATE_EVERY_MS);
  }
  calm(cluster);
  network.onDatagram = () => {};
  network.faults = { ...network.faults, loss: 0 };
  cluster.onStep = before;
  const missed = [...informed.values()].filter(({ size }) => size < length).length / updates;
  return { missed, sendsMax: [...sends.values()].reduce((a, b) => Math.max(a, b), 0) };
}

/** Random moments looked at for `probesUntilHit`. */
const MOMENTS = 5_000;

/** Of every member's probes after a random moment: the first that goes to a given member, counted from 1; mean. */
export function probesUntilHit(cluster: GossipCluster, forMs: number): number {
  const { network, ids } = cluster.world;
  const probes = cluster.members.map((): { at: number; target: MemberId }[] => []);
  network.onDatagram = (from, bytes) => {
    const records = new ByteReader(bytes, HEADER_BYTES, bytes.length - SEAL);
    const record = readRecord(records, ids);
    // Padded packets explore the way beside a probe. Their first record is a ping, too, but they are no probes.
    if (record?.kind !== "ping" || records.left > 0) return;
    probes[from.index]?.push({ at: cluster.clock.now, target: record.target });
  };
  const began = cluster.clock.now;
  cluster.run(forMs);
  network.onDatagram = () => {};
  let sum = 0;
  for (let i = 0; i < MOMENTS; i++) {
    const moment = began + cluster.random.float() * forMs * 0.5;
    sum += firstHit(probes, randomMember(cluster).id, moment);
  }
  return sum / MOMENTS;
}

function firstHit(
  probes: readonly (readonly { readonly at: number; readonly target: MemberId }[])[],
  target: MemberId,
  moment: number,
): number {
  let first = Number.POSITIVE_INFINITY;
  for (const own of probes) {
    let low = 0;
    for (let high = own.length; low < high;) {
      const middle = (low + high) >> 1;
      if ((own[middle]?.at ?? 0) < moment) low = middle + 1;
      else high = middle;
    }
    for (let k = 0; k < first - 1 && low + k < own.length; k++) {
      if (own[low + k]?.target === target) first = k + 1;
    }
  }
  return first;
}

export interface Detection {
  readonly firstMs: number;
  readonly allMs: number;
}

/** From a failure until the first DEAD, and until it is dead in every view; the member comes back afterwards. */
export function detection(cluster: GossipCluster, how: "died" | "silent"): Detection {
  cluster.run(2_000 + 2_000 * cluster.random.float());
  const target = randomMember(cluster);
  const views = cluster.members.length - 1;
  const began = cluster.clock.now;
  let dead = 0;
  let firstMs = 0;
  const restore = watch(cluster, (_member, kind, id) => {
    if (kind !== "dead" || id !== target.id) return;
    if (++dead === 1) firstMs = cluster.clock.now - began;
  });
  target.disk = target.swim === undefined ? undefined : encodeSnapshot(target.swim.snapshot());
  target.crash(how === "silent");
  const allMs = cluster.until(() => dead >= views, WAIT_MAX_MS) - began;
  restore();
  target.start();
  cluster.until(() => cluster.allSeeAll(), WAIT_MAX_MS);
  calm(cluster);
  return { firstMs, allMs };
}

export interface Traffic {
  /** Per member and second: UDP with IP and UDP headers. */
  readonly bytes: number;
  readonly datagrams: number;
  /** Per member and second: frames of syncs. */
  readonly syncBytes: number;
  /** Inputs per member and second. */
  readonly steps: number;
}

/** Measures the traffic and steps of a cluster in which nothing happens. */
export function quietTraffic(cluster: GossipCluster, forMs: number): Traffic {
  const { network } = cluster.world;
  const n = cluster.members.length;
  const before = [
    network.bytes,
    network.datagrams,
    cluster.sum("frame-bytes-sent"),
    cluster.clock.steps,
  ];
  cluster.run(forMs);
  const after = [
    network.bytes,
    network.datagrams,
    cluster.sum("frame-bytes-sent"),
    cluster.clock.steps,
  ];
  const [bytes = 0, datagrams = 0, syncBytes = 0, steps = 0] = after.map(
    (value, i) => (value - (before[i] ?? 0)) / n / (forMs / 1_000),
  );
  return { bytes, datagrams, syncBytes, steps };
}

export interface Healing {
  readonly healMs: number;
  /** The busiest member's average while healing. */
  readonly datagramsPerSecond: number;
}

/** The time for which a smaller cluster stays cut after its halves have given each other up. */
const CUT_MS = 60_000;
/** Packets are counted over no less than this. */
const BUDGET_MS = 10_000;

/** Cuts the cluster into halves until each holds the other for dead, then heals it. */
export function healing(cluster: GossipCluster): Healing {
  const { members, world } = cluster;
  const half = members.length >> 1;
  world.network.halvedAt = half;
  const parted = (): boolean =>
    members.every((m) => liveOf(m) === (m.index < half ? half : members.length - half));
  const latest = cluster.clock.now + WAIT_MAX_MS;
  while (!parted()) {
    if (cluster.clock.now >= latest) throw new Error("the halves do not give each other up");
    cluster.run(1_000);
  }
  if (members.length < LARGE) cluster.run(CUT_MS);
  world.network.halvedAt = undefined;
  const before = members.map(sentBy);
  const began = cluster.clock.now;
  const healMs = cluster.until(() => allAlive(cluster), WAIT_MAX_MS) - began;
  cluster.run(Math.max(0, BUDGET_MS - healMs));
  const most = Math.max(...members.map((m, i) => sentBy(m) - (before[i] ?? 0)));
  return { healMs, datagramsPerSecond: most / ((cluster.clock.now - began) / 1_000) };
}

/** By where they were noticed, as Lifeguard's authors count: a slow member misjudges first of all others. */
export interface FalseDeaths {
  readonly healthy: number;
  readonly slow: number;
}

/** Deaths of members that are well, while four others need 200 ms per step and 1 % of the packets is lost. */
export function falseDeaths(cluster: GossipCluster, forMs: number): FalseDeaths {
  const { members, world } = cluster;
  world.network.faults = { ...world.network.faults, loss: 0.01 };
  const slow = new Set<MemberId>(members.slice(0, 4).map((member) => member.id));
  for (const member of members.slice(0, 4)) member.slowMs = 200;
  const last = { healthy: new Map<MemberId, number>(), slow: new Map<MemberId, number>() };
  const counts = { healthy: 0, slow: 0 };
  const restore = watch(cluster, (member, kind, id) => {
    if (kind !== "dead" || slow.has(id)) return;
    const where = slow.has(member.id) ? "slow" : "healthy";
    // One death is many changes, one at each member: those within a spread's time count once.
    const known = last[where].get(id);
    last[where].set(id, cluster.clock.now);
    if (known === undefined || cluster.clock.now - known >= 5_000) counts[where]++;
  });
  cluster.run(forMs);
  restore();
  return counts;
}

/** Pauses a member for so long, and counts suspicions and deaths of anybody in any view. */
export function pauseMarks(
  cluster: GossipCluster,
  pauseMs: number,
): { suspect: number; dead: number } {
  cluster.run(1_000 + 1_000 * cluster.random.float());
  const target = randomMember(cluster);
  const marks = { suspect: 0, dead: 0 };
  const restore = watch(cluster, (_member, kind) => {
    if (kind === "suspect" || kind === "dead") marks[kind]++;
  });
  target.pause();
  cluster.run(pauseMs);
  target.resume();
  calm(cluster);
  restore();
  return marks;
}

/** From the `member add` of a stranger until every view has it, and it everybody. */
export function joined(cluster: GossipCluster): number {
  cluster.run(1_000 + 1_000 * cluster.random.float());
  const member = cluster.newMember();
  member.start();
  const began = cluster.clock.now;
  cluster.join(cluster.at(0), member);
  const took = cluster.until(() => cluster.allSeeAll(), WAIT_MAX_MS) - began;
  calm(cluster);
  return took;
}

/** From a member's LEFT, its work being handed over, until every view has it as left; it comes back afterwards. */
export function left(cluster: GossipCluster): number {
  cluster.run(1_000 + 1_000 * cluster.random.float());
  const target = randomMember(cluster);
  const views = cluster.members.length - 1;
  let seen = 0;
  const restore = watch(cluster, (_member, kind, id) => {
    if (kind === "left" && id === target.id) seen++;
  });
  target.input({ kind: "leave" });
  cluster.run(HANDOVER_MS);
  const began = cluster.clock.now;
  target.input({ kind: "depart" });
  const took = cluster.until(() => seen >= views, WAIT_MAX_MS) - began;
  restore();
  target.disk = target.swim === undefined ? undefined : encodeSnapshot(target.swim.snapshot());
  target.crash(false);
  target.start();
  cluster.until(() => cluster.allSeeAll(), WAIT_MAX_MS);
  calm(cluster);
  return took;
}

export interface Memory {
  /** The size of the JavaScript heap, per member and per entry of its table. */
  readonly megabytesPerMember: number;
  readonly bytesPerEntry: number;
}

/** Memory of a cluster at rest, of the whole process with the simulator itself. */
export function memoryOf(cluster: GossipCluster): Memory {
  const n = cluster.members.length;
  Bun.gc(true);
  const { heapSize } = heapStats();
  return { megabytesPerMember: heapSize / 1e6 / n, bytesPerEntry: heapSize / n ** 2 };
}

type Watched = "suspect" | "dead" | "left";
type Watcher = (member: SimMember, kind: Watched, subject: MemberId) => void;
const WATCHED: Readonly<Partial<Record<Rank, Watched>>> = {
  [SUSPECT]: "suspect",
  [DEAD]: "dead",
  [LEFT]: "left",
};

/** Calls back for what members do; returns how to stop. */
function watch(cluster: GossipCluster, seen: Watcher): () => void {
  const before = cluster.onStep;
  cluster.onStep = (member, _input, actions) => {
    for (const action of actions) {
      if (action.kind === "change") {
        const kind = WATCHED[action.to];
        if (kind !== undefined) seen(member, kind, action.id);
      }
    }
  };
  return () => {
    cluster.onStep = before;
  };
}

function randomMember(cluster: GossipCluster): SimMember {
  return cluster.at(cluster.random.below(cluster.members.length));
}

function* aliveRecords(cluster: GossipCluster, packet: Uint8Array) {
  const records = new ByteReader(packet, HEADER_BYTES, packet.length - SEAL);
  while (records.left > 0) {
    const record = readRecord(records, cluster.world.ids);
    if (record?.kind === "alive") yield record;
  }
}

function sentBy(member: SimMember): number {
  return member.swim?.counters["datagrams-sent"] ?? 0;
}

/** Members a member holds for alive, itself included. */
function liveOf(member: SimMember): number {
  let live = 0;
  for (const entry of member.swim?.entries() ?? []) if (entry.rank === 0) live++;
  return live;
}

function allAlive(cluster: GossipCluster): boolean {
  const first = cluster.members[0];
  return first !== undefined && liveOf(first) === cluster.members.length && cluster.allSeeAll();
}

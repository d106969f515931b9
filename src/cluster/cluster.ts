/**
 * Membership as the rest of the daemon sees it: the `Membership` port over the core, real sockets and disk.
 *
 * Life: `load` reads the disk and reserves this start's numbers on it; `open` binds and goes on the air; `close` leaves
 * gracefully. Between `load` and `open` the view already exists, so that RPC can be built on it.
 * A member that is alone is silent: no packet leaves before an add. It leaves the gossip port to others until then, because
 * Prometheus has the same one.
 */

import type { Cancel } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import { type ClusterOptions, rolesToTell, swimOptions } from "./cluster-options.ts";
import { PathInquiry } from "./connectivity-check.ts";
import { Join } from "./join.ts";
import { HANDOVER_MS } from "./limits.ts";
import { loadSwim, type SwimSetup } from "./load-swim.ts";
import { clusterView, RANK_WORDS } from "./member-view.ts";
import { StepWaits } from "./membership-waiters.ts";
import { splitHostPort } from "./messages/ip.ts";
import { DEAD, REMOVED } from "./messages/message.ts";
import { OwnAddress } from "./own-address.ts";
import type { ClusterView, MemberId, Membership, Rpc } from "./ports.ts";
import type { Action, PathOutcome } from "./swim/io.ts";
import type { KeyReport } from "./swim/packets/key-ring.ts";
import type { Swim } from "./swim/swim.ts";
import { Runner } from "./swim-driver.ts";

/** For LEFT to be on its way, milliseconds; the core needs at most a second. */
const DEPART_MS = 1_500;

/** In the data directory of a member that has added others, or was added. */
const MET_FILE = "cluster.met";

export interface ClusterSetup extends SwimSetup {
  /** Persists `cluster.id` and re-links what hangs on it. Called when it differs, also at `load`. */
  readonly onClusterId: (id: string) => void | Promise<void>;
  /** Passes on pending work before leaving or being removed. */
  readonly handOver?: (why: "leaving" | "removed") => Promise<void>;
  /** A member was added and is alive: resolves when it holds what is replicated, rejects when it takes too long. */
  readonly caughtUp?: (member: MemberId) => Promise<void>;
  /** The reason why this member refuses to join a cluster that offers this token; undefined: it joins. Absent: it joins any. */
  readonly refusesJoin?: (token: string | undefined) => string | undefined;
  /** This member was removed from its cluster, and others live there. Called before the view shows it. */
  readonly onRemoved?: () => void;
  /** The process did not run for a while: alert sending holds. */
  readonly onStall?: (ms: number) => void;
  /** Another live process has this identity: this one must not answer for it any more. */
  readonly onDuplicate?: () => void;
  /** A hint from another member. */
  readonly onNote?: (kind: number, origin: MemberId, bytes: Uint8Array) => void;
}

export class Cluster implements Membership {
  readonly #setup: ClusterSetup;
  /** This start's boot number, for the HELLO of RPC. */
  readonly boot: bigint;
  readonly #swim: Swim;
  readonly #runner: Runner;
  readonly #listeners: ((view: ClusterView) => void)[] = [];
  readonly #address: OwnAddress;
  readonly #paths: PathInquiry;
  readonly #waits: StepWaits;
  #view: ClusterView | undefined;
  #join: Join | undefined;
  /** The reason why this member cannot add others; "" when it can. */
  #closedBecause = "";
  #knownClusterId: string;
  #cancelFollow: Cancel = () => {};
  #listening: Promise<void> | undefined;
  #onGone: () => void = () => {};
  #state: "loaded" | "open" | "closed" = "loaded";

  private constructor(setup: ClusterSetup, swim: Swim) {
    this.#setup = setup;
    this.#swim = swim;
    this.boot = swim.boot;
    this.#knownClusterId = setup.identity.clusterId;
    this.#runner = new Runner({
      swim,
      clock: setup.clock,
      log: setup.log,
      store: setup.store,
      onAction: (action) => this.#onAction(action),
      onStep: () => this.#waits.stepped(),
    });
    this.#waits = new StepWaits(setup.clock);
    this.#paths = new PathInquiry(this.#runner, setup.clock);
    this.#address = new OwnAddress(setup.options, swim, this.#runner, setup.log);
  }

  /** Throws `Error` when what is on disk is damaged or cannot be written. */
  static async load(setup: ClusterSetup): Promise<Cluster> {
    const cluster = new Cluster(setup, await loadSwim(setup));
    await cluster.#clusterIdChanged();
    return cluster;
  }

  /** The port bound for gossip; 0 before `open`. */
  get port(): number {
    return this.#address.port;
  }

  /** Local health score, 0 (well) … 7. */
  get health(): number {
    return this.#swim.health.score;
  }

  /** No other member is known. */
  get isAlone(): boolean {
    return this.#swim.table().length <= 1;
  }

  /**
   * Binds the gossip port when there are others, and goes on the air. Throws `Error` with one line when the port
   * is taken, a name does not resolve, or what we would advertise cannot be reached by our peers. While there are
   * none, that only keeps others from being added: most daemons stand alone and never need these addresses. So does
   * `unreachable`, why others cannot call us.
   */
  async open(rpc: Rpc, unreachable?: Error): Promise<void> {
    try {
      if (unreachable !== undefined) throw unreachable;
      if (await this.#isUnmet()) await this.#address.advertise();
      else await this.#listen();
      this.#openToOthers(rpc);
    } catch (error) {
      if (!this.isAlone) {
        await this.#runner.stop();
        throw error;
      }
      this.#runner.unbind();
      this.#closedBecause = errorMessage(error);
      this.#setup.log.warn("no members can be added", { err: this.#closedBecause });
    }
    this.#state = "open";
    this.#runner.input({ kind: "start" });
  }

  /** No other member has this one in its table. Any free port has to be bound to be known. */
  async #isUnmet(): Promise<boolean> {
    const { options, store } = this.#setup;
    if (!this.isAlone || options.gossipBind.port === 0) return false;
    return (await store.load(MET_FILE)) === undefined;
  }

  /** Binds the gossip port, once. The next start does so at once: another member may know this one after a crash. */
  #listen(): Promise<void> {
    this.#listening ??= this.#bind().catch((error: unknown) => {
      this.#listening = undefined;
      this.#runner.unbind();
      throw error;
    });
    return this.#listening;
  }

  async #bind(): Promise<void> {
    await this.#address.bind();
    await this.#address.advertise();
    await this.#setup.store.replace(MET_FILE, new Uint8Array());
  }

  #openToOthers(rpc: Rpc): void {
    const { clock } = this.#setup;
    this.#join = new Join({
      swim: this.#swim,
      clock,
      log: this.#setup.log,
      rpc,
      listen: () => this.#listen(),
      input: (input) => this.#runner.input(input),
      durable: (input) => this.#runner.durable(input),
      until: (holds, waitMs) => this.#waits.until(holds, waitMs),
      clusterIdChanged: () => this.#clusterIdChanged(),
      caughtUp: async (member) => this.#setup.caughtUp?.(member),
      handOver: (why) => this.#handOver(why),
      refuses: (token) => this.#setup.refusesJoin?.(token),
    });
    this.#cancelFollow = this.#address.follow(clock);
  }

  /** Leaves gracefully: says so, hands over, says LEFT, closes. */
  async close(): Promise<void> {
    if (this.#state !== "open") return this.kill();
    this.#runner.input({ kind: "leave" });
    await this.#handOver("leaving");
    let gone = false;
    this.#onGone = () => {
      gone = true;
    };
    this.#runner.input({ kind: "depart" });
    await this.#waits.until(() => gone, DEPART_MS);
    await this.kill();
  }

  /** Closes sockets and timers without a word, as a crash would. */
  async kill(): Promise<void> {
    this.#state = "closed";
    this.#cancelFollow();
    await this.#runner.stop();
    this.#waits.end();
  }

  view(): ClusterView {
    this.#view ??= clusterView(this.#swim);
    return this.#view;
  }

  onChange(listener: (view: ClusterView) => void): void {
    this.#listeners.push(listener);
  }

  async add(rpcAddress: string, token?: string): Promise<void> {
    if (splitHostPort(rpcAddress) === undefined) {
      throw new Error(`address ${JSON.stringify(rpcAddress)} is not host:port`);
    }
    await this.#opened().add(rpcAddress, token);
  }

  async remove(id: string): Promise<void> {
    await this.#opened().remove(id);
  }

  counters(): Readonly<Record<string, number>> {
    return { ...this.#swim.counters, ...this.#runner.counters };
  }

  /** Was this member taken out of our cluster? For RPC's HELLO. */
  isRemoved(member: MemberId): boolean {
    return this.#swim.entry(member)?.rank === REMOVED;
  }

  /** Somebody says that we were removed: asks that member by gossip, whose answer carries the epoch. */
  checkRemoval(by: MemberId): void {
    this.#runner.input({ kind: "sync", with: by });
  }

  /** Do gossip datagrams and connections pass to this member? Takes 1.5 s at most. */
  checkPath(member: MemberId): Promise<PathOutcome> {
    return this.#paths.ask(member);
  }

  /** Milliseconds since a ping of this member came by datagram; `undefined` when none did. */
  pingAgeMs(member: MemberId): number | undefined {
    const at = this.#swim.pingHeardAt(member);
    return at === undefined ? undefined : this.#setup.clock.monoMs() - at;
  }

  /** Sends a hint to everybody; losing one must not matter. At most 512 bytes. */
  note(kind: number, bytes: Uint8Array): void {
    this.#runner.input({ kind: "note", noteKind: kind, bytes });
  }

  /** Reports the encryption keys that other members use for gossip. */
  keyReport(): KeyReport {
    return this.#swim.keyReport(this.#setup.clock.monoMs());
  }

  /** Live reload of keys, and of intervals, which hold from the next round on. Addresses need a restart. */
  reload({
    protocol,
    encryptionKeys: keys,
    acceptPlain,
  }: Pick<ClusterOptions, "protocol" | "encryptionKeys" | "acceptPlain">): void {
    const { options, log } = this.#setup;
    this.#runner.input({ kind: "options", options: swimOptions({ ...options, protocol }, log) });
    this.#runner.input({ kind: "keys", keys, acceptPlain });
  }

  /** InfluxDBs send this member their points elsewhere from now on. */
  tellDataAddresses(dataAddresses: readonly string[]): void {
    const roles = rolesToTell({ ...this.#setup.options, dataAddresses });
    if (Bun.deepEquals(roles, this.#swim.profile.roles)) return;
    this.#runner.input({ kind: "profile", change: { roles } });
  }

  #opened(): Join {
    if (this.#closedBecause !== "")
      throw new Error(`this member cannot add members: ${this.#closedBecause}`);
    if (this.#join === undefined || this.#state !== "open") throw new Error("cluster is not open");
    return this.#join;
  }

  #onAction(action: Action): void {
    const { log, onRemoved, onStall, onNote } = this.#setup;
    switch (action.kind) {
      case "view": {
        this.#view = undefined;
        const view = this.view();
        for (const listener of this.#listeners) listener(view);
        return;
      }
      case "change":
        log.info("member changed", {
          member: action.id,
          status: RANK_WORDS[action.to],
          ...(action.to === DEAD ? { reason: action.reason } : {}),
        });
        return;
      case "reset":
        log.warn("this member was removed from its cluster", { cluster: action.clusterId });
        if (action.othersGoOn) onRemoved?.();
        this.#clusterIdChanged().catch((error: unknown) =>
          log.error("cluster ID could not be saved", { err: errorMessage(error) }),
        );
        return;
      case "stalled":
        onStall?.(action.ms);
        return;
      case "note":
        onNote?.(action.noteKind, action.origin, action.bytes);
        return;
      case "duplicate":
        this.#setup.onDuplicate?.();
        return;
      case "checked":
        this.#paths.answered(action.check, action.outcome);
        return;
      case "gone":
        this.#onGone();
        return;
      default:
        return;
    }
  }

  async #clusterIdChanged(): Promise<void> {
    const { clusterId } = this.#swim;
    if (clusterId === this.#knownClusterId) return;
    this.#knownClusterId = clusterId;
    await this.#setup.onClusterId(clusterId);
  }

  async #handOver(why: "leaving" | "removed"): Promise<void> {
    const { handOver, clock, log } = this.#setup;
    if (handOver === undefined) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const cancel = clock.after(HANDOVER_MS, () => {
      log.warn("hand-over took too long", { duration_ms: HANDOVER_MS });
      resolve();
    });
    handOver(why)
      .catch((error: unknown) => log.warn("hand-over failed", { err: errorMessage(error) }))
      .finally(resolve);
    await promise;
    cancel();
  }
}

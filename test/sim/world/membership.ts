/** Gives the daemon's cluster services the membership and the RPC of a simulated member. */

import { Join } from "#cluster/join.ts";
import { memberView } from "#cluster/member-view.ts";
import { REMOVED } from "#cluster/messages/message.ts";
import type { ClusterView } from "#cluster/ports.ts";
import { PeerPool } from "#cluster/rpc/peer-pool.ts";
import type { Action } from "#cluster/swim/io.ts";
import type { Swim } from "#cluster/swim/swim.ts";
import { CALLS } from "#daemon/cluster/rpc-calls.ts";
import type { Registry } from "#daemon/member.ts";
import type { Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import type { Random } from "#lib/random.ts";
import { RpcWires, rpcPort } from "./rpc-wires.ts";
import type { SimMember, World } from "./sim-member.ts";

const POLL_MS = 5;
const DEPART_MS = 1_500;

interface Deps {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  onRemoved(): void;
}

export class SimMembership {
  readonly rpc: PeerPool;
  readonly boot: bigint;
  readonly #member: SimMember;
  readonly #swim: Swim;
  readonly #deps: Deps;
  readonly #wires: RpcWires;
  readonly #listeners: ((view: ClusterView) => void)[] = [];
  #view: ClusterView | undefined;
  #join: Join | undefined;
  #isGone = false;

  constructor(world: World, member: SimMember, deps: Deps) {
    if (member.swim === undefined) throw new Error("the member is not running");
    this.#member = member;
    this.#swim = member.swim;
    this.#deps = deps;
    this.boot = member.swim.boot;
    this.#wires = new RpcWires(world, member, member.boot);
    this.rpc = new PeerPool(deps.clock, deps.random, deps.log, {
      bind: { host: "", port: rpcPort(member.address) },
      boot: this.boot,
      calls: CALLS,
      isRemoved: (id) => this.#swim.entry(id)?.rank === REMOVED,
      onRemoved: (by) => member.input({ kind: "sync", with: by }),
      sockets: this.#wires,
    });
  }

  open(registry: Registry): void {
    const member = this.#member;
    this.rpc.open(this);
    this.#join = new Join({
      ...this.#deps,
      swim: this.#swim,
      rpc: this.rpc,
      listen: () => Promise.resolve(),
      input: (input) => member.input(input),
      durable: (input) =>
        new Promise((resolve) => {
          member.whenDurable(resolve);
          member.input(input);
        }),
      until: (holds, waitMs) => this.#until(holds, waitMs),
      clusterIdChanged: () => Promise.resolve(),
      rejectMember: () => Promise.resolve(undefined),
      caughtUp: async (other) => {
        if (!(await registry.syncWith(other, 30_000))) throw new Error("the tables still differ");
      },
      rejectJoin: () => undefined,
      handOver: (why) => registry.handOver(why),
    });
  }

  async add({ address }: SimMember): Promise<void> {
    await this.#join?.add(`${address.host}:${rpcPort(address)}`);
  }

  async remove({ id }: SimMember): Promise<void> {
    await this.#join?.remove(id);
  }

  /** Leaves in the same steps as `Cluster.close`. */
  async leave(handOver: () => Promise<void>): Promise<void> {
    this.#member.input({ kind: "leave" });
    await handOver();
    this.#member.input({ kind: "depart" });
    await this.#until(() => this.#isGone, DEPART_MS);
    await this.rpc.close();
  }

  view(): ClusterView {
    const { clusterId, id: localId, initialized } = this.#swim;
    this.#view ??= {
      clusterId,
      localId,
      initialized,
      members: [...this.#swim.entries()]
        .flatMap((entry) => memberView(entry) ?? [])
        .sort((a, b) => a.joined - b.joined || (a.id < b.id ? -1 : 1)),
    };
    return this.#view;
  }

  onChange(listener: (view: ClusterView) => void): void {
    this.#listeners.push(listener);
  }

  stepped(actions: readonly Action[]): void {
    let isRemoved = false;
    let hasNewView = false;
    for (const action of actions) {
      if (action.kind === "gone") this.#isGone = true;
      else if (action.kind === "reset") isRemoved ||= action.othersGoOn;
      else if (action.kind === "view") hasNewView = true;
    }
    if (isRemoved) this.#deps.onRemoved();
    if (!hasNewView) return;
    this.#view = undefined;
    for (const listener of this.#listeners) listener(this.view());
  }

  killed(): void {
    this.#wires.kill();
  }

  async #until(holds: () => boolean, waitMs: number): Promise<boolean> {
    for (let leftMs = waitMs; leftMs > 0 && !holds(); leftMs -= POLL_MS) {
      await new Promise<void>((resolve) => void this.#deps.clock.after(POLL_MS, resolve));
    }
    return holds();
  }
}

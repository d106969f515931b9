/** The members of one run, on virtual time, and the means to call and kill them. */

import { IdTable } from "#cluster/messages/member-id.ts";
import type { MemberId } from "#cluster/ports.ts";
import { LAN } from "#cluster/swim/options.ts";
import { systemCrypto } from "#cluster/transport/crypto.ts";
import { SeededRandom } from "#lib/random.ts";
import { uuid4 } from "#lib/uuid.ts";
import { CALM, Network } from "../world/network.ts";
import { Scheduler } from "../world/scheduler.ts";
import { SimMember, type World } from "../world/sim-member.ts";
import { Server, type ServerDeps } from "./server.ts";

const STEP_MS = 10;
const CALL_TIMEOUT_MS = 60_000;
/** Sends are held back for a while after a change of members. */
const SETTLE_MS = 8_000;

export class SimCluster {
  readonly clock = new Scheduler();
  readonly members: SimMember[] = [];
  readonly random: SeededRandom;
  readonly network: Network;

  constructor(seed: number, size: number, depsOf: (member: SimMember) => ServerDeps) {
    this.random = new SeededRandom(seed);
    const network = new Network(this.clock, new SeededRandom(seed ^ 0x5bd1e995));
    this.network = network;
    network.faults = {
      ...CALM,
      delayMin: 0.1 + this.random.float(),
      delayMean: this.random.float(),
    };
    const world: World = {
      clock: this.clock,
      network,
      crypto: systemCrypto,
      ids: new IdTable(),
      options: LAN,
      keys: [],
      seed,
      disks: true,
      onStep: () => {},
      program: (member) => new Server(world, member, depsOf(member)),
    };
    const uuid = (): MemberId => uuid4(this.random);
    for (let i = 0; i < size; i++) this.members.push(new SimMember(world, i, uuid(), uuid()));
  }

  form(members = this.members): void {
    for (const member of members) member.start();
    this.runUntil(() => this.ready().length === members.length);
    for (const other of members.slice(1)) this.call(({ membership }) => membership.add(other));
    if (members.length > 1) this.run(SETTLE_MS);
  }

  ready(): readonly SimMember[] {
    return this.members.filter((member) => serverOf(member)?.isReady === true);
  }

  run(ms: number): void {
    this.clock.runUntil(this.clock.now + ms);
  }

  runUntil(holds: () => boolean): void {
    const endMs = this.clock.now + CALL_TIMEOUT_MS;
    while (!holds()) {
      if (this.clock.now >= endMs) throw new Error("timed out in virtual time");
      this.run(STEP_MS);
    }
  }

  /** Runs `work` in a member's process, and advances time until it has finished. */
  call<T>(work: (server: Server) => Promise<T>, member = this.members[0]): T {
    const server = member && serverOf(member);
    if (server === undefined) throw new Error("the member is not running");
    let result: PromiseSettledResult<T> | undefined;
    member?.run(() => {
      void Promise.allSettled([work(server)]).then(([settled]) => {
        result = settled;
      });
    });
    this.runUntil(() => result !== undefined);
    if (result?.status !== "fulfilled") throw result?.reason;
    return result.value;
  }
}

export function serverOf({ program }: SimMember): Server | undefined {
  return program instanceof Server ? program : undefined;
}

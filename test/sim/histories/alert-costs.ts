/** A simulated cluster with one cluster task and one handler, which counts what its members do. */

import { sampleInputs } from "#agreement/calls/sample-inputs.ts";
import { decodeRpcFrame } from "#cluster/rpc/codec.ts";
import { FRAME_PREFIX, FrameSplitter, RPC_FRAMES } from "#cluster/transport/frame.ts";
import { silentLog } from "#lib/log.ts";
import { DBRP } from "./definitions.ts";
import { Receivers } from "./receivers.ts";
import { SimCluster, serverOf } from "./sim-cluster.ts";

const SCRIPT = `stream|from().measurement('cpu').groupBy('host')
  |alert().id('{{ index .Tags "host" }}').crit(lambda: "idle" < 10).stateChangesOnly().topic('cpu')`;
export const WRITE_EVERY_MS = 2_000;
const SETTLE_MS = 5_000;

/** The sums over all members. */
export class Costs {
  /** RPC frames and their bytes, without the periodic pings and input samples. */
  frames = 0;
  bytes = 0;
  pings = 0;
  commits = 0;
  /** The members that sent such a frame or wrote to their disk. */
  readonly members = new Set<number>();
}

/** When a member gets a point, in ms. `rank` is its place among the owners, and `random` is below 1. */
export type Order = (rank: number, random: number) => number;

export class MeteredCluster {
  readonly sim: SimCluster;
  readonly receivers: Receivers;
  /** All members, with the first owner of the topic first. */
  readonly ranking: readonly string[];
  alerts = 0;
  #costs = new Costs();

  /** The periodic full sync is off. */
  constructor(size: number, redundancy: number, isReceiverSlow = false) {
    const receivers = new Receivers(
      () => sim.clock.now,
      () => (isReceiverSlow ? "slow" : undefined),
    );
    const sim = new SimCluster(1, size, ({ index }) => ({
      receivers,
      log: silentLog,
      settings: { fullSyncIntervalMs: 86_400_000 },
      onStorageOperation: (name) => {
        if (!name.startsWith("commit to")) return;
        this.#costs.commits++;
        this.#costs.members.add(index);
      },
    }));
    this.sim = sim;
    this.receivers = receivers;
    for (const member of sim.members) member.redundancy = redundancy;
    sim.form();
    sim.call(async ({ tasks: { tasks, handlers } }) => {
      // With the ID of its topic, the task would run exactly on the owners.
      const task = { id: "load", script: SCRIPT, cluster: true, templateId: "", vars: {} };
      await tasks.create({ ...task, dbrps: [DBRP], status: "enabled" });
      const options = { name: "h" };
      await handlers.create({ id: "h", topic: "cpu", kind: "receiver", match: "", options }, true);
    });
    sim.run(SETTLE_MS);
    this.ranking = sim.call(async ({ cluster }) => cluster.ownership.owners("cpu")).ranking;
    sim.network.onRpcWrite = ({ index }, bytes) => this.#count(index, bytes);
  }

  costsOf(work: () => void): Costs {
    const costs = new Costs();
    this.#costs = costs;
    work();
    this.#costs = new Costs();
    return costs;
  }

  /** Writes points that raise `alerts` new alerts to every member, and waits until they are sent. */
  write(order: Order, alerts = 1): void {
    const { sim } = this;
    const time = Math.floor((sim.members[0]?.wallOffsetMs ?? 0) + sim.clock.now);
    const line = (): string => `cpu,host=server-${++this.alerts} idle=3 ${time}`;
    const body = new TextEncoder().encode(Array.from({ length: alerts }, line).join("\n"));
    for (const member of sim.members) {
      const deliver = () => void serverOf(member)?.engine.write({ ...DBRP, precision: "ms", body });
      const delayMs = order(this.ranking.indexOf(member.id), sim.random.float());
      sim.clock.after(delayMs, () => member.run(deliver));
    }
    sim.run(WRITE_EVERY_MS);
  }

  /** A write has only whole frames, and the simulator does not encrypt them. */
  #count(member: number, bytes: Uint8Array): void {
    const splitter = new FrameSplitter(RPC_FRAMES);
    splitter.trust();
    splitter.push(bytes, (body) => {
      const { kind, type, payload } = decodeRpcFrame(body);
      if (kind === "ping") this.#costs.pings++;
      if (kind === "ping" || kind === "pong") return;
      if (type === sampleInputs.number || Buffer.from(payload).includes('{"wallMs":')) return;
      this.#costs.frames++;
      this.#costs.bytes += FRAME_PREFIX + body.length;
      this.#costs.members.add(member);
    });
  }
}

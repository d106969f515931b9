/** A cluster of real members with a redundancy of 3, and what a steady load and alerts cost it. */

import { until } from "../../lab/lab.ts";
import { BenchDaemon } from "../bench-daemon.ts";
import type { Figures } from "../bench-figures.ts";
import type { Receiver } from "../bench-receiver.ts";

export const REDUNDANCY = 3;
export const SETTLE_BOUND_MS = 600_000;

/** A load that repeats in periods of equal work. */
export interface PeriodicLoad {
  readonly periodMs: number;
  /** The number of notifications that `fire` causes. */
  readonly alerts: number;
  /** Runs one more period. Returns false if the members did more or less than its work. */
  period(): Promise<boolean>;
  /** Makes further alerts fire from the next period on. */
  fire(): void;
}

export class BenchCluster implements AsyncDisposable {
  readonly members: readonly BenchDaemon[];
  readonly first: BenchDaemon;
  readonly #stack: AsyncDisposableStack;

  private constructor(first: BenchDaemon, others: BenchDaemon[], stack: AsyncDisposableStack) {
    this.first = first;
    this.members = [first, ...others];
    this.#stack = stack;
  }

  static async start(size: number, config: string): Promise<BenchCluster> {
    await using stack = new AsyncDisposableStack();
    const start = async (): Promise<BenchDaemon> => {
      const environment = [
        `KAPACITOR_ALERT_REDUNDANCY=${REDUNDANCY}`,
        // A full sync would fall into a measurement by chance. `./scripts/bench traffic` counts it.
        "KAPACITOR_ALERT_FULL_SYNC_INTERVAL=24h",
      ];
      return stack.use(await BenchDaemon.start({ config, environment }));
    };
    const first = await start();
    const others: BenchDaemon[] = [];
    while (others.length + 1 < size) {
      const next = await start();
      await first.addMember(next);
      others.push(next);
    }
    return new BenchCluster(first, others, stack.move());
  }

  /** Returns one value of `/debug/vars` for each member. It is 0 where it is missing. */
  statistic(name: string, key: string): Promise<number[]> {
    const read = async (member: BenchDaemon): Promise<number> => {
      const { kapacitor } = (await member.request("/debug/vars")) as {
        readonly kapacitor: Record<string, { name: string; values: Record<string, number> }>;
      };
      return Object.values(kapacitor).find((one) => one.name === name)?.values[key] ?? 0;
    };
    return Promise.all(this.members.map(read));
  }

  /** Returns the CPU seconds that each member uses during `work`. */
  async cpuDuring(work: () => Promise<unknown>): Promise<readonly number[]> {
    const before = this.members.map((member) => member.cpuSeconds());
    await work();
    return this.members.map((member, i) => member.cpuSecondsSince(before[i] ?? 0));
  }

  /** Call it before any task is defined. It waits for `ms` twice, because joining takes a while. */
  async measureIdle(ms: number): Promise<Figures> {
    await Bun.sleep(ms);
    const used = sum(await this.cpuDuring(() => Bun.sleep(ms))) / this.members.length;
    return { "% of a core, idle member": (100_000 * used) / ms };
  }

  /**
   * Measures the load, and then two bursts of alerts. The first includes compiling the code for
   * alerts, which each member does once.
   */
  async measure(load: PeriodicLoad, receiver: Receiver): Promise<Figures> {
    await until("the whole load runs", () => load.period(), SETTLE_BOUND_MS);
    const steady = await this.#regularPeriod(load);
    const first = await this.#burst(load, receiver, steady);
    // Firing alerts make a period more expensive.
    const second = await this.#burst(load, receiver, await this.#regularPeriod(load));
    const percent = steady.map((seconds) => (100_000 * seconds) / load.periodMs);
    return {
      "% of a core, busiest member": Math.max(...percent),
      "% of a core, all members": sum(percent),
      "ms CPU per alert, busiest member": Math.max(...second),
      "ms CPU per alert, all members": sum(second),
      "ms CPU per alert of the first burst, all members": sum(first),
      "MiB peak": Math.max(...this.members.map((member) => member.memoryMiB("peak"))),
      "alerts twice": (await receiver.report()).received - 2 * load.alerts,
    };
  }

  /** Returns the CPU seconds of each member for a period without new alerts. */
  async #regularPeriod(load: PeriodicLoad): Promise<readonly number[]> {
    let [seconds, isRegular]: [readonly number[], boolean] = [[], false];
    const measure = async (): Promise<boolean> => {
      seconds = await this.cpuDuring(async () => {
        isRegular = await load.period();
      });
      return isRegular;
    };
    await until("the members keep up for a whole period", measure, SETTLE_BOUND_MS);
    return seconds;
  }

  /**
   * Runs whole periods until a burst has arrived. Returns each member's CPU time per alert beyond
   * that of regular periods, in ms.
   */
  async #burst(
    load: PeriodicLoad,
    receiver: Receiver,
    regular: readonly number[],
  ): Promise<readonly number[]> {
    const expected = (await receiver.report()).received + load.alerts;
    let periods = 0;
    const hasArrived = async (): Promise<boolean> => {
      await load.period();
      periods++;
      return (await receiver.report()).received >= expected;
    };
    load.fire();
    const used = await this.cpuDuring(() =>
      until(`${load.alerts} alerts arrive`, hasArrived, SETTLE_BOUND_MS),
    );
    return used.map(
      (seconds, i) => (1_000 * (seconds - periods * (regular[i] ?? 0))) / load.alerts,
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }
}

export const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

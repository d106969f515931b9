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
  /** Makes the alerts fire from the next period on. */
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
        "KAPACITOR_CLUSTER_SHARE_BY_DEFAULT=true",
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

  /**
   * Warms up, measures one regular period, and then whole periods until the alerts have arrived. The
   * cost of the alerts is what those periods need beyond the regular one.
   */
  async measure(load: PeriodicLoad, receiver: Receiver): Promise<Figures> {
    let [steady, isRegular]: [readonly number[], boolean] = [[], false];
    const measureSteady = async (): Promise<boolean> => {
      steady = await this.cpuDuring(async () => {
        isRegular = await load.period();
      });
      return isRegular;
    };
    await until("the whole load runs", () => load.period(), SETTLE_BOUND_MS);
    await until("the members keep up for a whole period", measureSteady, SETTLE_BOUND_MS);
    load.fire();
    let periods = 0;
    const firing = await this.cpuDuring(() =>
      until(
        `${load.alerts} alerts arrive`,
        async () => {
          await load.period();
          periods++;
          return (await receiver.report()).received >= load.alerts;
        },
        SETTLE_BOUND_MS,
      ),
    );
    const percent = steady.map((seconds) => (100_000 * seconds) / load.periodMs);
    const perAlert = firing.map(
      (seconds, i) => (1_000 * (seconds - periods * (steady[i] ?? 0))) / load.alerts,
    );
    return {
      "% of a core, busiest member": Math.max(...percent),
      "% of a core, all members": sum(percent),
      "ms CPU per alert, busiest member": Math.max(...perAlert),
      "ms CPU per alert, all members": sum(perAlert),
      "MiB peak": Math.max(...this.members.map((member) => member.memoryMiB("peak"))),
      "alerts twice": (await receiver.report()).received - load.alerts,
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }
}

export const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

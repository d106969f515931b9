/**
 * The only cases in which a cluster may differ from the reference server. `docs/cluster.md` and
 * `docs/partitions.md` state each of them. They follow from the plan alone, so that the product cannot
 * excuse itself, and none excuses a wrong final level or a lasting incident that nobody hears of.
 */

import { type Fault, type Plan, RECOVERY_MS, sentBy, type TaskPlan } from "./plan.ts";

/** The times at which level changes may be lost or false. */
export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

/** No generated rule of a plan with partitions needs more data to forget a gap. */
const MEMORY_MS = 100_000;

/** Members stop asking a peer that has not responded for this long. */
const SILENT_MS = 5_000;

/** The copies of a write reach all members within this time, and a member starts within it. */
const WRITE_MS = 100;

const DOWN = ["kill", "restart", "power off", "pause", "unplug"];
const LOSING = [...DOWN, "no data", "lost write"];
const LAGGING = ["trickle", "starve"];

const EXCEPTIONS: Record<string, (plan: Plan, task: TaskPlan, host: string) => Period[]> = {
  "no member gets every point on time"(plan) {
    if (plan.partitionOf) return [];
    const periods = Array.from({ length: plan.members }, (_, member) =>
      faultsOf(plan, [...LOSING, ...LAGGING], member).map(untilRecovered),
    );
    const starts = periods.flat().map(({ fromMs }) => fromMs);
    const isNoneLeft = (ms) => periods.every((own) => own.some((one) => includes(one, ms)));
    return starts.filter(isNoneLeft).map((fromMs) => ({ fromMs, toMs: Infinity }));
  },

  // Members do not copy each other's state then, so a window that misses its end keeps another phase.
  "every member has lost points, and one loses more"(plan, { script }) {
    if (!plan.gets || plan.partitionOf || !script.includes("|window()")) return [];
    const every = Number(/\.every\((\d+)s\)/.exec(script)?.[1]);
    const losses = [
      ...faultsOf(plan, ["no data", "lost write", "pause", "unplug"]),
      ...faultsOf(plan, ["kill", "restart", "power off"]).filter((one) =>
        missesWindowEnd(one, every),
      ),
    ];
    return losses.map(({ atMs }) => ({ fromMs: atMs, toMs: Infinity }));
  },

  "a member loses points while it is cut off from the others": (plan) =>
    faultsOf(plan, ["partition"]).flatMap((cut) =>
      faultsOf(plan, LOSING, cut.member)
        .filter((loss) => overlap(periodOf(loss), periodOf(cut)))
        .map((loss) => ({ fromMs: loss.atMs, toMs: untilRecovered(cut).toMs })),
    ),

  "a sender's timestamps go back while a member lacks points"(plan, _task, host) {
    if (!plan.sends) return [];
    const times = Array.from({ length: plan.seconds }, (_, second) =>
      sentBy(plan, host, second).map(({ time }) => ({ time, atMs: writeMs(second) })),
    ).flat();
    const steps = times.filter(({ time }, i) => time <= times[i - 1]?.time);
    return faultsOf(plan, LOSING).flatMap((fault) => {
      const { fromMs, toMs } = untilRecovered(fault);
      // Members need a few points to recognize a clock that was set back.
      const step = steps.find(({ atMs }) => includes({ fromMs: fromMs - 2_000, toMs }, atMs));
      return step ? { fromMs: Math.min(step.atMs, fromMs), toMs } : [];
    });
  },

  // Only a level change shows the phase, so a false recovery after the removal is not excused.
  "a removed partition takes the phase of a window or a sample with it"(plan, { script }, host) {
    const [removal] = faultsOf(plan, ["remove"]);
    if (!removal || !/\|sample\(|\.everyCount\(|\.every\(\d+s\)\|/.test(script)) return [];
    return secondsOf(plan)
      .filter(
        (one) =>
          1_000 * one > removal.atMs && plan.valueAt(host, one) !== plan.valueAt(host, one - 1),
      )
      .map((one) => ({ fromMs: 1_000 * one, toMs: 1_000 * one + MEMORY_MS }));
  },

  // The host's points wait for that member's response, while the other hosts advance the union.
  "a host moves just after a member of its old partition has stopped responding"(plan, task, host) {
    if (!plan.partitionOf || !task.script.includes("|union(")) return [];
    return faultsOf(plan, ["power off", "pause"]).flatMap(({ atMs, member }) =>
      secondsOf(plan)
        .filter((one) => plan.gets(member, host, one - 1) && !plan.gets(member, host, one))
        .map((one) => ({ fromMs: writeMs(one), toMs: writeMs(one) + MEMORY_MS }))
        .filter(({ fromMs }) =>
          includes({ fromMs: atMs - WRITE_MS, toMs: atMs + SILENT_MS }, fromMs),
        ),
    );
  },

  "a host pauses while its members cannot reach another partition"(plan, _task, host) {
    if (!plan.partitionOf) return [];
    const isSilent = (second) => sentBy(plan, host, second).length === 0;
    return faultsOf(plan, ["partition", "unplug"]).flatMap((cut) => {
      const seconds = secondsOf(plan);
      const silent = seconds.find(
        (one) => includes(untilRecovered(cut), 1_000 * one) && isSilent(one),
      );
      const resumed = seconds.find((one) => one > silent && !isSilent(one));
      return resumed === undefined
        ? []
        : { fromMs: 1_000 * resumed, toMs: 1_000 * resumed + MEMORY_MS };
    });
  },
};

/** Returns the periods in which a task's alert about a host may differ, each with its reason. */
export function excusedPeriods(
  plan: Plan,
  task: TaskPlan,
  host: string,
): (Period & { name: string })[] {
  // Kafka keeps every point until a member has read it.
  if (plan.kafka) return [];
  return Object.entries(EXCEPTIONS).flatMap(([name, periodsOf]) =>
    periodsOf(plan, task, host).map((period) => ({ ...period, name })),
  );
}

export function includes({ fromMs, toMs }: Period, ms: number): boolean {
  return fromMs <= ms && ms < toMs;
}

export function overlap(a: Period, b: Period): boolean {
  return a.fromMs < b.toMs && b.fromMs < a.toMs;
}

function faultsOf({ faults }: Plan, kinds: readonly string[], member?: number): Fault[] {
  return faults.filter((one) => kinds.includes(one.kind) && (member ?? one.member) === one.member);
}

function secondsOf({ seconds }: Plan): number[] {
  return Array.from({ length: seconds }, (_, second) => second);
}

function writeMs(second: number): number {
  return 1_000 * second + 500;
}

/** True if the member starts during the write that ends a window, which its donor may not have yet. */
function missesWindowEnd({ atMs, forMs }: Fault, everySeconds: number): boolean {
  const second = Math.floor((atMs + forMs) / 1_000);
  return second % everySeconds === 0 && Math.abs(atMs + forMs - writeMs(second)) < WRITE_MS;
}

function periodOf({ atMs, forMs }: Fault): Period {
  return { fromMs: atMs, toMs: atMs + forMs };
}

function untilRecovered({ atMs, forMs }: Fault): Period {
  return { fromMs: atMs, toMs: atMs + forMs + RECOVERY_MS };
}

/** Evaluates the recording rules of one group in order, at one timestamp, and queues their samples. */

import { PROM_WRITE_SERIES_MAX } from "#clients/prometheus/limits.ts";
import { timerMs } from "#engine/calls.ts";
import { type OpenPromQuery, SourceError } from "#engine/io-ports.ts";
import type {
  RecordingGroup,
  RecordingRule,
  RecordingTask,
} from "#engine/prometheus/recording-group.ts";
import type { Evaluation } from "#engine/prometheus/rule-report.ts";
import { type Clock, within } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import { RECORDING_TAKEOVER_MS } from "../limits.ts";
import type { PrometheusQueries } from "../prometheus-queries.ts";
import type { GroupStatuses, RuleStatus } from "./group-statuses.ts";
import { type KnownSeries, mayRead, RuleResult, staleMarkers, wordsOf } from "./rule-series.ts";
import type { WriteQueue } from "./write-queue.ts";

export interface GroupRunDeps {
  readonly clock: Clock;
  readonly prometheus: Pick<PrometheusQueries, "open" | "recordingEntry">;
  readonly statuses: GroupStatuses;
  /** True if the source has a health alert of its own, or is about to get one. */
  isSuspect(source: string): boolean;
}

interface RuleState extends RecordingRule {
  query?: OpenPromQuery;
  series: KnownSeries;
}

/** What the next version of an edited group continues with. */
export interface GroupMemory {
  readonly id: string;
  readonly queue: WriteQueue;
  /** Includes the rules that were removed, until their series are marked as stale. */
  rules: RuleState[];
  /** The last tick that this member has evaluated, unless another member has written since. */
  lastMs: number | undefined;
  /** The name of the `[[prometheus]]` entry that gets the samples. */
  entry: string;
  writeProblem: string;
}

const NO_SERIES: KnownSeries = new Map();
const PARTIAL = "the result is partial";

export class GroupRun {
  readonly #deps: GroupRunDeps;
  readonly #group: RecordingGroup;
  readonly #task: RecordingTask;
  readonly #memory: GroupMemory;
  readonly #rules: RuleState[];
  readonly #times: { readonly everyMs: number; readonly offsetMs: number };
  readonly #stop = new AbortController();
  #last: { readonly tickMs: number; readonly rules: readonly RuleStatus[] } | undefined;
  #pendingMs: number | undefined;
  #isBusy = false;

  constructor(deps: GroupRunDeps, group: RecordingGroup, task: RecordingTask, memory: GroupMemory) {
    this.#deps = deps;
    this.#group = group;
    this.#task = task;
    this.#memory = memory;
    this.#times = { everyMs: timerMs(group.every), offsetMs: Math.round(timerMs(group.offset)) };
    // As in Prometheus, a rule continues the one with the same name and labels.
    const keyOf = ({ name, labels }: RecordingRule): string => JSON.stringify([name, labels]);
    const former = Map.groupBy(memory.rules, keyOf);
    this.#rules = group.rules.map((rule) => ({
      ...rule,
      series: former.get(keyOf(rule))?.shift()?.series ?? NO_SERIES,
    }));
    memory.rules = [...this.#rules, ...[...former.values()].flat()];
  }

  /** Of the ticks that come during an evaluation, only the last is evaluated. */
  write(tickMs: number): void {
    if (this.#pendingMs !== undefined) this.#memory.queue.counts.ticks_skipped++;
    this.#pendingMs = tickMs;
    if (!this.#isBusy) void this.#work();
  }

  /** Called at each tick at which another member writes. */
  follow(): void {
    if (this.#isBusy) return;
    for (const rule of this.#memory.rules) rule.series = NO_SERIES;
    this.#memory.lastMs = undefined;
    this.#memory.writeProblem = "";
    this.#last = undefined;
    this.#task.setFailure(undefined);
  }

  evaluations(): readonly Evaluation[] {
    const { tickMs = 0, rules = [] } = this.#last ?? this.#deps.statuses.get(this.#memory.id) ?? {};
    return rules.map(({ seconds, error }) => ({ time: { ms: tickMs, ns: 0 }, seconds, error }));
  }

  stop(): void {
    this.#stop.abort(new Error("the task was stopped"));
  }

  async #work(): Promise<void> {
    const { prometheus, statuses } = this.#deps;
    const [memory, { cluster, rules }] = [this.#memory, this.#group];
    this.#isBusy = true;
    for (let tickMs = this.#pendingMs; tickMs !== undefined; tickMs = this.#pendingMs) {
      this.#pendingMs = undefined;
      try {
        memory.entry = prometheus.recordingEntry({ cluster, text: rules[0]?.text ?? "" });
        memory.queue.presentMs = tickMs - this.#times.offsetMs;
        for (let ms = this.#firstTick(tickMs); ms <= tickMs; ms += this.#times.everyMs)
          await this.#evaluate(ms, ms === tickMs);
      } catch (error) {
        if (this.#stop.signal.aborted) return;
        // Without `record-rules`, Prometheus may be recording these metrics again.
        statuses.forget(memory.id);
        const failed = { seconds: 0, error: errorMessage(error), causes: [] };
        this.#last = { tickMs, rules: rules.map(({ name }) => ({ name, ...failed })) };
        memory.writeProblem = "";
        this.#task.setFailure(new Error(failed.error));
      }
    }
    this.#isBusy = false;
  }

  /**
   * A member that takes over also evaluates the ticks that its predecessor may have missed, and one
   * before those, which shows the series that need staleness markers.
   */
  #firstTick(tickMs: number): number {
    const { everyMs } = this.#times;
    const { id, lastMs } = this.#memory;
    if (lastMs !== undefined) return tickMs;
    const unknownMs = tickMs - (this.#deps.statuses.get(id)?.tickMs ?? tickMs);
    const backMs = Math.min(unknownMs, everyMs + Math.max(everyMs, RECORDING_TAKEOVER_MS));
    return tickMs - Math.max(0, Math.floor(backMs / everyMs)) * everyMs;
  }

  async #evaluate(tickMs: number, isPresent: boolean): Promise<void> {
    const { clock, statuses } = this.#deps;
    const memory = this.#memory;
    const { queue } = memory;
    const ms = tickMs - this.#times.offsetMs;
    let isBehind = queue.isBusy;
    let unsent = { names: new Set<string>(), samples: 0 };
    const flush = async (): Promise<void> => {
      const sent = queue.flush();
      unsent = { names: new Set(), samples: 0 };
      // A store that is down must not keep the rules from being evaluated.
      if (!isBehind) await within(clock, this.#times.everyMs, sent);
      isBehind = queue.isBusy;
      this.#stop.signal.throwIfAborted();
    };
    const written = new Map<string, KnownSeries[]>();
    const failing = new Map<string, readonly string[]>();
    const rules: RuleStatus[] = [];
    let failure: Error | undefined;
    for (const rule of this.#rules) {
      const { name, text } = rule;
      const isNeeded = unsent.names.values().some((metric) => mayRead(text, metric));
      if (isNeeded || unsent.samples >= PROM_WRITE_SERIES_MAX) await flush();
      const sinceMs = clock.monoMs();
      const inherited = [
        ...statuses.causesFor(text),
        ...(failing.size > 0 ? wordsOf(text).flatMap((word) => failing.get(word) ?? []) : []),
      ].filter((cause) => cause !== name);
      let [error, isWhole] = ["", false];
      try {
        isWhole = await this.#record(rule, ms, written.getOrInsert(name, []));
      } catch (cause) {
        this.#stop.signal.throwIfAborted();
        error = errorMessage(cause);
        if (!(cause instanceof SourceError && this.#deps.isSuspect(cause.source.id)))
          failure ??= new Error(`recording rule ${name}: ${error}`);
      }
      unsent.names.add(name);
      unsent.samples += rule.series.size;
      const causes = isWhole ? [...new Set(inherited)].sort() : [name];
      if (causes.length > 0) failing.set(name, causes);
      rules.push({ name, seconds: (clock.monoMs() - sinceMs) / 1000, error, causes });
    }
    for (const { name, series } of memory.rules.splice(this.#rules.length))
      queue.add(staleMarkers(series, written.get(name) ?? [], ms));
    await flush();
    memory.lastMs = tickMs;
    const problem = queue.takeProblem();
    if (isPresent) this.#report(tickMs, rules, problem, failure);
  }

  /** Queues the samples of a rule. Returns false if its source may have lacked series. */
  async #record(rule: RuleState, ms: number, sameName: KnownSeries[]): Promise<boolean> {
    const { cluster, every, headers = [], limit, params = [] } = this.#group;
    const { entry, queue } = this.#memory;
    const { text } = rule;
    const { team } = this.#task;
    // Both the default entry and the grants can change while the task runs.
    if (this.#deps.prometheus.recordingEntry({ cluster, text }, team) !== entry)
      throw new Error("all recording rules of a group must query the same server");
    const schedule = { every, cron: "", align: true };
    rule.query ??= this.#deps.prometheus.open({ cluster, headers, params, schedule, team, text });
    const result = new RuleResult(rule, rule.series, limit);
    const status = await rule.query.run(
      { time: { ms, ns: 0 } },
      async (series) => result.add(series),
      this.#stop.signal,
    );
    this.#stop.signal.throwIfAborted();
    if (result.error !== "") throw new Error(result.error);
    const samples = result.samplesAt(ms, sameName);
    sameName.push(result.series);
    const isWhole = status?.isWhole === true && status.isWarmingUp !== true;
    queue.add(isWhole ? samples.concat(staleMarkers(rule.series, sameName, ms)) : samples);
    rule.series = isWhole ? result.series : new Map([...rule.series, ...result.series]);
    if (status?.isWhole === false) throw new Error(`${PARTIAL}: ${status.remarks.join("; ")}`);
    return isWhole;
  }

  #report(
    tickMs: number,
    evaluated: readonly RuleStatus[],
    writeProblem: string,
    failure: Error | undefined,
  ): void {
    const rules = evaluated.map((rule) =>
      writeProblem === "" || rule.error !== ""
        ? rule
        : { ...rule, error: `remote write failed: ${writeProblem}`, causes: [rule.name] },
    );
    this.#last = { tickMs, rules };
    this.#memory.writeProblem = writeProblem;
    this.#task.setFailure(failure);
    const status = { id: this.#memory.id, task: this.#task.id, tickMs, rules };
    this.#deps.statuses.report(status, this.#times);
  }
}

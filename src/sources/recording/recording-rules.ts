/** Runs the recording rules of all tasks. Of the members that run a task, one writes its series. */

import { timerMs } from "#engine/calls.ts";
import type {
  Recorder,
  RecordingGroup,
  RecordingTask,
  RunningGroup,
} from "#engine/prometheus/recording-group.ts";
import type { Cancel } from "#lib/clock.ts";
import type { PrometheusQueries } from "../prometheus-queries.ts";
import { type GroupMemory, GroupRun, type GroupRunDeps } from "./group-run.ts";
import { GroupStatuses, type GroupStatusesDeps } from "./group-statuses.ts";
import { staleMarkers } from "./rule-series.ts";
import { WriteQueue } from "./write-queue.ts";

export interface RecordingRulesDeps extends GroupStatusesDeps, Pick<GroupRunDeps, "isSuspect"> {
  readonly prometheus: Pick<PrometheusQueries, "open" | "recordingEntry" | "remoteWrite">;
  /** Chooses one member for each name. See `SharedDuties`. */
  readonly duties: {
    share(name: string): void;
    end(name: string): void;
    actingFor(name: string): "alone" | "first" | "other";
  };
}

export interface WriteProblem {
  /** The name of a `[[prometheus]]` entry. */
  readonly entry: string;
  readonly problem: string;
}

interface KnownGroup {
  readonly memory: GroupMemory;
  readonly retries: AbortController;
  cancelRemoval?: Cancel;
}

export class RecordingRules implements Recorder {
  readonly #deps: RecordingRulesDeps;
  readonly #statuses: GroupStatuses;
  readonly #groups = new Map<string, KnownGroup>();
  readonly #buffer = { samples: 0 };

  constructor(deps: RecordingRulesDeps) {
    this.#deps = deps;
    this.#statuses = new GroupStatuses(deps);
  }

  open(group: RecordingGroup, task: RecordingTask): RunningGroup {
    const { duties } = this.#deps;
    const id = `${task.id}:${group.node}`;
    const duty = `main:${id}`;
    const known = this.#groups.getOrInsertComputed(id, () => this.#newGroup(id));
    known.cancelRemoval?.();
    const deps = { ...this.#deps, statuses: this.#statuses };
    const run = new GroupRun(deps, group, task, known.memory);
    duties.share(duty);
    return {
      counts: known.memory.queue.counts,
      tick: (ms) => (duties.actingFor(duty) === "other" ? run.follow() : run.write(ms)),
      evaluations: () => run.evaluations(),
      close: () => {
        run.stop();
        duties.end(duty);
        this.#removeLater(known, group, task.id);
      },
    };
  }

  mayLackSeries(query: string, ms: number): boolean {
    return this.#statuses.mayLackSeries(query, ms);
  }

  /** One problem for each entry to which a group cannot write. */
  writeProblems(): readonly WriteProblem[] {
    const failing = [...this.#groups.values()].flatMap(({ memory: { entry, writeProblem } }) =>
      writeProblem === "" ? [] : [[entry, { entry, problem: writeProblem }] as const],
    );
    return [...new Map(failing).values()];
  }

  close(): void {
    for (const { cancelRemoval, retries } of this.#groups.values()) {
      cancelRemoval?.();
      retries.abort();
    }
  }

  #newGroup(id: string): KnownGroup {
    const { clock, prometheus } = this.#deps;
    const retries = new AbortController();
    const { signal } = retries;
    const queue = new WriteQueue({
      clock,
      signal,
      buffer: this.#buffer,
      send: (body): Promise<void> => prometheus.remoteWrite(memory.entry, body, signal),
    });
    const memory = { id, queue, rules: [], lastMs: undefined, entry: "", writeProblem: "" };
    return { memory, retries };
  }

  /**
   * As in Prometheus, the series of a deleted group are marked as stale after two intervals, so that
   * a renamed group can continue them first. The store then rejects the markers.
   */
  #removeLater(known: KnownGroup, { every, offset }: RecordingGroup, task: string): void {
    const { clock, isRecording } = this.#deps;
    const { id, queue, rules } = known.memory;
    const endMs = clock.now().ms - Math.round(timerMs(offset));
    known.memory.writeProblem = "";
    known.cancelRemoval = clock.after(2 * timerMs(every), () => {
      this.#groups.delete(id);
      if (!isRecording(task)) {
        this.#statuses.forget(id);
        queue.presentMs = endMs;
        for (const { series } of rules) queue.add(staleMarkers(series, [], endMs));
      }
      void queue.flush();
      clock.after(timerMs(every), () => known.retries.abort());
    });
  }
}

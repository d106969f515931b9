/**
 * Tells all members how the recording rules are doing. The series of a rule that fails or does not
 * run disappear from queries after a few minutes, which must not resolve the alerts that read them.
 */

import { type Static, Type } from "@sinclair/typebox";
import type { Clock } from "#lib/clock.ts";
import { listOf, Text } from "#lib/decoder.ts";
import type { Log } from "#lib/log.ts";
import { type SharedTable, sharedRecord } from "#lib/shared-records.ts";
import { DAY_MS } from "#lib/time-units.ts";
import { RECORDING_STATUS_MS } from "../limits.ts";
import { wordsOf } from "./rule-series.ts";

const RuleStatus = Type.Object({
  name: Text,
  seconds: Type.Number(),
  error: Text,
  /** The failing metrics because of which the rule may lack series: its own, or those it reads. */
  causes: listOf(Text),
});
export type RuleStatus = Static<typeof RuleStatus>;

const GroupStatus = Type.Object({
  id: Text,
  task: Text,
  tickMs: Type.Number(),
  /** Without a newer status by this time, no member is recording the group. */
  dueMs: Type.Number(),
  /** Queries for earlier times may miss series, because of the last failure. */
  wholeFromMs: Type.Number(),
  rules: listOf(RuleStatus),
});
export type GroupStatus = Static<typeof GroupStatus>;

export const groupStatuses = sharedRecord({
  name: "recording-group",
  idOf: ({ id }: GroupStatus) => id,
  lengthMax: 1024 * 1024,
  schema: GroupStatus,
});

export interface GroupStatusesDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly table: SharedTable<GroupStatus>;
  /** True if the task exists, is enabled, and has recording rules. */
  isRecording(task: string): boolean;
}

interface Gap {
  untilMs: number;
  readonly causes: Set<string>;
}

const CACHE_MS = 1000;

export class GroupStatuses {
  readonly #deps: GroupStatusesDeps;
  /** By metric name. */
  #gaps = new Map<string, Gap>();
  #cachedUntilMs = 0;

  constructor(deps: GroupStatusesDeps) {
    this.#deps = deps;
    deps.table.onChange(() => {
      this.#cachedUntilMs = 0;
    });
  }

  get(id: string): GroupStatus | undefined {
    return this.#deps.table.get(id);
  }

  /** See `Recorder`. */
  mayLackSeries(query: string, ms: number): boolean {
    const gaps = this.#currentGaps();
    return gaps.size > 0 && wordsOf(query).some((word) => ms < (gaps.get(word)?.untilMs ?? 0));
  }

  /** The metrics that are failing now, and that the query reads directly or through other rules. */
  causesFor(query: string): readonly string[] {
    const gaps = this.#currentGaps();
    if (gaps.size === 0) return [];
    const causes = wordsOf(query).flatMap((word) => [...(gaps.get(word)?.causes ?? [])]);
    return causes.filter((name) => gaps.get(name)?.causes.has(name));
  }

  /** Saves the status if it has changed, and otherwise about once a minute. */
  report(
    status: Pick<GroupStatus, "id" | "task" | "tickMs" | "rules">,
    { everyMs, offsetMs }: { readonly everyMs: number; readonly offsetMs: number },
  ): void {
    const nowMs = this.#deps.clock.now().ms;
    const before = this.get(status.id);
    const stateOf = ({ rules }: Pick<GroupStatus, "rules">) =>
      rules.map(({ name, error, causes }) => [name, error, causes]);
    const isSame = before !== undefined && Bun.deepEquals(stateOf(before), stateOf(status));
    if (isSame && Math.abs(status.tickMs - before.tickMs) + everyMs <= RECORDING_STATUS_MS) return;
    const hasRecovered = before?.rules.some(
      ({ causes }, i) => (causes.length > 0 || nowMs > before.dueMs) && !status.rules[i]?.causes[0],
    );
    // An alerting rule may lag by one interval, and a rate needs two samples.
    const soonMs = status.tickMs - offsetMs + 2 * everyMs;
    const wholeFromMs = hasRecovered ? soonMs : Math.min(soonMs, before?.wholeFromMs ?? 0);
    const dueMs = nowMs + Math.max(everyMs, RECORDING_STATUS_MS) + RECORDING_STATUS_MS;
    this.#logFailure(this.#deps.table.put({ ...status, dueMs, wholeFromMs }));
  }

  forget(id: string): void {
    if (this.get(id) !== undefined) this.#logFailure(this.#deps.table.delete(id));
  }

  #logFailure(saved: Promise<unknown>): void {
    saved.catch((err: unknown) =>
      this.#deps.log.warn("failed to save the status of recording rules", { err }),
    );
  }

  #currentGaps(): ReadonlyMap<string, Gap> {
    const { clock, isRecording, table } = this.#deps;
    if (table.size > 0 && clock.monoMs() < this.#cachedUntilMs) return this.#gaps;
    this.#cachedUntilMs = clock.monoMs() + CACHE_MS;
    this.#gaps = new Map();
    const nowMs = clock.now().ms;
    for (const { task, dueMs, wholeFromMs, rules } of table.list()) {
      const isLate = nowMs > dueMs;
      const isRecent = nowMs < wholeFromMs + DAY_MS;
      const affected = rules.filter(({ causes }) => isLate || isRecent || causes.length > 0);
      if (affected.length === 0 || !isRecording(task)) continue;
      for (const { name, causes } of affected) {
        const gap = this.#gaps.getOrInsert(name, { untilMs: 0, causes: new Set() });
        for (const cause of isLate ? [name] : causes) gap.causes.add(cause);
        gap.untilMs = Math.max(gap.untilMs, gap.causes.size > 0 ? Infinity : wholeFromMs);
      }
    }
    return this.#gaps;
  }
}

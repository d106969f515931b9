/** Follows the inputs of one running task from sample to sample, and derives the rule's state. */

import type { PromSpec } from "#engine/io-ports.ts";
import type { RuleInput } from "#engine/status/rule-inputs.ts";
import type { InputSample, InputStatus, SeriesUse } from "#engine/status/rule-status.ts";
import { MINUTE_MS } from "#lib/time-units.ts";
import {
  emptyHistory,
  type InputHistory,
  type RuleHistory,
  recordArrival,
  shortestWaitMs,
  type Waits,
  waitMsOf,
} from "./input-history.ts";

/** Selectors of which at least one must match a series, or else the query can return nothing. */
export interface SelectorNeed {
  readonly selectors: readonly string[];
  /** True if each series has an alert of its own, so that further series are OK. */
  readonly isPerSeries: boolean;
}

export interface SelectorCounts {
  /** The latest count of a selector's series, which is kept up to date while it is asked for. */
  countOf(
    source: Omit<PromSpec, "text"> & { readonly offsetMs: number },
    selector: string,
    intervalMs: number,
  ): { readonly count: number; readonly atMs: number } | undefined;
}

/** Returns `undefined` for a query that is not PromQL. */
export type NeedsOf = (query: PromSpec) => readonly SelectorNeed[] | undefined;

export interface WatchedInput {
  readonly spec: RuleInput;
  readonly need: SelectorNeed | undefined;
  history: InputHistory;
  /** The counter at the last sample. For selectors, the time of the last probe, or -1 without one. */
  mark: number;
  /** For selectors, the lowest weight since the last probe that found series, or -1 without one. */
  weight: number;
}

export interface Moment {
  readonly monoMs: number;
  readonly nowMs: number;
  readonly waits: Waits;
  /** The time between regular samples. */
  readonly roundMs: number;
  readonly probes: SelectorCounts;
}

/** Input that may exist only during trouble is steady after a day instead of ten minutes. */
const WEAK = 1 / 144;
/** A slower rule is probed only as often as it is evaluated. */
const SLOW_RULE_MS = 5 * MINUTE_MS;
const EVALUATION_MARGIN_MS = 500;
const SAVES_PER_WAIT = 15;

export class WatchedRule {
  readonly inputs: readonly WatchedInput[];
  sample: InputSample;
  /** When the history was last stored, and compared with other members, in monotonic ms. */
  savedMs: number;
  askedMs = Number.NEGATIVE_INFINITY;
  /** True if a change must not wait for the next regular save. */
  mustSave = false;
  #sampledMs: number;

  /** `before` is the history of the task's previous run, which may have had another script. */
  constructor(
    sample: InputSample,
    before: RuleHistory | undefined,
    needsOf: NeedsOf,
    { monoMs, roundMs }: Moment,
  ) {
    this.sample = sample;
    this.savedMs = monoMs;
    this.#sampledMs = monoMs - Math.min(sample.runsMs, roundMs);
    this.inputs = sample.inputs.flatMap((spec) => watchedInputs(spec, sample, needsOf));
    if (before?.stateId === sample.stateId) inherit(this.inputs, before.inputs);
  }

  get history(): RuleHistory {
    return { stateId: this.sample.stateId, inputs: this.inputs.map(({ history }) => history) };
  }

  observe(sample: InputSample, moment: Moment): void {
    const elapsedMs = moment.monoMs - this.#sampledMs;
    this.#sampledMs = moment.monoMs;
    this.sample = sample;
    for (const input of this.inputs) {
      const { history } = input;
      const { isSteady, cause, lastMs } = history;
      const hasData =
        input.need === undefined
          ? this.#observeCounter(input, elapsedMs, moment)
          : this.#observeSelectors(input, input.need, moment);
      if (hasData === false && sample.failure === "") history.quietMs += elapsedMs;
      this.mustSave ||=
        isSteady !== history.isSteady ||
        cause !== history.cause ||
        (lastMs === 0 && history.lastMs > 0);
    }
  }

  #observeCounter(input: WatchedInput, elapsedMs: number, moment: Moment): boolean {
    const { spec, history } = input;
    const { counts, inputs, ok, active, uses, runsMs } = this.sample;
    const at = inputs.findIndex(({ node }) => node === spec.node);
    const count = counts[at] ?? 0;
    const hasGrown = count > input.mark;
    input.mark = count;
    const use = uses[at];
    const isSettled =
      spec.kind === "query" || runsMs > waitMsOf(history, spec.everyMs, moment.waits);
    if (!hasGrown || (use !== undefined && !isUsable(history, use, isSettled))) {
      if (use !== undefined && use.unusable > history.unusable) history.reason = describeUse(use);
      return false;
    }
    const weight = spec.isSelective ? (active === 0 ? WEAK : 0) : active === 0 || ok > 0 ? 1 : 0;
    const spanMs = history.lastMs === 0 ? moment.roundMs : elapsedMs;
    recordArrival(history, { nowMs: moment.nowMs, spanMs, weight, neededMs: 0 }, moment.waits);
    return true;
  }

  /** Returns `undefined` while it is unknown whether the selectors match. */
  #observeSelectors(input: WatchedInput, need: SelectorNeed, moment: Moment): boolean | undefined {
    const { prom, everyMs } = input.spec;
    const { active, counts, failure, inputs } = this.sample;
    // A result proves that the selectors have matched, even if only between two probes.
    if (input.history.lastMs === 0 && (counts[inputs.indexOf(input.spec)] ?? 0) > 0) {
      const arrival = { nowMs: moment.nowMs, spanMs: 0, weight: 0, neededMs: 0 };
      recordArrival(input.history, arrival, moment.waits);
    }
    if (prom === undefined || failure !== "") return undefined;
    const intervalMs = everyMs > SLOW_RULE_MS ? everyMs : shortestWaitMs(moment.waits) / 4;
    const probes = need.selectors.map((one) => moment.probes.countOf(prom, one, intervalMs));
    const found = probes.find((probe) => probe !== undefined && probe.count > 0);
    if (found === undefined) {
      const isKnown = !probes.includes(undefined);
      input.mark = isKnown ? 0 : -1;
      input.weight = -1;
      return isKnown ? false : undefined;
    }
    const hasOkSeries = found.count > active;
    const weight = active === 0 ? 1 : hasOkSeries ? (need.isPerSeries ? 1 : WEAK) : 0;
    const isContinued = input.weight >= 0;
    input.weight = isContinued ? Math.min(input.weight, weight) : weight;
    if (found.atMs === input.mark) return true;
    // A series that has just appeared is OK only because the rule has not been evaluated since.
    const neededMs = everyMs + EVALUATION_MARGIN_MS;
    const spanMs = isContinued ? Math.max(0, found.atMs - input.mark) : 0;
    const nowMs = moment.nowMs - Math.round(moment.monoMs - found.atMs);
    recordArrival(input.history, { nowMs, spanMs, weight: input.weight, neededMs }, moment.waits);
    input.mark = found.atMs;
    input.weight = weight;
    return true;
  }

  /** A silence is stored as it grows, so that a kill hardly postpones its health alert. */
  needsSave(waits: Waits, monoMs: number): boolean {
    const hasGrown = (input: WatchedInput): boolean => {
      const { pauseMs, quietMs } = input.history;
      const waitMs = waitMsOf(input.history, input.spec.everyMs, waits);
      const isUnusual = quietMs > pauseMs && quietMs < 2 * waitMs && isJudged(input);
      return isUnusual && Math.min(quietMs, monoMs - this.savedMs) >= waitMs / SAVES_PER_WAIT;
    };
    return this.mustSave || this.inputs.some(hasGrown);
  }

  /** The first input that is reported as lost, or has been silent for `share` of its wait. */
  lostInput(waits: Waits, share = 1): WatchedInput | undefined {
    const judged = this.inputs.filter(isJudged);
    return (
      judged.find(({ history }) => history.cause !== "" && waits.silentMs > 0) ??
      judged.find(
        ({ history, spec }) => history.quietMs >= share * waitMsOf(history, spec.everyMs, waits),
      )
    );
  }

  /** Says why an input has no data, as a clause about the rule. */
  explain({ spec, need, history, mark }: WatchedInput): string {
    const { inputs, uses, measurements } = this.sample;
    const isNew = history.lastMs === 0;
    if (need !== undefined) return `no series matches ${need.selectors.join(" or ")}`;
    const names = (spec.kind === "from" ? [spec.name] : [...measurements]).filter(Boolean);
    const points = ["no points", names.map((name) => JSON.stringify(name)).join(" or ")]
      .filter(Boolean)
      .join(" of ");
    if (spec.kind === "stream") return `${points} ${isNew ? "have arrived" : "arrive"}`;
    if (spec.kind === "from") return `${points} pass from()`;
    if (mark === 0 && history.reason) return history.reason;
    const use = uses[inputs.indexOf(spec)];
    const lacksFields = use !== undefined && use.unusable > history.unusable;
    if (spec.kind !== "condition" && !lacksFields) return `${spec.name} returns no data`;
    if (use === undefined || use.unusable === 0) return `no data reaches ${spec.name}`;
    return describeUse(use);
  }

  /** `problem` is what the check of tasks has found, or "". */
  status(waits: Waits, problem: string): InputStatus {
    const { failure, uses } = this.sample;
    const conditions = this.inputs.filter(({ spec }) => spec.kind === "condition");
    const lost = this.lostInput(waits);
    const shown = lost ? [lost] : conditions.length > 0 ? conditions : this.inputs;
    const lastMs = Math.max(0, ...shown.map(({ history }) => history.lastMs));
    const last = lastMs > 0 ? { lastMs } : {};
    const broken = uses.find((use) => use?.isFailing === true && use.usable === 0);
    const error = failure || problem || broken?.reason;
    if (error) return { state: "failing", reason: error, ...last };
    if (lost !== undefined) return { state: "lost-data", reason: this.explain(lost), ...last };
    const empty = this.#emptyInput();
    if (empty?.mark === -1) return { reason: "its selectors have not been checked yet" };
    if (empty !== undefined) return { state: "never-had-data", reason: this.explain(empty) };
    return { state: "working", reason: this.#hasNoRows(waits) ? "no rows" : "", ...last };
  }

  /** The input that explains why no condition has ever had data. */
  #emptyInput(): WatchedInput | undefined {
    const expected = this.inputs.filter(
      ({ spec }) => spec.kind !== "rows" && !spec.isSelective && (spec.isNeeded || spec.node === 0),
    );
    const isFed = ({ history }: WatchedInput): boolean => history.lastMs > 0;
    if (this.inputs.some((input) => input.spec.kind === "condition" && isFed(input)))
      return undefined;
    return expected.find((input) => !isFed(input));
  }

  /** True if the rule has only queries whose empty result may be healthy, and these are empty. */
  #hasNoRows(waits: Waits): boolean {
    const queries = this.inputs.filter(({ spec }) => spec.kind !== "condition");
    const isEmpty = ({ spec, history }: WatchedInput): boolean =>
      (spec.kind === "rows" || (spec.kind === "query" && (spec.isSelective || !spec.isNeeded))) &&
      (history.lastMs === 0 || history.quietMs > (2 * spec.everyMs || shortestWaitMs(waits)));
    return queries.length > 0 && queries.every(isEmpty);
  }
}

function describeUse({ reason, unusable, usable }: SeriesUse): string {
  return `${reason} in ${unusable} of ${unusable + usable} series`;
}

function isJudged({ spec, history }: WatchedInput): boolean {
  return spec.isNeeded && spec.kind !== "rows" && history.isSteady;
}

function watchedInputs(spec: RuleInput, sample: InputSample, needsOf: NeedsOf): WatchedInput[] {
  const needs = spec.prom && needsOf(spec.prom);
  if (needs !== undefined) {
    return (spec.isNeeded ? needs : []).map((need) => {
      const history = emptyHistory(`prom:${need.selectors.join(" or ")}`);
      return { spec, need, history, mark: -1, weight: -1 };
    });
  }
  const kind = spec.kind === "prom" ? "rows" : spec.kind;
  const name =
    kind === "stream" ? [...sample.measurements].join() : kind === "from" ? spec.name : "";
  // An input that an edit makes selective must not inherit its steadiness.
  const history = emptyHistory(`${kind}${spec.isSelective ? "?" : ""}:${name}`);
  const own = kind === spec.kind ? spec : { ...spec, kind };
  return [{ spec: own, need: undefined, history, mark: 0, weight: -1 }];
}

/** An input that an edit has changed continues the one that it replaces, so a typo is a loss. */
function inherit(inputs: readonly WatchedInput[], before: readonly InputHistory[]): void {
  const left = [...before];
  const kindOf = (key: string): string => key.slice(0, key.indexOf(":"));
  const take = (input: WatchedInput, partOf: (key: string) => string): boolean => {
    const { key } = input.history;
    const at = left.findIndex((one) => partOf(one.key) === partOf(key));
    if (at >= 0) input.history = { ...(left.splice(at, 1)[0] as InputHistory), key };
    return at >= 0;
  };
  for (const input of inputs.filter((one) => !take(one, (key) => key))) take(input, kindOf);
}

/**
 * False if at least as many series have lost the fields of a condition as still have them. Series
 * that never had them do not count. Until the task `isSettled`, some series may not have come yet,
 * so a few usable ones do not end a loss.
 */
function isUsable(history: InputHistory, { usable, unusable }: SeriesUse, isSettled: boolean) {
  if (usable === 0) return false;
  // Only as many series as are missing can have lost the fields. Further ones are new.
  history.unusable = Math.max(history.unusable, unusable - Math.max(0, history.usable - usable));
  const added = unusable - history.unusable;
  if (usable >= history.usable || (added <= 0 && isSettled)) {
    Object.assign(history, { usable, unusable });
    return true;
  }
  return added < usable && (isSettled || !history.reason || 2 * usable > history.usable);
}

/**
 * Turns lost inputs into health issues, one for each cause.
 *
 * Rules whose whole database is silent share its issue. Other inputs of one source that stop at
 * about the same time share an issue too. Its name is stored with them, so it stays the same while
 * they recover one by one, and a later loss gets an alert of its own.
 */

import { WARNING } from "#alert/level.ts";
import { hash52 } from "#lib/hash.ts";
import { HOUR_MS, MINUTE_MS } from "#lib/time-units.ts";
import { formatDbrp } from "#model/dbrp.ts";
import { few } from "../doctor/few.ts";
import type { HealthIssue } from "../health-issue.ts";
import { type InputHistory, type Waits, waitMsOf } from "./input-history.ts";
import type { WatchedInput, WatchedRule } from "./watched-rule.ts";

export interface InputSettings extends Waits {
  /** `[alert] report-lost-input`. */
  readonly reportsLoss: boolean;
  /** `[alert] notify-all-health-alerts`, with which missing fields have an alert of their own. */
  readonly reportsFaults: boolean;
  /** How long a task may miss points that go to another database. */
  readonly misdirectedMs: number;
  /** The database for the daemon's own statistics. */
  readonly ownDatabase: string;
}

/** The share of its wait after which an input joins the loss of another input of its source. */
export const NEARLY_LOST = 2 / 3;

interface Loss {
  readonly rule: WatchedRule;
  readonly input: WatchedInput;
}

/** When each database was last the cause of a loss, in monotonic ms. */
const blamedMs = new WeakMap<WatchedRule, number>();

export function lostInputIssues(
  tasks: readonly WatchedRule[],
  databases: ReadonlyMap<string, WatchedRule>,
  settings: InputSettings,
  monoMs: number,
): Record<"silent" | "lost", readonly HealthIssue[]> {
  const ofDatabase = new Map<WatchedRule, string[]>();
  const unnamed: Loss[] = [];
  const losses: Loss[] = [];
  for (const rule of tasks) {
    const input = rule.lostInput(settings, NEARLY_LOST);
    if (input === undefined) continue;
    const loss = { rule, input };
    losses.push(loss);
    if (input.history.cause !== "" || isReportedOtherwise(loss, settings)) continue;
    const read = settings.reportsLoss ? databasesOf(rule, databases) : [];
    const waitMs = waitMsOf(input.history, input.spec.everyMs, settings);
    const sinceMs = input.history.quietMs - waitMs / 2;
    if (read.length > 0 && read.every((database) => historyOf(database).quietMs >= sinceMs)) {
      for (const database of input.history.quietMs >= waitMs ? read : []) {
        blamedMs.set(database, monoMs);
        const ids = ofDatabase.get(database) ?? [];
        ids.push(rule.sample.id);
        ofDatabase.set(database, ids);
      }
      // After a database has come back, each of its inputs needs time to arrive again.
    } else if (!read.some((one) => monoMs - (blamedMs.get(one) ?? -Infinity) < waitMs / 2))
      unnamed.push(loss);
  }
  for (const together of Map.groupBy(unnamed, sourceOf).values()) nameCause(together, settings);
  const byCause = Map.groupBy(losses, ({ input }) => input.history.cause);
  byCause.delete("");
  return {
    silent: [...databases.values()].flatMap((database) =>
      databaseIssue(database, ofDatabase.get(database) ?? [], settings),
    ),
    lost: [...byCause].map(([cause, some]) => lossIssue(cause, some)),
  };
}

function isReportedOtherwise({ rule, input }: Loss, settings: InputSettings): boolean {
  const { failure, hasLastingFault, runsMs } = rule.sample;
  if (failure !== "") return true;
  if (input.spec.kind !== "condition" || !settings.reportsFaults) return false;
  // A loss that was overdue before the start had such a fault, which needs data to show again.
  const waitMs = waitMsOf(input.history, input.spec.everyMs, settings);
  return hasLastingFault || (runsMs < waitMs / 3 && input.history.quietMs - runsMs > waitMs);
}

function historyOf({ inputs }: WatchedRule): InputHistory {
  return (inputs[0] as WatchedInput).history;
}

/** The databases from which a stream task has had points. */
function databasesOf({ sample }: WatchedRule, all: ReadonlyMap<string, WatchedRule>) {
  return (sample.measurements.size === 0 ? [] : sample.dbrps)
    .flatMap((dbrp) => all.get(formatDbrp(dbrp)) ?? [])
    .filter((database) => historyOf(database).lastMs > 0);
}

function sourceOf({ rule: { sample }, input }: Loss): string {
  if (input.spec.prom !== undefined) return `prometheus ${input.spec.prom.cluster}`;
  return `${sample.measurements.size > 0 ? "stream" : "query"} ${sample.dbrps.map(formatDbrp)}`;
}

function nameCause(losses: readonly Loss[], waits: Waits): void {
  if (!losses.some(({ rule }) => rule.lostInput(waits) !== undefined)) return;
  const cause = losses.map(nameOf).reduce((a, b) => (b < a ? b : a));
  for (const { rule, input } of losses) {
    input.history.cause = cause;
    rule.mustSave = true;
  }
}

/** Different inputs have different names, so that an old loss does not hide a new one. */
function nameOf({ rule: { sample }, input: { spec, need } }: Loss): string {
  const [selector] = need?.selectors ?? [];
  if (selector !== undefined) {
    const [metric = ""] = /^[\w:]*/.exec(selector) ?? [];
    const name = `${spec.prom?.cluster}${selector}`;
    return name === metric ? metric : `${metric}:${hash52(name).toString(36).slice(-6)}`;
  }
  const [measurement = ""] = sample.measurements;
  const isShared = spec.kind === "stream" && measurement !== "";
  return isShared ? `${sample.dbrps[0]?.db}:${measurement}` : `task:${sample.id}`;
}

function lossIssue(cause: string, losses: readonly Loss[]): HealthIssue {
  const ids = losses.map(({ rule }) => rule.sample.id).sort();
  const reasons = [...new Set(losses.map(({ rule, input }) => rule.explain(input)))].sort();
  const quietMs = losses.reduce((most, { input }) => Math.max(most, input.history.quietMs), 0);
  const who = ids.length === 1 ? `rule ${few(ids)} has` : `rules ${few(ids)} have`;
  const message = `The ${who} had no usable data for ${formatSilence(quietMs)}: ${few(reasons)}`;
  return { kind: "input", name: `lost:${cause}`, level: WARNING, message };
}

function databaseIssue(
  database: WatchedRule,
  blindRules: readonly string[],
  settings: InputSettings,
): readonly HealthIssue[] {
  const history = historyOf(database);
  const { silentMs, minMs, reportsLoss } = settings;
  const followsRhythm = reportsLoss && minMs > 0;
  const isSilent =
    silentMs > 0 &&
    history.lastMs > 0 &&
    history.quietMs >= silentMs &&
    (!followsRhythm || database.lostInput(settings) !== undefined);
  if (!isSilent && blindRules.length === 0) return [];
  const name = database.sample.id;
  const rules =
    blindRules.length === 0 ? "" : `. Rules without data: ${few(blindRules.toSorted())}`;
  const message = `No points received for ${name} in the last ${formatSilence(history.quietMs)}${rules}`;
  return [{ kind: "input", name, level: WARNING, message }];
}

function formatSilence(ms: number): string {
  if (ms >= HOUR_MS) return `${Math.floor(ms / HOUR_MS)} h`;
  return ms >= MINUTE_MS ? `${Math.floor(ms / MINUTE_MS)} min` : `${Math.floor(ms / 1000)} s`;
}

/** The types of API responses for scripts and backtests. */

import type { Rule } from "#tasks/threshold-rules/rule.ts";
import type { LevelName } from "../api/responses.ts";

export interface Diagnostic {
  /** 1-based, or 0 if the diagnostic applies to the whole script. */
  readonly line: number;
  /** 1-based byte column. */
  readonly char: number;
  readonly message: string;
  readonly hint: string;
}

export interface ScriptNode {
  readonly name: string;
  /** 0 for an implicit node that does not appear in the script. */
  readonly line: number;
  readonly parents: readonly string[];
}

export interface ScriptVar {
  readonly type: string;
  readonly value: unknown;
  readonly description: string;
}

export type ScriptVars = Readonly<Record<string, ScriptVar>>;

export interface Dbrp {
  readonly db: string;
  readonly rp: string;
}

export interface VetResult {
  readonly faults: readonly Diagnostic[];
  readonly type: "stream" | "batch" | "";
  readonly template: boolean;
  readonly vars: ScriptVars;
  /** The databases and retention policies that the script declares. */
  readonly dbrps: readonly Dbrp[];
  readonly nodes: readonly ScriptNode[];
}

export interface Completable {
  readonly name: string;
  readonly takes: string;
  readonly doc: string;
}

export interface ScriptVocabulary {
  readonly nodes: readonly (Completable & {
    readonly properties: readonly (Completable & { readonly opens: readonly Completable[] })[];
  })[];
  readonly udfs: readonly Completable[];
  readonly functions: readonly (Completable & { readonly example: string })[];
}

export interface Series {
  readonly group: string;
  readonly name: string;
  readonly tags: Readonly<Record<string, string>>;
  readonly times: readonly number[];
  readonly values: readonly number[];
}

export interface SentEvent {
  readonly id: string;
  readonly time: string;
  readonly level: LevelName;
  readonly message: string;
  readonly group: string;
}

export interface BacktestAlert extends Rule {
  readonly node: string;
  readonly line: number;
  readonly topic: string;
  readonly handlers: readonly string[];
  readonly simple: boolean;
  readonly counts: Readonly<Partial<Record<LevelName, number>>>;
  readonly events: readonly SentEvent[];
  readonly series: readonly Series[];
  readonly "series-left-out": number;
  readonly thinned: boolean;
}

export interface BacktestReport {
  readonly type: "stream" | "batch";
  readonly start: string;
  readonly stop: string;
  readonly alerts: readonly BacktestAlert[];
  /** The measurements in the data, as `db.rp.measurement`. */
  readonly measurements: readonly string[];
  readonly errors: readonly { readonly node: string; readonly error: string }[];
}

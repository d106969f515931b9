/** The types of the on-call report's API response. */

import type { LevelName } from "../api/responses.ts";

export interface NightReport {
  readonly from: string;
  readonly until: string;
  readonly title: string;
  readonly lead: string;
  /** The whole report as plain text. */
  readonly text: string;
  readonly alerts: readonly NightAlert[];
  readonly rules: readonly NoisyRule[];
}

export interface NightAlert {
  readonly topic: string;
  readonly id: string;
  readonly task: string;
  readonly level: LevelName;
  readonly message: string;
  /** The time of the first notification. */
  readonly time: string;
  /** The IDs of the people who were notified at night. */
  readonly woke: readonly string[];
  readonly notified: readonly {
    readonly who: string;
    readonly name: string;
    readonly kind: string;
    readonly time: string;
  }[];
  readonly holder: { readonly who: string; readonly time: string } | null;
  readonly ended: string | null;
  readonly had: string;
  readonly over: string;
  readonly comment: string;
}

export interface NoisyRule {
  readonly task: string;
  readonly woke: number;
  readonly last: string;
  readonly change: RuleChange | null;
  readonly why: string;
}

export interface RuleChange {
  readonly words: string;
  readonly leaves: number;
  readonly of: number;
  /** UTF-16 offsets in the task's script. */
  readonly edit: { readonly from: number; readonly to: number; readonly text: string } | null;
}

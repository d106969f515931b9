/**
 * Counts in the browser how often a rule would have notified, so that a threshold can be dragged without requests to the server.
 *
 * This works for alerts that depend on the rule alone. For others, the events of the engine are shown.
 */

import { type LevelName, levelName, OK } from "#alert/level.ts";
import { RuleJudge } from "#tasks/threshold-rules/rule.ts";
import type { Report, Series, TriedAlert } from "../answers.ts";

/** A time in which a group was not OK. */
export interface Span {
  readonly group: string;
  readonly level: LevelName;
  readonly from: number;
  readonly to: number;
}

/** A notification that something is not OK. */
export interface Page {
  readonly group: string;
  readonly at: number;
}

export interface Outcome {
  readonly pages: readonly Page[];
  readonly spans: readonly Span[];
}

/** The rule over its series; only where `simple`. */
export function counted(alert: TriedAlert): Outcome {
  const pages: Page[] = [];
  const spans: Span[] = [];
  for (const series of alert.series) judge(alert, series, pages, spans);
  return { pages, spans };
}

function judge(alert: TriedAlert, series: Series, pages: Page[], spans: Span[]): void {
  const { group, times, values } = series;
  const judge = new RuleJudge(alert);
  let level = OK;
  let since = 0;
  const end = (to: number): void => {
    if (level !== OK) spans.push({ group, level: levelName(level), from: since, to });
  };
  for (let i = 0; i < times.length; i++) {
    const at = times[i] as number;
    const isTold = judge.tells(at, values[i] as number);
    if (judge.level !== level) {
      end(at);
      since = at;
      level = judge.level;
    }
    if (isTold && level !== OK) pages.push({ group, at });
  }
  end(times.at(-1) ?? since);
}

/** The notifications that the engine would have sent. */
export function sent(alert: TriedAlert, { stop }: Pick<Report, "stop">): Outcome {
  const pages: Page[] = [];
  const spans: Span[] = [];
  const open = new Map<string, { readonly level: LevelName; readonly from: number }>();
  const end = (group: string, to: number): void => {
    const begun = open.get(group);
    if (begun !== undefined) spans.push({ group, ...begun, to });
    open.delete(group);
  };
  for (const { group, level, time } of alert.events) {
    const at = Date.parse(time);
    if (level !== "OK") pages.push({ group, at });
    if (open.get(group)?.level === level) continue;
    end(group, at);
    if (level !== "OK") open.set(group, { level, from: at });
  }
  for (const group of [...open.keys()]) end(group, Date.parse(stop));
  return { pages, spans };
}

/** Messages that something is not OK, also those that the answer does not list. */
export function pagesSent({ counts }: TriedAlert): number {
  const { INFO = 0, WARNING = 0, CRITICAL = 0 } = counts;
  return INFO + WARNING + CRITICAL;
}

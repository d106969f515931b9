/** Finds the pages that were due while a rota had nobody on call. The history has no action for them. */

import type { Action } from "#alert/history/action.ts";
import type { HistoryEvent } from "#alert/history/entry.ts";
import { OK } from "#alert/level.ts";
import type { Span } from "../person.ts";
import { dutyAt, type ScheduleRecords } from "../schedule.ts";
import { isLeftOut, shiftsBetween } from "../shifts.ts";
import { GAP_CAUSE, type PersonOf } from "./interruptions.ts";

/** Hours that a rota leaves out on purpose are no gap. */
export function gapsIn(records: ScheduleRecords, rota: string, span: Span): readonly Span[] {
  return shiftsBetween(records, rota, span).filter(
    (shift) => shift.who === undefined && shift.rota === rota && !isLeftOut(rota, shift),
  );
}

/** An alert that reaches an empty rota is stopped at each of its people, as they are not on call. */
export function gapPageOf(
  { ends, id, level, time, topic }: HistoryEvent,
  records: ScheduleRecords,
  personOf: PersonOf,
): Action | undefined {
  for (const { atMs, handler, stage } of level === OK ? [] : ends) {
    const rota = stage === "answer" ? personOf(topic, handler, {}, atMs)?.rota : undefined;
    if (rota === undefined || dutyAt(records, rota, atMs).line.length > 0) continue;
    const details = { handler, rota, kind: "", cause: GAP_CAUSE };
    return { topic, id, level, time, atMs, key: `gap ${atMs}`, verb: "not-reached", details };
  }
  return undefined;
}

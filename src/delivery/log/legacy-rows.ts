/**
 * Completes a record from the rows of older releases. Release 1.0.0 has no `notification_log`, so what
 * it has sent follows from its tables of events.
 */

import { BEFORE_ALL } from "#alert/events/event.ts";
import { INFO, type Level, OK } from "#alert/level.ts";
import type { DeferredEvent } from "#ownership/contract.ts";
import { type LogRecord, positionOf, sentOf } from "./record.ts";

export function convertRefresh(record: LogRecord, event: DeferredEvent["event"]): void {
  record.decided = positionOf(event);
  record.sent = sentOf(event.level, 0);
}

export function convertEscalation(record: LogRecord, row: DeferredEvent, hasLogRow: boolean): void {
  const { event, lastSentLevel = OK, lastSentAt, last } = row;
  const isRestarted = !hasLogRow && lastSentAt === undefined && lastSentLevel > INFO;
  if (record.escalation) record.escalation.isRestarted = isRestarted;
  // After a rollback, the older release has updated this row but not `notification_log`.
  if (isRestarted || (lastSentAt !== undefined && lastSentAt > (record.sent?.atMs ?? -1))) {
    const key = last?.time ?? event.time;
    record.sent = {
      ...sentOf(last?.level ?? lastSentLevel, lastSentAt ?? 0),
      worst: lastSentLevel,
      key,
      time: key,
    };
  } else if (!hasLogRow && lastSentLevel !== OK) record.isUnsure = true;
}

export function convertDeferred(record: LogRecord, lastSentLevel: Level | undefined): void {
  if (lastSentLevel === undefined) record.isUnsure = true;
  else {
    record.decided = { time: BEFORE_ALL, level: lastSentLevel };
    record.sent ??= sentOf(lastSentLevel, 0);
  }
}

/** Releases before 1.7.0 store the time of the first page beside the entry. */
export function convertBegun(record: LogRecord, begun: number): void {
  const { sent } = record;
  // A later `begun` belongs to a page that was still queued.
  if (sent !== undefined && sent.page === undefined && begun <= sent.atMs)
    record.sent = { ...sent, page: { roundMs: 0, firstMs: begun } };
}

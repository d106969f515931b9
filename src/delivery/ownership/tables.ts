/**
 * Storage tables for pending events, completions and deferred notifications.
 *
 * A pending event's row is deleted once it is settled. Values use the wire format of
 * `calls/alert-payloads.ts`.
 */

import { OK } from "#alert/level.ts";
import type { DeferredEvent } from "#alert/ports.ts";
import { readLevel } from "#alert/replication/calls/wire-level.ts";
import { wireCount, wireFlag, wireList, wireRecord, wireText } from "#cluster/rpc/define-call.ts";
import { readMember } from "#cluster/rpc/wire-member.ts";
import { jsonCodec, type TableCodec } from "#storage/store.ts";
import { encodeAlert, encodeStamp, readAlert, readStamp } from "./calls/alert-payloads.ts";
import type { Completion, CompletionRow } from "./pending/completions.ts";
import type { PendingAlert } from "./ports.ts";
import { encodeLogEntries, withLogEntries } from "./protocol/log-entry.ts";
import { positionAt } from "./stamp.ts";

const HANDLERS_MAX = 10_000;

/** Keyed by process run and sequence number. The key's string order is not meaningful. */
export const pendingAlerts: TableCodec<PendingAlert> = {
  name: "pending_alerts",
  // Delaying deletions is safe: after a crash, the event is found in the completions or sent once
  // more.
  removalsMayWait: true,
  packed: true,
  encode: ({ event, local, before, left }) =>
    JSON.stringify({
      local,
      event: encodeAlert(event),
      left,
      // Omitted for OK, which is the usual case. Rows from older releases omit it too.
      before: before === OK ? undefined : before,
    }),
  decode(text) {
    const raw = wireRecord(JSON.parse(text), "pending alert");
    const alert = {
      local: wireFlag(raw["local"], "local"),
      event: readAlert(raw["event"]),
      before: raw["before"] === undefined ? OK : readLevel(raw["before"]),
    };
    if (raw["left"] === undefined) return alert;
    const left = wireList(raw["left"], "left", HANDLERS_MAX);
    return { ...alert, left: left.map((handler) => wireText(handler, "handler")) };
  },
};

/** Key: `rowKey(topic, event ID)`. */
export const alertCompletions: TableCodec<CompletionRow> = {
  name: "alert_completions",
  encode: ({ topic, id, handlers }) =>
    JSON.stringify({
      topic,
      id,
      handlers: Object.fromEntries(
        Object.entries(handlers).map(([handler, { stamp, by }]) => [
          handler,
          [encodeStamp(stamp), by],
        ]),
      ),
      log: encodeLogEntries(Object.values(handlers)),
    }),
  decode(text) {
    const raw = wireRecord(JSON.parse(text), "completions");
    const stored = wireRecord(raw["handlers"], "handlers");
    const completions = Object.values(stored).map((value): Completion => {
      const [stamp, by] = wireList(value, "completion", 2);
      return { stamp: readStamp(stamp), by: readMember(by) };
    });
    const names = Object.keys(stored);
    const handlers = Object.fromEntries(
      withLogEntries(completions, raw["log"]).map((one, i) => [names[i], one]),
    );
    return { topic: wireText(raw["topic"], "topic"), id: wireText(raw["id"], "id"), handlers };
  },
};

/**
 * Deferred notifications, keyed by topic, handler and event ID. With `keep: all`, the key also has
 * the time and level.
 */
export const deferredEvents = ofHandlers("owed_events");

/** Alerts that must be refreshed at their receiver, keyed by topic, handler and event ID. */
export const reminders = ofHandlers("reminders");

/** Events that `aggregate` handlers have buffered, keyed by handler and event. */
export const aggregatedEvents = ofHandlers("gathered_events");

/** Escalation timers of firing alerts, keyed by topic, handler and event ID. */
export const alertSteps = ofHandlers("alert_steps");

function ofHandlers(name: string): TableCodec<DeferredEvent> {
  return {
    name,
    encode: ({ event, last, ...rest }) =>
      JSON.stringify({
        event: encodeAlert(event),
        handler: rest.handler,
        told: rest.lastSentLevel,
        since: rest.since,
        row: rest.row,
        toldAt: rest.lastSentAt,
        late: rest.lateMs || undefined,
        last: last && encodeStamp({ ...last.time, level: last.level }),
      }),
    decode(text) {
      const raw = wireRecord(JSON.parse(text), "owed event");
      const { event, handler, told, since, row, toldAt, last, late } = raw;
      return {
        event: readAlert(event),
        handler: wireText(handler, "handler"),
        lastSentLevel: told === undefined ? undefined : readLevel(told),
        since: wireCount(since, "since"),
        ...(row === undefined ? {} : { row: wireText(row, "row") }),
        ...(toldAt === undefined ? {} : { lastSentAt: wireCount(toldAt, "toldAt") }),
        ...(last === undefined ? {} : { last: positionAt(readStamp(last)) }),
        ...(late === undefined ? {} : { lateMs: wireCount(late, "late") }),
      };
    },
  };
}

export interface HybridClockRow {
  /** Timestamps before this millisecond may have been issued. */
  readonly untilMs: number;
}

/** The key of the table's only row, which is first written when the member has peers. */
export const HYBRID_CLOCK_ROW = "bound";

export const hybridClock: TableCodec<HybridClockRow> = jsonCodec("hybrid_clock", (input) => ({
  untilMs: wireCount(wireRecord(input, "hybrid clock")["untilMs"], "untilMs"),
}));

export const OWNERSHIP_KINDS = [
  pendingAlerts,
  alertCompletions,
  hybridClock,
  deferredEvents,
  reminders,
  aggregatedEvents,
  alertSteps,
] as const;

/**
 * The rows of alert ownership on disk: events not yet settled, which handler was notified of what, and what handlers are owed.
 *
 * Rows are written one by one as things happen and removed when they are settled, so both tables stay as large as what is going
 * on. Their values use the wire forms of `cluster/calls`.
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

/** Key: start of the process and a number; its order means nothing. */
export const pendingAlerts: TableCodec<PendingAlert> = {
  name: "pending_alerts",
  // An event that a crash brings back is found sent, or is sent once more; both are so also for the shortest wait.
  removalsMayWait: true,
  packed: true,
  encode: ({ event, local, before, left }) =>
    JSON.stringify({
      local,
      event: encodeAlert(event),
      left,
      // Nearly all are new; absent in rows of earlier releases, too.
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

/** Events that handlers are owed. Key: topic, handler and event ID, joined; with time and level where all are kept. */
export const owedEvents = ofHandlers("owed_events");

/** Alerts that receivers know and would forget. Key: topic, handler and event ID, joined. */
export const reminders = ofHandlers("reminders");

/** Events that handlers are to sum up. Key: handler and event, joined. */
export const gatheredEvents = ofHandlers("gathered_events");

/** Open alerts for handlers with `after` or `repeat`. Key: as above. */
export const alertSteps = ofHandlers("alert_steps");

function ofHandlers(name: string): TableCodec<DeferredEvent> {
  return {
    name,
    encode: ({ event, last, ...rest }) =>
      JSON.stringify({
        event: encodeAlert(event),
        handler: rest.handler,
        told: rest.told,
        since: rest.since,
        row: rest.row,
        toldAt: rest.toldAt,
        late: rest.lateMs || undefined,
        last: last && encodeStamp({ ...last.time, level: last.level }),
      }),
    decode(text) {
      const raw = wireRecord(JSON.parse(text), "owed event");
      const { event, handler, told, since, row, toldAt, last, late } = raw;
      return {
        event: readAlert(event),
        handler: wireText(handler, "handler"),
        told: told === undefined ? undefined : readLevel(told),
        since: wireCount(since, "since"),
        ...(row === undefined ? {} : { row: wireText(row, "row") }),
        ...(toldAt === undefined ? {} : { toldAt: wireCount(toldAt, "toldAt") }),
        ...(last === undefined ? {} : { last: positionAt(readStamp(last)) }),
        ...(late === undefined ? {} : { lateMs: wireCount(late, "late") }),
      };
    },
  };
}

export interface HybridClockRow {
  /** Stamps before this millisecond may have been used. */
  readonly untilMs: number;
}

/** One row under this key; none until the member is of a cluster with others. */
export const HYBRID_CLOCK_ROW = "bound";

export const hybridClock: TableCodec<HybridClockRow> = jsonCodec("hybrid_clock", (input) => ({
  untilMs: wireCount(wireRecord(input, "hybrid clock")["untilMs"], "untilMs"),
}));

export const OWNERSHIP_KINDS = [
  pendingAlerts,
  alertCompletions,
  hybridClock,
  owedEvents,
  reminders,
  gatheredEvents,
  alertSteps,
] as const;

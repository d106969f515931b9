/** The wire and disk form of a notification log entry. Readers throw `WireError`. */

import type { LogEntry, Sent } from "#alert/ports.ts";
import { readLevel } from "#alert/replication/calls/wire-level.ts";
import { wireCount, wireList, wireText } from "#cluster/rpc/define-call.ts";
import { encodeStamp, readStamp } from "../calls/alert-payloads.ts";
import { positionAt, stampOf } from "../stamp.ts";

/** Later versions may append items, which this one ignores. */
const ITEMS_MAX = 16;

/**
 * Encodes an entry as `[decided]` or `[decided, key, event, atMs, receiver, groupLevel?]`. The
 * level field of `key` carries the worst level.
 */
export function encodeLogEntry({ decided, sent }: LogEntry): unknown {
  const first = encodeStamp(stampOf(decided));
  if (sent === undefined) return [first];
  const key = encodeStamp({ ...sent.key, level: sent.worst });
  const atMs = Math.max(0, Math.round(sent.atMs));
  const items = [first, key, encodeStamp(stampOf(sent)), atMs, sent.receiver];
  return sent.groupLevel === undefined ? items : [...items, sent.groupLevel];
}

export function readLogEntry(input: unknown): LogEntry {
  const [first, key, event, atMs, receiver, groupLevel] = wireList(input, "log entry", ITEMS_MAX);
  const decided = positionAt(readStamp(first));
  if (key === undefined) return { decided, sent: undefined };
  const { time, level: worst } = positionAt(readStamp(key));
  const sent: Sent = {
    ...positionAt(readStamp(event)),
    key: time,
    worst,
    atMs: wireCount(atMs, "time of a notification"),
    receiver: wireText(receiver, "receiver"),
    ...(groupLevel == null ? {} : { groupLevel: readLevel(groupLevel) }),
  };
  return { decided, sent };
}

/**
 * Encodes the log entries of messages or completions as a parallel array, because older releases
 * reject longer messages but ignore unknown keys. Returns `undefined` if no item has an entry.
 */
export function encodeLogEntries(items: readonly object[]): unknown[] | undefined {
  const entryOf = (item: { entry?: LogEntry | undefined }): unknown =>
    item.entry === undefined ? null : encodeLogEntry(item.entry);
  const entries = items.map(entryOf);
  return entries.some((entry) => entry !== null) ? entries : undefined;
}

/** Gives each item its entry from a list that `encodeLogEntries` made. */
export function withLogEntries<T extends object>(
  items: readonly T[],
  input: unknown,
): readonly T[] {
  if (input === undefined) return items;
  const entries = wireList(input, "log entries", items.length);
  return items.map((item, i) =>
    entries[i] == null ? item : { ...item, entry: readLogEntry(entries[i]) },
  );
}

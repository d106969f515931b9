/**
 * `read-history`: returns a page of a member's alert history, unless it equals the caller's page.
 */

import { readNow } from "#cluster/calls/payloads/record-payloads.ts";
import { WireError } from "#cluster/ports.ts";
import {
  defineCall,
  wireCount,
  wireFlag,
  wireList,
  wireRecord,
  wireText,
} from "#cluster/rpc/define-call.ts";
import { errorMessage } from "#lib/errors.ts";
import { nanosText, timeFromNanos } from "#lib/time.ts";
import { decodeEntry, encodeEntry, type HistoryEvent } from "../../history/entry.ts";
import type { HistoryPage, HistoryQuery } from "../../history/ports.ts";
import { HISTORY_READ_MAX } from "../../limits.ts";
import { readLevel } from "./wire-level.ts";

/** Maximum length of each filter list in a query. */
const NAMES_MAX = 10_000;

/** Maximum number of history entries accepted for one event. */
const ENDS_MAX = 10_000;

export interface HistoryRequest {
  readonly query: HistoryQuery;
  /** Checksum of the caller's own page. */
  readonly digest: string;
}

/** `undefined` means that the page equals the caller's. */
export type HistoryResponse =
  | (HistoryPage & {
      /** The callee's wall clock in ms. Older releases omit it. */
      readonly now?: number | undefined;
    })
  | undefined;

export const readHistory = defineCall<HistoryRequest, HistoryResponse>({
  number: 22,
  name: "read-history",
  parseRequest(input) {
    const raw = wireRecord(input, "history");
    const texts = (name: string): readonly string[] =>
      wireList(raw[name], name, NAMES_MAX).map((text) => wireText(text, name));
    const limit = wireCount(raw["limit"], "limit");
    if (limit > HISTORY_READ_MAX) throw new WireError("limit: too large");
    const query = {
      topics: texts("topics"),
      ids: texts("ids"),
      match: wireText(raw["match"], "match"),
      levels: wireList(raw["levels"], "levels", NAMES_MAX).map(readLevel),
      sinceMs: readBound(raw["since"], Number.NEGATIVE_INFINITY),
      untilMs: readBound(raw["until"], Number.POSITIVE_INFINITY),
      limit,
    };
    const digest = wireText(raw["digest"], "digest");
    if (raw["after"] === undefined) return { query, digest };
    const [time, topic, id, level] = wireList(raw["after"], "after", 4);
    const place = { topic: wireText(topic, "topic"), id: wireText(id, "id") };
    const after = { time: readTime(time), ...place, level: readLevel(level) };
    return { query: { ...query, after }, digest };
  },
  parseAnswer(input) {
    const raw = wireRecord(input, "history answer");
    if (raw["same"] === true) return undefined;
    const events = wireList(raw["events"], "events", HISTORY_READ_MAX).map(readEvent);
    return { events, isWhole: wireFlag(raw["whole"], "whole"), now: readNow(raw) };
  },
});

export function encodeHistoryRequest({ query, digest }: HistoryRequest): unknown {
  const { topics, ids, levels, match, sinceMs, untilMs, limit, after } = query;
  return {
    topics,
    ids,
    levels,
    match,
    since: encodeBound(sinceMs),
    until: encodeBound(untilMs),
    limit,
    digest,
    ...(after === undefined
      ? {}
      : { after: [nanosText(after.time.ms, after.time.ns), after.topic, after.id, after.level] }),
  };
}

export function encodeHistoryResponse(response: HistoryResponse): unknown {
  if (response === undefined) return { same: true };
  const { events, isWhole, now } = response;
  return { events: events.map(eventLines), whole: isWhole, ...(now === undefined ? {} : { now }) };
}

/** Encodes an event, its delivery outcomes and its acknowledgements in their stored format. */
function eventLines(event: HistoryEvent): readonly string[] {
  const { topic, id, level, time, dataTime } = event;
  const of = { topic, id, level, time, dataTime };
  return [
    encodeEntry({ kind: "event", event }),
    ...event.ends.map((end) => encodeEntry({ kind: "end", end: { ...of, ...end } })),
    ...(event.holders ?? []).map((one) =>
      encodeEntry({ kind: "holder", holder: { ...of, ...one } }),
    ),
  ];
}

function readEvent(input: unknown): HistoryEvent {
  const [first, ...others] = wireList(input, "event", ENDS_MAX).map((line) => {
    try {
      return decodeEntry(wireText(line, "line"));
    } catch (error) {
      throw new WireError(`history: ${errorMessage(error)}`);
    }
  });
  if (first?.kind !== "event") throw new WireError("history: an event expected");
  const ends = others.flatMap((entry) => (entry?.kind === "end" ? [entry.end] : []));
  const holders = others.flatMap((entry) => (entry?.kind === "holder" ? [entry.holder] : []));
  return { ...first.event, ends, ...(holders.length === 0 ? {} : { holders }) };
}

/** JSON cannot represent Infinity, so an unbounded end of the range is sent as null. */
function encodeBound(ms: number): number | null {
  return Number.isFinite(ms) ? Math.trunc(ms) : null;
}

function readBound(input: unknown, open: number): number {
  if (input === null) return open;
  if (typeof input !== "number") throw new WireError("time: a number expected");
  return input;
}

function readTime(input: unknown): HistoryEvent["time"] {
  const text = wireText(input, "time");
  if (!/^-?\d{1,30}$/.test(text)) throw new WireError("time: nanoseconds expected");
  return timeFromNanos(BigInt(text));
}

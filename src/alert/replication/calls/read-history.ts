/**
 * `read-history`: returns a page of a member's alert history, unless it equals the caller's page.
 */

import { Type } from "@sinclair/typebox";
import { Now } from "#cluster/calls/payloads/record-payloads.ts";
import { defineCall } from "#cluster/rpc/define-call.ts";
import { convert, listOf, nanoTime, nullable, Text, tuple } from "#lib/decoder.ts";
import { nanosText } from "#lib/time.ts";
import {
  decodeEntry,
  encodeEntry,
  type HistoryEntry,
  type HistoryEvent,
} from "../../history/entry.ts";
import type { HistoryPage, HistoryQuery } from "../../history/ports.ts";
import { HISTORY_READ_MAX } from "../../limits.ts";
import { LevelSchema } from "../../schemas.ts";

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

const WireRequest = Type.Object({
  topics: listOf(Text, NAMES_MAX),
  ids: listOf(Text, NAMES_MAX),
  match: Text,
  values: Type.Optional(listOf(Text, NAMES_MAX)),
  skipsUnwanted: Type.Optional(Type.Boolean()),
  levels: listOf(LevelSchema, NAMES_MAX),
  since: nullable(Type.Number()),
  until: nullable(Type.Number()),
  limit: Type.Integer({ minimum: 0, maximum: HISTORY_READ_MAX }),
  digest: Text,
  after: Type.Optional(tuple({ time: nanoTime(), topic: Text, id: Text, level: LevelSchema })),
});

const WirePage = Type.Object({
  events: listOf(
    convert(listOf(convert(Text, decodeEntry), ENDS_MAX), joinEntries),
    HISTORY_READ_MAX,
  ),
  whole: Type.Boolean(),
  now: Now,
});

export const readHistory = defineCall({
  number: 22,
  name: "read-history",
  request: convert(WireRequest, ({ digest, since, until, ...query }) => ({
    query: { ...query, sinceMs: since ?? -Infinity, untilMs: until ?? Infinity },
    digest,
  })),
  response: Type.Union([
    convert(Type.Object({ same: Type.Literal(true) }), () => undefined),
    convert(WirePage, ({ events, whole, now }) => ({ events, isWhole: whole, now })),
  ]),
});

export function encodeHistoryRequest({ query, digest }: HistoryRequest) {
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
    ...(query.values && { values: query.values }),
    ...(query.skipsUnwanted && { skipsUnwanted: true }),
    ...(after === undefined
      ? {}
      : { after: [nanosText(after.time.ms, after.time.ns), after.topic, after.id, after.level] }),
  };
}

export function encodeHistoryResponse(response: HistoryResponse) {
  if (response === undefined) return { same: true } as const;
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
    ...(event.assignees ?? []).map((one) =>
      encodeEntry({ kind: "assignee", assignee: { ...of, ...one } }),
    ),
  ];
}

function joinEntries([first, ...others]: readonly (HistoryEntry | undefined)[]): HistoryEvent {
  if (first?.kind !== "event") throw new Error("expected an event in the first line");
  const ends = others.flatMap((entry) => (entry?.kind === "end" ? [entry.end] : []));
  const assignees = others.flatMap((entry) => (entry?.kind === "assignee" ? [entry.assignee] : []));
  return { ...first.event, ends, ...(assignees.length === 0 ? {} : { assignees }) };
}

/** JSON cannot represent Infinity, so an unbounded end of the range is sent as null. */
function encodeBound(ms: number): number | null {
  return Number.isFinite(ms) ? Math.trunc(ms) : null;
}

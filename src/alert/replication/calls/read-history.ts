/**
 * `read-history`: returns a page of a member's alert history. Only members of the previous release
 * call it, so the next release can remove it.
 */

import { Type } from "@sinclair/typebox";
import { Now } from "#cluster/calls/payloads/record-payloads.ts";
import { defineCall } from "#cluster/rpc/define-call.ts";
import { convert, listOf, nanoTime, nullable, Text, tuple } from "#lib/decoder.ts";
import { encodeEntry, type HistoryEvent } from "../../history/entry.ts";
import type { HistoryPage } from "../../history/ports.ts";
import { HISTORY_READ_MAX } from "../../limits.ts";
import { LevelSchema } from "../../schemas.ts";

/** Maximum length of each filter list in a query. */
const NAMES_MAX = 10_000;

/** Maximum number of history entries accepted for one event. */
const ENDS_MAX = 10_000;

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

export const readHistory = defineCall({
  number: 22,
  name: "read-history",
  request: convert(WireRequest, ({ since, until, ...query }) => ({
    ...query,
    sinceMs: since ?? -Infinity,
    untilMs: until ?? Infinity,
  })),
  response: Type.Object({
    events: listOf(listOf(Text, ENDS_MAX), HISTORY_READ_MAX),
    whole: Type.Boolean(),
    now: Now,
  }),
});

export function encodeHistoryPage({ events, isWhole }: HistoryPage, now: number) {
  return { events: events.map(eventLines), whole: isWhole, now };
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

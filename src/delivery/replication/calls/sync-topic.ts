/**
 * `sync-topic`: returns one page of a topic's event states, from the buckets whose
 * checksums differ from the caller's.
 */

import { type Static, Type } from "@sinclair/typebox";
import type { EventState } from "#alert/event.ts";
import { defineCall } from "#cluster/rpc/define-call.ts";
import { convert, listOf, Text } from "#lib/decoder.ts";
import { encodeExtras, encodeState, stateList, statesOf } from "./topic-payloads.ts";

/** Number of buckets that event IDs are hashed into. */
export const BUCKETS = 256;
const STATES_MAX = 100_000;

const SyncTopicRequest = Type.Object({
  topic: Text,
  /** One checksum per bucket, or an empty string for an empty bucket. */
  buckets: listOf(Text, BUCKETS),
  /** Cursor: the previous page's `next`, or empty for the first page. */
  after: Text,
});
export type SyncTopicRequest = Static<typeof SyncTopicRequest>;

export interface SyncTopicResponse {
  readonly states: readonly EventState[];
  /** Cursor for the next page. Empty on the last page. */
  readonly next: string;
}

export const syncTopic = defineCall<SyncTopicRequest, SyncTopicResponse>({
  number: 7,
  name: "sync-topic",
  request: SyncTopicRequest,
  response: convert(Type.Object({ ...stateList(STATES_MAX), next: Text }), (raw) => ({
    states: statesOf(raw),
    next: raw.next,
  })),
});

export function encodeSyncTopicResponse({ states, next }: SyncTopicResponse): unknown {
  return { states: states.map(encodeState), next, ...encodeExtras(states) };
}

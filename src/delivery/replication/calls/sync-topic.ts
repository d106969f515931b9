/**
 * `sync-topic`: returns one page of a topic's event states, sorted by ID, from the buckets whose
 * checksums differ from the caller's.
 */

import type { EventState } from "#alert/event.ts";
import { defineCall, wireList, wireRecord, wireText } from "#cluster/rpc/define-call.ts";
import { encodeExtras, encodeState, readState, withExtras } from "./topic-payloads.ts";

/** Number of buckets that event IDs are hashed into. */
export const BUCKETS = 256;
const STATES_MAX = 100_000;

export interface SyncTopicRequest {
  readonly topic: string;
  /** One checksum per bucket, or an empty string for an empty bucket. */
  readonly buckets: readonly string[];
  /** Cursor: the previous page's `next`, or empty for the first page. */
  readonly after: string;
}

export interface SyncTopicResponse {
  readonly states: readonly EventState[];
  /** Cursor for the next page. Empty on the last page. */
  readonly next: string;
}

export const syncTopic = defineCall<SyncTopicRequest, SyncTopicResponse>({
  number: 7,
  name: "sync-topic",
  parseRequest(input) {
    const raw = wireRecord(input, "topic sync");
    return {
      topic: wireText(raw["topic"], "topic"),
      buckets: wireList(raw["buckets"], "buckets", BUCKETS).map((one) => wireText(one, "bucket")),
      after: wireText(raw["after"], "after"),
    };
  },
  parseAnswer(input) {
    const raw = wireRecord(input, "topic states");
    return {
      states: withExtras(wireList(raw["states"], "states", STATES_MAX).map(readState), raw),
      next: wireText(raw["next"], "next"),
    };
  },
});

export function encodeSyncTopicResponse({ states, next }: SyncTopicResponse): unknown {
  return { states: states.map(encodeState), next, ...encodeExtras(states) };
}

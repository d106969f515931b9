/**
 * `digest-topics`: returns one page of `[topic, checksum of its event states]`, sorted by topic,
 * for the caller to compare with its own checksums.
 */

import { defineCall, wireCount, wireList, wireRecord, wireText } from "#cluster/rpc/define-call.ts";

export interface DigestRequest {
  /** Cursor: the previous page's `next`, or empty for the first page. */
  readonly after: string;
}

export interface DigestResponse {
  readonly topics: readonly (readonly [topic: string, digest: string])[];
  /** The number of collected events for each entry of `topics`. Absent if unknown. */
  readonly collected?: readonly number[];
  /** Cursor for the next page. Empty on the last page. */
  readonly next: string;
}

const TOPICS_MAX = 100_000;

export const digestTopics = defineCall<DigestRequest, DigestResponse>({
  number: 6,
  name: "digest-topics",
  parseRequest: (input) => ({ after: wireText(wireRecord(input, "digests")["after"], "after") }),
  parseAnswer(input) {
    const raw = wireRecord(input, "digests");
    return {
      topics: wireList(raw["topics"], "topics", TOPICS_MAX).map((item) => {
        const [topic, digest] = wireList(item, "topic digest", 2);
        return [wireText(topic, "topic"), wireText(digest, "digest")];
      }),
      ...(raw["collected"] === undefined ? {} : { collected: readCounts(raw["collected"]) }),
      next: wireText(raw["next"], "next"),
    };
  },
});

function readCounts(input: unknown): readonly number[] {
  return wireList(input, "collected", TOPICS_MAX).map((count) => wireCount(count, "collected"));
}

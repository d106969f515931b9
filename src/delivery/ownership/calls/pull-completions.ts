/**
 * `pull-completions`: returns one page of completions, newest first, and the sends that are in
 * flight.
 */

import { defineCall, wireCount, wireList, wireRecord, wireText } from "#cluster/rpc/define-call.ts";
import { readMember } from "#cluster/rpc/wire-member.ts";
import { encodeLogEntries, withLogEntries } from "../protocol/log-entry.ts";
import type { LogSyncRequest, LogSyncResponse } from "../protocol/peer-messages.ts";
import { encodeSendQueueId, encodeStamp, readSendQueueId, readStamp } from "./alert-payloads.ts";

const ENTRIES_MAX = 1_000_000;

export const pullCompletions = defineCall<LogSyncRequest, LogSyncResponse>({
  number: 2,
  name: "pull-completions",
  parseRequest(input) {
    const raw = wireRecord(input, "pull");
    return {
      boot: wireText(raw["boot"], "boot"),
      since: wireCount(raw["since"], "since"),
      before: wireCount(raw["before"], "before"),
      digest: wireText(raw["digest"], "digest"),
    };
  },
  parseAnswer(input) {
    const raw = wireRecord(input, "completions");
    const entries = wireList(raw["entries"], "entries", ENTRIES_MAX).map((item) => {
      const parts = wireList(item, "entry", 5);
      const queue = readSendQueueId(parts.slice(0, 3));
      return { ...queue, stamp: readStamp(parts[3]), by: readMember(parts[4]) };
    });
    return {
      boot: wireText(raw["boot"], "boot"),
      upTo: wireCount(raw["upTo"], "upTo"),
      next: wireCount(raw["next"], "next"),
      holds: wireList(raw["holds"], "holds", ENTRIES_MAX).map(readSendQueueId),
      entries: withLogEntries(entries, raw["log"]),
    };
  },
});

export function encodeLogSyncResponse(response: LogSyncResponse): unknown {
  const log = encodeLogEntries(response.entries);
  return {
    ...response,
    ...(log === undefined ? {} : { log }),
    holds: response.holds.map(encodeSendQueueId),
    entries: response.entries.map(({ topic, id, handler, stamp, by }) => [
      topic,
      id,
      handler,
      encodeStamp(stamp),
      by,
    ]),
  };
}

/**
 * `deliver-alerts`: sends a batch of events and ownership messages to another member. The response
 * confirms that they were applied in memory.
 */

import { defineCall, wireList, wireNothing, wireRecord } from "#cluster/rpc/define-call.ts";
import { encodeLogEntries, withLogEntries } from "../protocol/log-entry.ts";
import type { Batch, Before } from "../protocol/peer-messages.ts";
import {
  encodeAlert,
  encodePeerMessage,
  encodeStamp,
  readAlert,
  readPeerMessage,
  readStamp,
} from "./alert-payloads.ts";

/** Sanity limit, far above the size of a real batch. */
const ITEMS_MAX = 100_000;

export const deliverAlerts = defineCall<Batch, null>({
  number: 1,
  name: "deliver-alerts",
  parseRequest(input) {
    const { notices, events, before, log } = wireRecord(input, "batch");
    const said = before === undefined ? undefined : wireList(before, "before", ITEMS_MAX);
    return {
      ...(said === undefined ? {} : { before: said.map(readBefore) }),
      notices: withLogEntries(wireList(notices, "notices", ITEMS_MAX).map(readPeerMessage), log),
      events: wireList(events, "events", ITEMS_MAX).map(readAlert),
    };
  },
  parseAnswer: wireNothing,
});

export function encodeBatch({ notices, events, before }: Batch): unknown {
  const log = encodeLogEntries(notices);
  const batch = {
    notices: notices.map(encodePeerMessage),
    events: events.map(encodeAlert),
    ...(log === undefined ? {} : { log }),
  };
  const isSaid = before?.some((one) => one !== undefined) === true;
  return isSaid ? { ...batch, before: before.map(encodeBefore) } : batch;
}

function encodeBefore(before: Before): unknown {
  if (before === undefined) return null;
  return before === "first" ? 0 : encodeStamp(before);
}

function readBefore(input: unknown): Before {
  if (input === null) return undefined;
  return input === 0 ? "first" : readStamp(input);
}

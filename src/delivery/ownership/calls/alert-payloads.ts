/**
 * Wire format of events, stamps, peer messages and send queue IDs.
 *
 * A burst has thousands of these, so they are compact: a stamp is `[ms, ns, level]`, and a message
 * is an array that starts with its kind. Readers throw `WireError`.
 */

import { type AlertEvent, decodeEvent, encodeEvent } from "#alert/event.ts";
import type { ReceiverRate } from "#alert/ports.ts";
import { readLevel } from "#alert/replication/calls/wire-level.ts";
import { WireError } from "#cluster/ports.ts";
import { wireCount, wireList, wireRecord, wireText } from "#cluster/rpc/define-call.ts";
import { readMember } from "#cluster/rpc/wire-member.ts";
import { errorMessage } from "#lib/errors.ts";
import type { PeerMessage, SendQueueId } from "../protocol/peer-messages.ts";
import type { Stamp } from "../stamp.ts";

const NAMES_MAX = 10_000;

export function encodeStamp({ ms, ns, level }: Stamp): unknown {
  return [ms, ns, level];
}

export function readStamp(input: unknown): Stamp {
  const [ms, ns, level] = wireList(input, "stamp", 3);
  if (typeof ms !== "number" || !Number.isSafeInteger(ms)) throw new WireError("stamp: bad ms");
  if (typeof ns !== "number" || !Number.isInteger(ns) || ns < 0 || ns > 999_999) {
    throw new WireError("stamp: bad ns");
  }
  return { ms, ns, level: readLevel(level) };
}

export function encodeSendQueueId({ topic, id, handler }: SendQueueId): unknown {
  return [topic, id, handler];
}

export function readSendQueueId(input: unknown): SendQueueId {
  const [topic, id, handler] = wireList(input, "lane", 3);
  return {
    topic: wireText(topic, "topic"),
    id: wireText(id, "id"),
    handler: wireText(handler, "handler"),
  };
}

export function encodeAlert(event: AlertEvent): unknown {
  return encodeEvent(event);
}

const TEXTS = ["message", "details", "name", "taskName", "category", "group"] as const;

export function readAlert(input: unknown): AlertEvent {
  const raw = wireRecord(input, "event");
  for (const key of TEXTS) wireText(raw[key], `event ${key}`);
  readLevel(raw["level"]);
  for (const value of Object.values(wireRecord(raw["tags"], "event tags"))) {
    wireText(value, "event tag");
  }
  wireRecord(raw["fields"], "event fields");
  if (typeof raw["recoverable"] !== "boolean") throw new WireError("event: bad recoverable");
  if (!Number.isSafeInteger(raw["hops"])) throw new WireError("event: bad hops");
  // Older releases do not set this property, but they preserve it when forwarding.
  if (raw["raisedAt"] !== undefined) wireCount(raw["raisedAt"], "event raisedAt");
  if (raw["raisedBy"] !== undefined) readMember(raw["raisedBy"]);
  if (raw["owedTo"] !== undefined) wireText(raw["owedTo"], "event owedTo");
  if (raw["resend"] !== undefined) {
    const { time, unsureAfter = time } = wireRecord(raw["resend"], "event resend");
    for (const one of [time, unsureAfter]) {
      const { ms, ns } = wireRecord(one, "event resend time");
      readStamp([ms, ns, 0]);
    }
  }
  try {
    return decodeEvent(raw);
  } catch (error) {
    throw new WireError(`event: ${errorMessage(error)}`);
  }
}

export function encodePeerMessage(message: PeerMessage): unknown {
  switch (message.kind) {
    case "done": {
      const { topic, id, handler, stamp, by } = message;
      return ["done", topic, id, handler, encodeStamp(stamp), by];
    }
    case "hold":
      return [
        "hold",
        message.topic,
        message.id,
        message.handler,
        ...(message.queued === true ? [true] : []),
        ...(message.queued === true && message.rate !== undefined
          ? [encodeRate(message.rate)]
          : []),
      ];
    case "pass":
      return [
        "pass",
        encodeAlert(message.event),
        message.handlers,
        message.failed,
        ...(message.never === undefined ? [] : [0, message.never]),
      ];
    case "settled":
      return [
        "settled",
        message.topic,
        message.id,
        encodeStamp(message.stamp),
        message.done,
        ...(message.dropped === true ? [true] : []),
      ];
  }
}

export function readPeerMessage(input: unknown): PeerMessage {
  const [kind, ...rest] = wireList(input, "notice", 6);
  switch (kind) {
    case "done":
      return {
        kind,
        ...readSendQueueId(rest.slice(0, 3)),
        stamp: readStamp(rest[3]),
        by: readMember(rest[4]),
      };
    case "hold":
      return {
        kind,
        ...readSendQueueId(rest.slice(0, 3)),
        ...(rest[3] === true ? { queued: true } : {}),
        ...(rest[4] === undefined ? {} : { rate: readRate(rest[4]) }),
      };
    case "pass":
      return {
        kind,
        event: readAlert(rest[0]),
        handlers: rest[1] === null ? null : readTexts(rest[1], "handlers"),
        failed: wireList(rest[2], "failed", NAMES_MAX).map(readMember),
        // The preceding item is a retry count that only older releases use.
        ...(rest[4] === undefined
          ? {}
          : { never: wireList(rest[4], "never", NAMES_MAX).map(readMember) }),
      };
    case "settled":
      return {
        kind,
        topic: wireText(rest[0], "topic"),
        id: wireText(rest[1], "id"),
        stamp: readStamp(rest[2]),
        done: readTexts(rest[3], "done"),
        ...(rest[4] === true ? { dropped: true as const } : {}),
      };
    default:
      throw new WireError(`notice of unknown kind ${String(kind).slice(0, 40)}`);
  }
}

function encodeRate({ pausedMs, gapMs, dueMs }: ReceiverRate): unknown {
  const rate = [Math.ceil(pausedMs), Math.ceil(gapMs)];
  return dueMs === undefined ? rate : [...rate, Math.ceil(dueMs)];
}

function readRate(input: unknown): ReceiverRate {
  const [pausedMs, gapMs, dueMs] = wireList(input, "pace", 3);
  return {
    pausedMs: wireCount(pausedMs, "pause"),
    gapMs: wireCount(gapMs, "gap"),
    ...(dueMs === undefined ? {} : { dueMs: wireCount(dueMs, "due") }),
  };
}

function readTexts(input: unknown, what: string): readonly string[] {
  return wireList(input, what, NAMES_MAX).map((item) => wireText(item, what));
}

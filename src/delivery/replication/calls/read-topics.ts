/**
 * `read-topics`: reads topic state from an owner, so that any member can serve it through the API.
 */

import type { EventState } from "#alert/event.ts";
import { HANDLER_CONDITIONS } from "#alert/handler-report.ts";
import type { AlertTimeline } from "#alert/history/timeline.ts";
import type { Level } from "#alert/level.ts";
import type { HandlerHealth, OwnerDuties, TopicInfo } from "#alert/ports.ts";
import { readLevel } from "#alert/replication/calls/wire-level.ts";
import { WireError } from "#cluster/ports.ts";
import { defineCall, wireCount, wireList, wireRecord, wireText } from "#cluster/rpc/define-call.ts";
import { encodePlanned, encodeTimeline, withPlanned } from "./timeline-payloads.ts";
import {
  encodeExtras,
  encodeState,
  encodeTopic,
  readState,
  readTopic,
  withExtras,
} from "./topic-payloads.ts";

const ITEMS_MAX = 1_000_000;

export type ReadRequest =
  | { readonly what: "topics" }
  /** Older releases reject this request. */
  | { readonly what: "health" }
  /** Reads the alerts of inline topics, without details. Older releases reject this request. */
  | { readonly what: "inline" }
  | { readonly what: "topic"; readonly topic: string }
  /** Older releases reject this request. */
  /** `id` limits the result to one event. Older releases ignore it and return all events. */
  | { readonly what: "stories"; readonly topic: string; readonly id?: string }
  | { readonly what: "duties"; readonly topic: string }
  | { readonly what: "events"; readonly topic: string; readonly minLevel: Level }
  | { readonly what: "event"; readonly topic: string; readonly id: string };

/** One member's copy of an inline topic, that is, a topic private to a task's alert node. */
export interface InlineTopic {
  readonly id: string;
  readonly collected: number;
  readonly states: readonly EventState[];
  /** True if the topic's task is not running on that member. Older releases omit it. */
  readonly isClosed?: boolean;
}

/** `known` is false if the member does not have the topic or event. */
export interface ReadResponse {
  readonly known: boolean;
  readonly topics: readonly TopicInfo[];
  readonly states: readonly EventState[];
  /** Set only for `duties` requests. */
  readonly duties?: OwnerDuties;
  /** Set only for `stories` requests. */
  readonly stories?: ReadonlyMap<string, AlertTimeline>;
  /** Set only for `health` requests. */
  readonly health?: readonly HandlerHealth[];
  /** Set only for `inline` requests. */
  readonly inline?: readonly InlineTopic[];
}

export const readTopics = defineCall<ReadRequest, ReadResponse>({
  number: 8,
  name: "read-topics",
  parseRequest(input) {
    const { what, topic, id, minLevel } = wireRecord(input, "read");
    if (what === "topics" || what === "health" || what === "inline") return { what };
    if (what === "topic" || what === "duties") return { what, topic: wireText(topic, "topic") };
    if (what === "stories") {
      const of = id === undefined ? {} : { id: wireText(id, "id") };
      return { what, topic: wireText(topic, "topic"), ...of };
    }
    if (what === "events") {
      return { what, topic: wireText(topic, "topic"), minLevel: readLevel(minLevel) };
    }
    if (what === "event") {
      return { what, topic: wireText(topic, "topic"), id: wireText(id, "id") };
    }
    throw new WireError(`read of unknown kind ${String(what).slice(0, 40)}`);
  },
  parseAnswer(input) {
    const raw = wireRecord(input, "read answer");
    return {
      known: raw["known"] === true,
      topics: wireList(raw["topics"], "topics", ITEMS_MAX).map(readTopic),
      states: withExtras(wireList(raw["states"], "states", ITEMS_MAX).map(readState), raw),
      ...(raw["duties"] === undefined ? {} : { duties: readDuties(raw["duties"]) }),
      ...(raw["stories"] === undefined
        ? {}
        : { stories: withPlanned(wireList(raw["stories"], "stories", ITEMS_MAX), raw) }),
      ...(raw["health"] === undefined
        ? {}
        : { health: wireList(raw["health"], "health", ITEMS_MAX).map(readHealth) }),
      ...(raw["inline"] === undefined
        ? {}
        : { inline: wireList(raw["inline"], "inline", ITEMS_MAX).map(readInline) }),
    };
  },
});

export function encodeReadResponse(response: ReadResponse): unknown {
  const { known, topics, states, duties, stories, health, inline } = response;
  return {
    known,
    topics: topics.map(encodeTopic),
    states: states.map(encodeState),
    ...encodeExtras(states),
    ...(duties === undefined ? {} : { duties }),
    ...(stories === undefined ? {} : { stories: [...stories].map(encodeTimeline) }),
    ...encodePlanned(stories),
    ...(health === undefined ? {} : { health }),
    ...(inline === undefined ? {} : { inline: inline.map(encodeInline) }),
  };
}

function encodeInline({ id, collected, states, isClosed }: InlineTopic): unknown {
  const closed = isClosed === true ? { closed: true } : {};
  return { id, collected, states: states.map(encodeState), ...encodeExtras(states), ...closed };
}

function readInline(input: unknown): InlineTopic {
  const raw = wireRecord(input, "topic of a script");
  const { id, collected, states, closed } = raw;
  return {
    id: wireText(id, "topic"),
    collected: wireCount(collected, "collected"),
    states: withExtras(wireList(states, "states", ITEMS_MAX).map(readState), raw),
    isClosed: closed === true,
  };
}

function readHealth(input: unknown): HandlerHealth {
  const { topic, id, health, waiting, reason, shownIn } = wireRecord(input, "handler");
  const condition = HANDLER_CONDITIONS.find((known) => known === health);
  if (condition === undefined) throw new WireError("handler: a condition expected");
  return {
    topic: wireText(topic, "topic"),
    id: wireText(id, "handler"),
    health: condition,
    waiting: wireCount(waiting, "waiting"),
    reason: wireText(reason, "reason"),
    ...(shownIn === undefined ? {} : { shownIn: wireText(shownIn, "topic") }),
  };
}

function readDuties(input: unknown): OwnerDuties {
  const { handlers, pending, sending } = wireRecord(input, "duties");
  return {
    handlers: wireCount(handlers, "handlers"),
    pending: wireCount(pending, "pending"),
    sending: wireCount(sending, "sending"),
  };
}

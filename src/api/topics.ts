/** Alert topics and their events. */

import type { Static } from "@sinclair/typebox";
import { Ack } from "./acks.ts";
import { type Endpoints, pattern, query } from "./endpoint.ts";
import { duration, integer, oneOf, string, time } from "./scalars.ts";
import {
  Level,
  LevelCounts,
  Link,
  list,
  map,
  named,
  nullable,
  object,
  optional,
} from "./schema.ts";

export const Topic = named("Topic", {
  link: Link,
  id: string(),
  level: Level,
  collected: integer(),
  "events-link": Link,
  "handlers-link": Link,
});
export type Topic = Static<typeof Topic>;

export const TopicEvent = named("TopicEvent", {
  link: Link,
  id: string(),
  state: object({
    message: string(),
    details: string(),
    time: time(),
    duration: duration(),
    level: Level,
  }),
});
export type TopicEvent = Static<typeof TopicEvent>;

export const HandlerOutcome = named("HandlerOutcome", {
  handler: string("Empty if the outcome applies to all handlers."),
  outcome: oneOf(
    [
      "told",
      "waiting",
      "failing",
      "failed",
      "overtaken",
      "silenced",
      "unwanted",
      "elsewhere",
      "inhibited",
    ],
    "told: sent. waiting: queued. failing: will be retried. overtaken: a newer event was sent instead. unwanted: not matched. elsewhere: another member sends it.",
  ),
  reason: string(),
  at: time(),
});
export type HandlerOutcome = Static<typeof HandlerOutcome>;

export const LevelChange = object({ time: time(), level: Level });
export type LevelChange = Static<typeof LevelChange>;

export const PendingEscalation = object({ handler: string(), at: time() });
export type PendingEscalation = Static<typeof PendingEscalation>;

export const ListedEvent = named("ListedEvent", {
  topic: string(),
  id: string(),
  level: Level,
  message: string(),
  time: time(),
  duration: duration(),
  tags: nullable(map(string())),
  task: string(),
  stuck: string("Why the alert is orphaned, or empty."),
  silence: string("The ID of an active silence that matches, or empty."),
  changes: list(LevelChange),
  handlers: nullable(list(HandlerOutcome)),
  acknowledged: nullable(Ack),
  next: list(PendingEscalation, "Pending escalations, earliest first."),
});
export type ListedEvent = Static<typeof ListedEvent>;

export const EventList = named("EventList", {
  total: integer("Includes the events beyond the limit of the list."),
  levels: LevelCounts,
  events: list(ListedEvent),
});
export type EventList = Static<typeof EventList>;

export const TraceStep = named("TraceStep", {
  stage: oneOf(["match", "inhibit", "silence", "answer", "own", "order", "send", "record"]),
  handler: string("Empty if the step concerns the whole event."),
  verdict: oneOf(["passed", "stopped", "sent", "failed"]),
  reason: string(),
  at: time(),
  member: optional(string("The member that performed the step, if it was another one.")),
});
export type TraceStep = Static<typeof TraceStep>;

export const Evaluation = named("Evaluation", {
  time: time(),
  level: Level,
  previousLevel: Level,
  steps: list(TraceStep),
});
export type Evaluation = Static<typeof Evaluation>;

const minLevel = { "min-level": string("OK (default), INFO, WARNING or CRITICAL.") };

export const endpoints = {
  "GET /alerts/events": {
    id: "listEvents",
    summary: "Lists the events of all topics, most severe and newest first, with their outcomes.",
    query: query({
      ...minLevel,
      pattern: string("Glob pattern for topic IDs. Default: all."),
      recovered: duration("Also lists alerts that were resolved within this duration."),
    }),
    response: EventList,
    errors: [400],
    cacheable: true,
  },
  "GET /alerts/topics": {
    id: "listTopics",
    summary: "Lists topics by ID.",
    query: query({ ...minLevel, pattern }),
    response: object({ link: Link, topics: list(Topic) }),
    errors: [400],
  },
  "GET /alerts/topics/:topic": {
    id: "getTopic",
    summary: "Shows a topic.",
    pattern: "/alerts/topics/*",
    response: Topic,
    errors: [400, 404],
  },
  "DELETE /alerts/topics/:topic": {
    id: "deleteTopic",
    summary: "Deletes a topic's events, and keeps its handlers.",
    pattern: "/alerts/topics/*",
    errors: [400],
  },
  "GET /alerts/topics/:topic/events": {
    id: "listTopicEvents",
    summary: "Lists the events of a topic.",
    query: query(minLevel),
    response: object({ link: Link, topic: string(), events: list(TopicEvent) }),
    errors: [400],
    statuses: { 500: "There is no such topic." },
  },
  "GET /alerts/topics/:topic/events/:event": {
    id: "getEvent",
    summary: "Shows an event.",
    pattern: "/alerts/topics/:topic/events/*",
    response: TopicEvent,
    errors: [404],
  },
  "GET /alerts/topics/:topic/events/:event/trace": {
    id: "traceEvent",
    summary: "Shows an event's latest evaluations, and the stage that sent or stopped each one.",
    response: object({ link: Link, topic: string(), id: string(), evaluations: list(Evaluation) }),
    errors: [404],
  },
} satisfies Endpoints;

/** Alert topics and their events. */

import type { Static } from "@sinclair/typebox";
import { Ack } from "./acks.ts";
import { type Endpoints, pattern, query } from "./endpoint.ts";
import { AlertNotifications } from "./notifications.ts";
import { PendingAlert } from "./rule-status.ts";
import { boolean, duration, integer, oneOf, string, time } from "./scalars.ts";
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
import { Matcher } from "./silences.ts";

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

export const AlertLinks = list(
  object({ name: string(), url: string() }),
  "Such as a runbook or a graph.",
);

export const ListedIncident = named("ListedIncident", {
  key: string("Equal for the alerts of one route group, or else of one rule and topic."),
  labels: map(string()),
  since: optional(
    time(
      "With by-state, if the group's firing alerts form several incidents: when this one began.",
    ),
  ),
  size: optional(
    integer("With by-state, if there are several pages: its matching alerts with this state."),
  ),
});
export type ListedIncident = Static<typeof ListedIncident>;

export const ListedEvent = named("ListedEvent", {
  topic: string(),
  id: string(),
  level: Level,
  message: string(),
  title: optional(string("The line that stands for the alert. Absent if it equals the message.")),
  time: time(),
  duration: duration(),
  tags: nullable(map(string())),
  task: string(),
  rule: optional(string("The alertname label, the health check or the task.")),
  severity: optional(string("The severity label, or else the level in lower case.")),
  summary: optional(string("Absent if it equals the message.")),
  description: optional(string()),
  links: optional(AlertLinks),
  incident: optional(ListedIncident),
  stuck: string("Why the alert is orphaned, or empty."),
  resolvable: optional(boolean("With notifications: whether it can be resolved without force.")),
  silence: string("The ID of an active silence that matches, or empty."),
  changes: list(LevelChange),
  handlers: nullable(list(HandlerOutcome)),
  acknowledged: nullable(Ack),
  next: list(PendingEscalation, "Pending escalations, earliest first."),
  notifications: optional(AlertNotifications),
  spared: optional(
    list(string(), "The handlers whose escalation the acknowledgement has stopped."),
  ),
  similar: optional(
    integer(
      "With by-state, if there are several pages: the matching alerts with this state, topic and level.",
    ),
  ),
});
export type ListedEvent = Static<typeof ListedEvent>;

const StateCounts = object({ firing: integer(), silenced: integer(), resolved: integer() });
export type StateCounts = Static<typeof StateCounts>;

export const EventStates = named("EventStates", {
  all: StateCounts,
  levels: LevelCounts,
  unacknowledged: integer("The critical firing alerts that nobody has acknowledged."),
  silences: map(integer("The number of silenced alerts, by the ID of the silence.")),
  matching: StateCounts,
  "matching-unacknowledged": optional(integer("Like `unacknowledged`, within the filter.")),
});
export type EventStates = Static<typeof EventStates>;

export const EventList = named("EventList", {
  total: integer("Includes the events beyond the limit of the list."),
  levels: LevelCounts,
  states: optional(EventStates),
  scope: optional(
    list(Matcher, "With incident: the matchers that keep a silence within its route's group."),
  ),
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

const EventQuery = query({
  ...minLevel,
  pattern: string("Glob pattern for topic IDs. Default: all."),
  recovered: duration("Also lists alerts that were resolved within this duration."),
  id: string("Only alerts with this ID."),
  incident: string("Only alerts with this incident key."),
  filter: string("A filter of the Alerts page, such as host=~web.* critical."),
  matcher: list(string(), "Silence matchers such as tag:host=~web.*. All must match."),
  limit: integer("Maximum number of events. Default and maximum: 20000."),
  offset: integer("Number of events to skip."),
  notifications: boolean(
    "Says in `notifications` who is notified and why not, and leaves `handlers` and `next` empty.",
  ),
  sample: integer(
    "Reports `changes`, `handlers`, `next` and `notifications` for at most this many events, which is much faster. Takes each rule, level, assignee and silence in turn.",
  ),
  "by-state": boolean(
    "Adds `states`, where only `matching` depends on filter and matcher. Pages firing, silenced and resolved alerts separately, taking each rule, incident and level in turn. Firing health alerts are on every page.",
  ),
});
export type EventQuery = Static<typeof EventQuery>;

export const endpoints = {
  "GET /alerts/events": {
    id: "listEvents",
    access: "read",
    summary: "Lists the events of all topics, most severe and newest first, with their outcomes.",
    query: EventQuery,
    response: EventList,
    errors: [400],
    cacheable: true,
  },
  "GET /alerts/topics": {
    id: "listTopics",
    access: "read",
    summary: "Lists topics by ID.",
    query: query({ ...minLevel, pattern }),
    response: object({ link: Link, topics: list(Topic) }),
    errors: [400],
  },
  "GET /alerts/topics/:topic": {
    id: "getTopic",
    access: "read",
    summary: "Shows a topic.",
    pattern: "/alerts/topics/*",
    response: Topic,
    errors: [400, 404],
  },
  "DELETE /alerts/topics/:topic": {
    id: "deleteTopic",
    access: "api",
    summary: "Deletes a topic's events, and keeps its handlers.",
    pattern: "/alerts/topics/*",
    errors: [400],
  },
  "GET /alerts/topics/:topic/events": {
    id: "listTopicEvents",
    access: "read",
    summary: "Lists the events of a topic.",
    query: query(minLevel),
    response: object({ link: Link, topic: string(), events: list(TopicEvent) }),
    errors: [400],
    statuses: { 500: "There is no such topic." },
  },
  "GET /alerts/topics/:topic/events/:event": {
    id: "getEvent",
    access: "read",
    summary: "Shows an event.",
    pattern: "/alerts/topics/:topic/events/*",
    response: TopicEvent,
    errors: [404],
  },
  "GET /alerts/topics/:topic/events/:event/trace": {
    id: "traceEvent",
    access: "read",
    summary: "Shows an event's latest evaluations, and the stage that sent or stopped each one.",
    response: object({
      link: Link,
      topic: string(),
      id: string(),
      explanation: optional(
        string("One sentence that says who was notified, and why somebody was not."),
      ),
      evaluations: list(Evaluation),
      overruled: optional(list(object({ time: time(), level: string(), reason: string() }))),
      pending: optional(PendingAlert),
    }),
    errors: [404],
  },
} satisfies Endpoints;

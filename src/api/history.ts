/** The alert history, and its marks (annotations). */

import { type Static, Type } from "@sinclair/typebox";
import { type Endpoints, PAGING, query, TIME_RANGE } from "./endpoint.ts";
import { boolean, duration, integer, number, string, time } from "./scalars.ts";
import { Level, list, map, maybe, named, object, optional } from "./schema.ts";
import { AlertLinks, HandlerOutcome } from "./topics.ts";

const title = optional(
  string("The line that stands for the alert. Absent if it equals the message."),
);

export const HistoryEvent = named("HistoryEvent", {
  topic: string(),
  id: string(),
  time: time("The timestamp of the data."),
  at: time("The wall-clock time."),
  level: Level,
  previousLevel: Level,
  message: string(),
  title,
  tags: map(string()),
  task: string(),
  fields: map(Type.Union([string(), number(), boolean()])),
  handlers: list(
    object({
      ...HandlerOutcome.properties,
      member: string(),
      name: optional(string("The name of the person or the receiver.")),
    }),
  ),
  rule: optional(string()),
  links: optional(AlertLinks),
  acknowledged: optional(list(object({ user: string(), comment: string(), at: time() }))),
});
export type HistoryEvent = Static<typeof HistoryEvent>;

export const HistoryPage = named("HistoryPage", {
  events: list(object(Type.Partial(HistoryEvent).properties), "Newest first."),
  matched: optional(boolean("True if the `matcher` parameter was applied.")),
  next: string("The `after` cursor of the next page. Empty on the last page."),
});
export type HistoryPage = Static<typeof HistoryPage>;

export const NoiseStats = named("NoiseStats", {
  task: string(),
  alerts: integer(),
  trouble: duration("The total time spent firing."),
  level: Level,
});
export type NoiseStats = Static<typeof NoiseStats>;

export const HistorySummary = named("HistorySummary", {
  since: time(),
  until: time(),
  recordedSince: optional(time("When the history begins, if that is after `since`.")),
  completeSince: optional(
    time("Before this time, the size limit has left only the alerts that involved a person."),
  ),
  step: duration(),
  alerts: integer("Each alert counts once, at its start and with its highest level."),
  recoveries: integer(),
  meanTimeToRecovery: duration("Empty if no alerts were resolved."),
  counts: list(object({ time: time(), INFO: integer(), WARNING: integer(), CRITICAL: integer() })),
  events: list(
    object({ topic: string(), id: string(), message: string(), title, ...NoiseStats.properties }),
  ),
  tasks: list(NoiseStats),
  incidents: optional(integer("Alerts of one route group or rule that fired together count once.")),
  rules: optional(list(object({ rule: string(), incidents: integer(), ...NoiseStats.properties }))),
});
export type HistorySummary = Static<typeof HistorySummary>;

export const Mark = named("Mark", {
  id: string(),
  time: time(),
  text: string(),
  user: string(),
  note: optional(boolean("True for a note on an incident.")),
});
export type Mark = Static<typeof Mark>;

const filter = {
  topic: list(string(), "Only events of these topics."),
  id: list(string(), "Only events with these IDs."),
  match: string("A handler match expression, such as level() == CRITICAL."),
  level: list(string(), "Only changes to these levels. A summary compares the highest level."),
  text: list(
    string(),
    "Only events whose message, ID or notes contain all of these, ignoring case.",
  ),
  ...TIME_RANGE,
};

export const endpoints = {
  "GET /alerts/history": {
    id: "listHistory",
    access: "read",
    summary: "Lists level changes, newest first, with the outcome at each handler.",
    query: query({
      ...filter,
      matcher: list(string(), "Only events that match all of these silence matchers."),
      fields: PAGING.fields,
      limit: integer("Maximum number of events. Default: 100."),
      after: string("The `next` cursor of the previous response."),
    }),
    response: HistoryPage,
    errors: [400],
  },
  "GET /alerts/history/summary": {
    id: "summarizeHistory",
    access: "read",
    summary: "Counts the alerts in a time range, by default 7 days, and lists the noisiest ones.",
    query: query({
      ...filter,
      step: duration(
        "Length of each time bucket. Default: 1h, or 1d for a range of more than three months.",
      ),
    }),
    response: HistorySummary,
    errors: [400],
  },
  "GET /alerts/marks": {
    id: "listMarks",
    access: "read",
    summary: "Lists marks, newest first.",
    query: query(TIME_RANGE),
    response: object({ marks: list(Mark) }),
    errors: [400],
  },
  "POST /alerts/marks": {
    id: "createMark",
    access: "api",
    summary: "Creates a mark. With authentication, the user is the authenticated user.",
    body: object({ text: string(), time: maybe(time("Default: now.")), user: maybe(string()) }),
    response: Mark,
    errors: [400],
    examples: { body: { text: "deployed 4.2" } },
  },
  "DELETE /alerts/marks/:id": {
    id: "deleteMark",
    access: "api",
    summary: "Removes a mark.",
    errors: [404],
  },
} satisfies Endpoints;

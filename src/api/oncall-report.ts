/** The on-call report. */

import type { Static } from "@sinclair/typebox";
import { type Endpoints, flag, query } from "./endpoint.ts";
import { boolean, integer, number, oneOf, string, time } from "./scalars.ts";
import { Level, list, named, nullable, object, optional } from "./schema.ts";

export const NightAlert = named("NightAlert", {
  topic: string(),
  id: string(),
  task: string(),
  level: Level,
  message: string(),
  title: optional(string("The line to show, if it differs from the message.")),
  time: time("The first notification."),
  woke: list(string(), "The people who were notified between 22:00 and 08:00 in their time zone."),
  notified: list(object({ who: string(), name: string(), kind: string(), time: time() })),
  holder: nullable(object({ who: string("The assignee."), time: time() })),
  ended: nullable(time()),
  had: string(),
  over: string(),
  comment: string(),
});
export type NightAlert = Static<typeof NightAlert>;

export const RuleChange = named("RuleChange", {
  words: string("The suggestion."),
  leaves: integer("How many alerts would still have woken someone."),
  of: integer(),
  edit: nullable(object({ from: integer("UTF-16 offset."), to: integer(), text: string() })),
});
export type RuleChange = Static<typeof RuleChange>;

export const NoisyRule = named("NoisyRule", {
  rule: optional(string()),
  task: string("Empty for posted alerts."),
  woke: integer("The number of alerts."),
  incidents: optional(integer()),
  last: time(),
  change: nullable(RuleChange),
  why: string(),
});
export type NoisyRule = Static<typeof NoisyRule>;

export const RulePages = named("RulePages", {
  rule: string(),
  task: string("Empty for posted alerts."),
  pages: integer("The number of incidents with this rule that paged someone."),
  unacknowledged: integer("How many of them nobody acknowledged."),
});
export type RulePages = Static<typeof RulePages>;

const spread = (counted: string) =>
  object({
    count: integer(counted),
    median: nullable(number("Seconds.")),
    p90: nullable(number("The 90th percentile, in seconds.")),
  });

const responseTimes = {
  incidents: integer("The number of incidents that paged."),
  acknowledge: spread("How many were acknowledged. The time counts from the first page."),
  resolve: spread("How many are resolved. The time counts from the start of the incident."),
};

export const ResponseTimes = named("ResponseTimes", responseTimes);
export type ResponseTimes = Static<typeof ResponseTimes>;

export const ResponseReview = named("ResponseReview", {
  total: ResponseTimes,
  rotas: list(object({ id: string(), ...responseTimes })),
  people: list(
    object({ id: string(), name: string(), ...responseTimes }),
    "Only a person's own pages and acknowledgements count.",
  ),
});
export type ResponseReview = Static<typeof ResponseReview>;

export const Night = named("Night", {
  from: integer("The local hour at which the night starts."),
  until: integer("The hour of the next day at which it ends."),
});
export type Night = Static<typeof Night>;

export const NightReport = named("NightReport", {
  from: time(),
  until: time(),
  zone: string(),
  title: string(),
  lead: string(),
  text: string("The whole report as plain text."),
  alerts: list(NightAlert),
  incidents: optional(
    list(
      NightAlert,
      "One entry for the alerts of each incident. Its message names and counts their rules.",
    ),
  ),
  rules: list(NoisyRule),
  pages: optional(
    list(RulePages, "The rules that paged in this period, most unacknowledged first."),
  ),
  response: optional(ResponseReview),
  gaps: optional(list(string(), "Sentences that say which part of the period may be missing.")),
  csv: optional(string("The table that the csv parameter selects.")),
});
export type NightReport = Static<typeof NightReport>;

export const endpoints = {
  "GET /oncall/report": {
    id: "getOncallReport",
    access: "read",
    summary: "Lists the alerts that notified people, and the rules that woke them most in 30 days.",
    query: query({
      rota: string("A rota ID. Default: all rotas."),
      from: string("RFC 3339, or a duration before now. Default: one day before until."),
      until: string("In the same format as from. Default: now."),
      csv: oneOf(["incidents", "times"], "Adds the incidents or the response times as CSV."),
      brief: boolean("Skips the 30 days that `rules` and the time of the last night page need."),
      tried: flag("Backtests other thresholds if a delay would not help. Takes a few seconds."),
    }),
    response: NightReport,
    errors: [400, 404],
  },
  "GET /oncall/night": {
    id: "getNight",
    access: "read",
    summary: "Shows the hours that count as night.",
    response: Night,
  },
} satisfies Endpoints;

/** Silences, and recurring silences (weekly maintenance windows). */

import { type Static, Type } from "@sinclair/typebox";
import { RecurringSilenceBody } from "./definition-shapes.ts";
import { type Endpoints, query } from "./endpoint.ts";
import { boolean, duration, integer, oneOf, string, time } from "./scalars.ts";
import { Link, list, maybe, named, object, optional } from "./schema.ts";

const condition = {
  name: string("topic, id, level or tag:<key>."),
  value: string("A string, or a regular expression that must match the whole value."),
};

const IS_LABEL =
  "Reads tag:alertname or tag:severity as the label that routes see, which scripts also have.";
export const Matcher = named("Matcher", {
  ...condition,
  isRegex: boolean(),
  isEqual: boolean(),
  isLabel: optional(Type.Literal(true, { description: IS_LABEL })),
});
export type Matcher = Static<typeof Matcher>;

const matchers = list(
  object({
    ...condition,
    isRegex: maybe(boolean()),
    isEqual: maybe(boolean("Default: true.")),
    isLabel: maybe(boolean(IS_LABEL)),
  }),
);
const note = { author: string(), comment: string() };

export const Silence = named("Silence", {
  link: Link,
  id: string(),
  status: oneOf(["pending", "active", "expired"]),
  matchers: list(Matcher),
  starts: time(),
  ends: time(),
  ...note,
  plan: optional(string("The ID of the recurring silence that created this silence.")),
  former: optional(
    list(
      object({
        starts: time(),
        ends: time(),
        author: optional(string()),
        comment: optional(string()),
      }),
      "What the silence was before it was edited or ended early.",
    ),
  ),
  "ended-by-apply": optional(boolean("True if an apply has ended the silence.")),
});
export type Silence = Static<typeof Silence>;

export const SilenceBody = named("SilenceBody", {
  matchers,
  starts: maybe(time("Default: now.")),
  ends: maybe(time()),
  duration: maybe(duration()),
  author: maybe(string("Default: the authenticated user. A silence must have one.")),
  comment: maybe(string()),
});
export type SilenceBody = Static<typeof SilenceBody>;

export const RecurringSilence = named("RecurringSilence", {
  id: string(),
  matchers: list(Matcher),
  zone: string("Time zone."),
  hours: string("Such as sun 02:00-04:00."),
  ...note,
});
export type RecurringSilence = Static<typeof RecurringSilence>;

export const SilencePreview = object({
  alerts: integer(
    "The number of matching alerts that are pending or firing, or fired during the last week.",
  ),
  series: integer("The number of series that match all matchers on tags of the data."),
  hints: list(string(), "Explains each matcher that matches nothing."),
  examples: optional(
    list(
      object({ topic: string(), id: string(), rule: string(), labels: string() }),
      "Up to 10 of those alerts.",
    ),
  ),
  "rule-count": optional(integer("The number of enabled tasks whose alerts can match.")),
  rules: optional(
    list(
      object({
        task: string(),
        only: list(string(), "The matchers that select only some of its alerts."),
      }),
      "Up to 10 of those tasks.",
    ),
  ),
});
export type SilencePreview = Static<typeof SilencePreview>;

export const endpoints = {
  "GET /alerts/silences": {
    id: "listSilences",
    access: "read",
    summary: "Lists silences in order of creation.",
    query: query({ status: oneOf(["all", "active", "pending", "expired"], "Default: all.") }),
    response: object({ link: Link, silences: list(Silence) }),
    errors: [400],
    cacheable: true,
  },
  "POST /alerts/silences/preview": {
    id: "previewSilence",
    access: "read",
    summary:
      "Checks matchers against recent alerts and against the series that have been received.",
    body: object({ matchers: list(string(), "Each is written like `tag:host=~db.*`.") }),
    response: SilencePreview,
    errors: [400],
  },
  "POST /alerts/silences": {
    id: "createSilence",
    access: "respond",
    summary: "Creates a silence with either an end time or a duration.",
    body: SilenceBody,
    response: Silence,
    errors: [400, 503],
    examples: {
      body: { matchers: [{ name: "tag:host", value: "web1" }], duration: "2h", author: "eva" },
    },
  },
  "GET /alerts/silences/:id": {
    id: "getSilence",
    access: "read",
    summary: "Shows a silence.",
    response: Silence,
    errors: [404],
  },
  "DELETE /alerts/silences/:id": {
    id: "expireSilence",
    access: "respond",
    summary: "Expires a silence. It stays in the list with the status expired.",
    query: query({ user: string("The name for timelines. Ignored if authentication is enabled.") }),
    errors: [404],
  },
  "GET /silences/plans": {
    id: "listRecurringSilences",
    access: "read",
    summary: "Lists recurring silences by ID. Each occurrence becomes a silence a day ahead.",
    response: object({ plans: list(RecurringSilence) }),
  },
  "GET /silences/plans/:id": {
    id: "getRecurringSilence",
    access: "read",
    summary: "Shows a recurring silence.",
    response: RecurringSilence,
    errors: [404],
  },
  "PUT /silences/plans/:id": {
    id: "saveRecurringSilence",
    access: "api",
    summary: "Creates or replaces a recurring silence.",
    body: RecurringSilenceBody,
    response: RecurringSilence,
    errors: [400, 503],
  },
  "DELETE /silences/plans/:id": {
    id: "deleteRecurringSilence",
    access: "api",
    summary: "Deletes a recurring silence and expires its silences.",
    errors: [404],
  },
} satisfies Endpoints;

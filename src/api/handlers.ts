/** Topic handlers, their kinds, queues and health. */

import { type Static, Type } from "@sinclair/typebox";
import { Grouping } from "./definition-shapes.ts";
import { type Endpoints, flag, pattern, query } from "./endpoint.ts";
import { PATCH_OPERATIONS_MAX } from "./limits.ts";
import { boolean, duration, integer, number, oneOf, string, time } from "./scalars.ts";
import {
  Link,
  list,
  maybe,
  named,
  nullable,
  object,
  optional,
  options,
  unchecked,
} from "./schema.ts";

const keep = string("Which undelivered events are queued: all, or the newest of each alert.");
const after = duration("The delay before an unacknowledged alert is sent.");
const repeat = duration("The interval between reminders.");

export const Handler = named("Handler", {
  link: Link,
  id: string(),
  kind: string(),
  options: nullable(options()),
  match: string(),
  group: optional(Grouping),
  keep: optional(keep),
  after: optional(after),
  repeat: optional(repeat),
});
export type Handler = Static<typeof Handler>;

export const ListedHandler = named("ListedHandler", { ...Handler.properties, topic: string() });
export type ListedHandler = Static<typeof ListedHandler>;

export const HandlerBody = named("HandlerBody", {
  id: maybe(string()),
  topic: maybe(string()),
  kind: maybe(string()),
  match: maybe(string()),
  options: maybe(options("The options of the kind.")),
  group: maybe(unchecked(Grouping)),
  keep: maybe(unchecked(keep)),
  after: maybe(unchecked(after)),
  repeat: maybe(unchecked(repeat)),
});
export type HandlerBody = Static<typeof HandlerBody>;

export const PatchOperation = named("PatchOperation", {
  op: unchecked(oneOf(["add", "remove", "replace", "move", "copy", "test"]), string()),
  path: string(),
  from: optional(string()),
  value: optional(Type.Unknown()),
});
export type PatchOperation = Static<typeof PatchOperation>;

export const HandlerKind = named("HandlerKind", {
  name: string(),
  doc: string(),
  label: string("The name of the service, for people."),
  "reaches-people": boolean("The kind suits contact methods and `service_configs`."),
  options: list(
    object({
      name: string(),
      takes: string("The type."),
      doc: string(),
      label: string("The label in a form."),
      secret: boolean(),
      destination: boolean("The option names who is notified."),
    }),
  ),
});
export type HandlerKind = Static<typeof HandlerKind>;

const health = oneOf(
  ["unused", "ok", "slow", "broken", "failing"],
  "slow: the receiver cannot keep up. broken: the handler cannot run.",
);
const address = { topic: string(), handler: string() };

export const HandlerHealth = named("HandlerHealth", {
  ...address,
  health,
  waiting: integer(),
  reason: string(),
  name: optional(string("The name of the person or the receiver.")),
  person: optional(string("The person's ID.")),
  method: optional(string("The contact method or the integration. May be empty.")),
  reassignable: optional(boolean("Alerts can be reassigned to the handler.")),
  shownIn: optional(string("For an inline handler, the topic that its script names.")),
});
export type HandlerHealth = Static<typeof HandlerHealth>;

export const HandlerQueue = named("HandlerQueue", {
  link: Link,
  ...address,
  kind: string(),
  sent: integer(),
  failed: integer(),
  retried: integer(),
  superseded: integer("Always 0."),
  expired: integer("Always 0."),
  dropped: integer(),
  waiting: integer(),
  inFlight: integer(),
  stopped: object({ matchFalse: integer(), matchError: integer(), silenced: integer() }),
  lastError: string(),
  broken: string("Why the handler cannot run, or empty."),
  health,
  slowed: integer(),
  perSecond: nullable(number("The rate that the receiver's limit allows.")),
  waits: list(object({ reason: string(), events: integer(), next: optional(time()) })),
  groups: optional(list(object({ name: string(), count: integer(), due: time() }))),
});
export type HandlerQueue = Static<typeof HandlerQueue>;

const force = query({
  force: flag("Proceeds even if a topic owner is unreachable or a service is not configured."),
});

export const endpoints = {
  "GET /alerts/handlers": {
    id: "listHandlers",
    access: "read",
    summary: "Lists the handlers of all topics, by topic and ID.",
    query: query({ routes: flag("Adds the on-call handlers that the routes generate.") }),
    response: object({ handlers: list(ListedHandler) }),
  },
  "GET /alerts/topics/:topic/handlers": {
    id: "listTopicHandlers",
    access: "read",
    summary: "Lists a topic's handlers by ID.",
    query: query({ pattern }),
    response: object({ link: Link, topic: string(), handlers: list(Handler) }),
    errors: [400],
  },
  "POST /alerts/topics/:topic/handlers": {
    id: "createHandler",
    access: "api",
    summary: "Creates a handler for a topic.",
    pattern: "/alerts/topics/*",
    query: force,
    body: HandlerBody,
    response: Handler,
    errors: [400, 500],
    examples: { body: { id: "ops", kind: "slack", options: { channel: "#ops" } } },
  },
  "GET /alerts/topics/:topic/handlers/:id": {
    id: "getHandler",
    access: "read",
    summary: "Shows a handler.",
    pattern: "/alerts/topics/:topic/handlers/*",
    response: Handler,
    errors: [404],
  },
  "PUT /alerts/topics/:topic/handlers/:id": {
    id: "replaceHandler",
    access: "api",
    summary: "Replaces a handler. Its ID may change.",
    pattern: "/alerts/topics/:topic/handlers/*",
    query: force,
    body: HandlerBody,
    response: Handler,
    errors: [400, 404, 500],
  },
  "PATCH /alerts/topics/:topic/handlers/:id": {
    id: "patchHandler",
    access: "api",
    summary: "Updates a handler with a JSON Patch (RFC 6902).",
    pattern: "/alerts/topics/:topic/handlers/*",
    query: force,
    body: list(PatchOperation, "See RFC 6902.", { maxItems: PATCH_OPERATIONS_MAX }),
    response: Handler,
    errors: [400, 404, 500],
    examples: { body: [{ op: "replace", path: "/options/channel", value: "#alerts" }] },
  },
  "DELETE /alerts/topics/:topic/handlers/:id": {
    id: "deleteHandler",
    access: "api",
    summary: "Deletes a handler, if it exists.",
    pattern: "/alerts/topics/:topic/handlers/*",
    query: force,
    errors: [500],
  },
  "GET /alerts/topics/:topic/handlers/:handler/queue": {
    id: "getHandlerQueue",
    access: "read",
    summary: "Shows this member's counters and queue of a topic handler or an inline handler.",
    response: HandlerQueue,
    errors: [404],
  },
  "POST /alerts/tests": {
    id: "testHandler",
    access: "team",
    summary: "Sends a test notification through a handler: a critical alert, then its recovery.",
    body: object(address),
    response: object({ ...address, success: boolean(), message: string("The error, if any.") }),
    errors: [400, 404],
  },
  "GET /alerts/health": {
    id: "listHandlerHealth",
    access: "read",
    summary: "Lists the health of all handlers, each with its worst state on any member.",
    response: object({
      handlers: list(HandlerHealth),
      "own-receivers": integer("The number of receivers of health alerts."),
    }),
    cacheable: true,
  },
  "GET /alerts/kinds": {
    id: "listHandlerKinds",
    access: "read",
    summary: "Lists the kinds of handlers with their options.",
    response: object({ kinds: list(HandlerKind) }),
  },
} satisfies Endpoints;

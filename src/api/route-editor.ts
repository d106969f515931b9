/** Edits of one `alertmanager.yml`, for the Routes page. No response contains a secret. */

import type { Static } from "@sinclair/typebox";
import { type Endpoints, query } from "./endpoint.ts";
import { boolean, integer, oneOf, string } from "./scalars.ts";
import { list, map, named, object, optional } from "./schema.ts";

const TEAM = string("The team whose file is meant. Default: the main file.");
const path = list(integer(), "The index of the route at each depth. Empty for the root.");

export const RouteSettings = named("RouteSettings", {
  matchers: optional(list(string())),
  level: optional(list(string(), "critical, warning or info. Empty for all levels.")),
  receiver: optional(string()),
  continue: optional(boolean()),
  teams: optional(string("`also` or `instead`, in a top-level route of the main file.")),
  group_by: optional(list(string())),
  group_wait: optional(string()),
  group_interval: optional(string()),
  repeat_interval: optional(string()),
  mute_time_intervals: optional(list(string())),
  active_time_intervals: optional(list(string())),
});
export type RouteSettings = Static<typeof RouteSettings>;

export const IntegrationForm = named("IntegrationForm", {
  type: string(),
  title: string(),
  fields: list(
    object({
      key: string(),
      label: string(),
      kind: oneOf(["text", "secret", "flag", "steps"], "The value of `steps` is a JSON list."),
      example: optional(string()),
    }),
  ),
});
export type IntegrationForm = Static<typeof IntegrationForm>;

export const FileIntegration = named("FileIntegration", {
  type: string(),
  index: integer("Its position among the receiver's integrations of this type."),
  values: map(string(), "The fields of its form, except secrets."),
});
export type FileIntegration = Static<typeof FileIntegration>;

export const RouteFile = named("RouteFile", {
  "loaded-from": optional(string("The path, if a member loads the file. It is then read-only.")),
  revision: optional(string("Present if the caller can edit the file.")),
  routes: list(object({ path, settings: RouteSettings }), "Without inherited settings."),
  receivers: list(
    object({
      name: string(),
      used: boolean("A route or a fallback names it."),
      integrations: list(FileIntegration),
    }),
  ),
  "time-intervals": list(string()),
  forms: list(IntegrationForm),
});
export type RouteFile = Static<typeof RouteFile>;

export const RouteEdit = named("RouteEdit", {
  action: oneOf([
    "add-route",
    "change-route",
    "move-route-up",
    "delete-route",
    "add-receiver",
    "delete-receiver",
    "add-integration",
    "change-integration",
    "delete-integration",
  ]),
  path: optional(path),
  settings: optional(RouteSettings),
  receiver: optional(string()),
  type: optional(string()),
  index: optional(integer()),
  values: optional(map(string(), "Here and in `settings`, an empty value removes its key.")),
});
export type RouteEdit = Static<typeof RouteEdit>;

export const RouteEditBody = named("RouteEditBody", {
  team: optional(TEAM),
  revision: string("The revision on which the edit is based."),
  edit: RouteEdit,
});
export type RouteEditBody = Static<typeof RouteEditBody>;

export const RoutePreview = named("RoutePreview", {
  moves: list(
    object({ rule: string(), alerts: integer(), before: list(string()), after: list(string()) }),
    "The firing alerts whose receivers change, by rule.",
  ),
  warnings: list(string()),
  effects: optional(
    list(string(), "Who else loses alerts, by the rules, recent alerts and routes."),
  ),
});
export type RoutePreview = Static<typeof RoutePreview>;

const statuses = { 409: "The file has changed since that revision, or a member loads it." };

export const endpoints = {
  "GET /alerts/routes/file": {
    id: "getRouteFile",
    access: "read",
    summary: "Shows the routes and receivers of one alertmanager.yml, without secrets.",
    query: query({ team: TEAM }),
    response: RouteFile,
  },
  "GET /alerts/routes/export": {
    id: "exportRouteFile",
    access: "team",
    summary: "Returns one alertmanager.yml with references in place of its secrets.",
    query: query({ team: TEAM }),
    response: object({
      text: string(),
      templates: list(object({ name: string(), text: string() })),
      digest: string("The SHA-256 of the text with its secrets."),
      origin: optional(string("Identifies this cluster, if the text has no references that do.")),
      known: optional(
        list(
          string(),
          "The first 12 digits of the SHA-256 of each recently applied or exported file.",
        ),
      ),
      "known-for-ms": optional(integer("How far back `known` reaches, in milliseconds.")),
    }),
    statuses: { 404: "There is no such file, or a member loads it." },
  },
  "PATCH /alerts/routes/file": {
    id: "editRouteFile",
    access: "team",
    summary: "Changes a route or a receiver. The first receiver creates the file.",
    body: RouteEditBody,
    errors: [400],
    statuses,
  },
  "POST /alerts/routes/preview": {
    id: "previewRouteEdit",
    access: "team",
    summary: "Validates an edit, and lists the firing alerts that would move.",
    body: RouteEditBody,
    response: RoutePreview,
    errors: [400],
    statuses,
  },
  "POST /alerts/routes/tests": {
    id: "testReceiver",
    access: "team",
    summary: "Sends a test to each integration of a receiver, and to whoever is on call.",
    body: object({ team: optional(TEAM), name: string() }),
    response: object({ results: list(object({ target: string(), error: string() })) }),
    errors: [400, 404],
  },
} satisfies Endpoints;

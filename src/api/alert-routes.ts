/** The route tree of `alertmanager.yml`. `POST /definitions/apply` changes it. */

import type { Static } from "@sinclair/typebox";
import { type Endpoints, query } from "./endpoint.ts";
import { ReceiverList } from "./receivers.ts";
import { boolean, duration, integer, oneOf, string, time } from "./scalars.ts";
import { list, map, named, nullable, object, optional } from "./schema.ts";

export const AlertRoute = named("AlertRoute", {
  line: integer("The route's line in the file."),
  team: optional(string("The team whose file has the route.")),
  depth: integer("0 for the root."),
  matchers: list(string()),
  receiver: string(),
  integrations: list(string(), "Such as slack-0 for the first entry of slack_configs."),
  pages: optional(list(string(), "The rotas and people of each entry of rota_configs, by step.")),
  continue: boolean(),
  "group-by": list(string()),
  "group-wait": duration(),
  "group-interval": duration(),
  "repeat-interval": duration(),
  rotas: optional(
    list(
      object({ name: string(), group: boolean(), repeat: optional(string()) }),
      "The receiver's rotas. Only those with `group` use the route's timers, and `repeat` replaces its repeat interval.",
    ),
  ),
  "muted-by": list(string(), "The time intervals that mute the route now."),
  result: optional(
    oneOf(
      ["selected", "matched", "rejected", "skipped"],
      "Given with labels. A matched route passes the alert to a child. A skipped one is not evaluated.",
    ),
  ),
  "failed-matchers": optional(list(string(), "Given for a rejected route.")),
  "group-labels": optional(map(string())),
});
export type AlertRoute = Static<typeof AlertRoute>;

export const AlertRecipient = named("AlertRecipient", {
  topic: string(),
  handler: string(),
  kind: string(),
  name: optional(string("For people to read.")),
  notified: nullable(
    boolean("Null if the condition cannot be evaluated, such as without a field."),
  ),
  reason: string("Empty if the condition alone decides."),
  condition: string("The handler's match expression."),
  values: map(string()),
  after: duration("The delay before the first notification."),
  people: list(
    object({
      person: string(),
      name: optional(string("Absent if it equals the ID.")),
      after: duration(),
    }),
    "The escalation of a rota.",
  ),
  steps: optional(list(string(), "One line for each step and for the loops, if there are any.")),
});
export type AlertRecipient = Static<typeof AlertRecipient>;

const RoutesQuery = query({
  label: list(string(), "A label of the alert, as NAME=VALUE."),
  topic: string("The alert's topic. Default: prometheus."),
  at: time("Evaluates schedules, time intervals and silences at this future time."),
  id: string("An existing alert, which replaces the labels and the task."),
  task: string("The task that raises the alert."),
  level: string("Default: from the severity label for Prometheus, and otherwise CRITICAL."),
});
export type RoutesQuery = Static<typeof RoutesQuery>;

export const AlertRoutes = named("AlertRoutes", {
  file: string("The name of the file, or an empty string if none is loaded."),
  routes: list(AlertRoute, "In the order of the file."),
  "inhibited-by": nullable(
    object({
      id: string("A firing alert."),
      topic: optional(string("Absent for the topic prometheus.")),
      labels: map(string()),
      rule: string("The rule's name, if it has one."),
      line: integer("The rule's line in the file."),
    }),
  ),
  "silenced-by": list(string(), "IDs of active silences."),
  labels: optional(map(string())),
  recipients: optional(
    list(
      AlertRecipient,
      "Every handler and route that applies, even if the alert is muted. Absent if there is none.",
    ),
  ),
});
export type AlertRoutes = Static<typeof AlertRoutes>;

export const endpoints = {
  "GET /alerts/routes": {
    id: "getAlertRoutes",
    access: "read",
    summary: "Shows the route tree, and what would happen to an alert with the given labels.",
    query: RoutesQuery,
    response: AlertRoutes,
    errors: [400],
  },
  "GET /alerts/routes/topics": {
    id: "getRoutedTopics",
    access: "read",
    summary: "Shows which topics go through the routes.",
    response: object({
      "has-routes": boolean(),
      patterns: list(string(), "`[alert] route-topics`. The topic prometheus is always routed."),
      "task-topics": boolean("`[alert] task-topics`."),
    }),
  },
  "GET /alerts/topic-usage": {
    id: "getTopicUsage",
    access: "read",
    summary: "Shows whether the server uses topics and handlers besides its routes.",
    response: object({
      used: boolean("A topic handler exists, or a script names a topic that is not routed."),
    }),
  },
  "GET /alerts/receivers": {
    id: "listReceivers",
    access: "read",
    summary: "Lists each receiver once, with its health and last notification in the cluster.",
    response: ReceiverList,
  },
  "DELETE /alerts/routes": {
    id: "deleteAlertRoutes",
    access: "api",
    summary: "Removes the main alertmanager.yml, so that its receivers get no more notifications.",
  },
} satisfies Endpoints;

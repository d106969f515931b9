/** The endpoints for tools that do not speak Alertmanager's API. */

import { type Static, Type } from "@sinclair/typebox";
import { type Endpoints, query } from "./endpoint.ts";
import { boolean, duration, integer, oneOf, string, time } from "./scalars.ts";
import { ErrorBody, list, map, maybe, named, object, optional } from "./schema.ts";

const status = oneOf(["firing", "resolved"]);
export const SEVERITIES = ["critical", "warning", "info"] as const;

/** Release 1.2.0 ignored these properties, so a value of another type is still ignored. */
const lenient = (description: string) => optional(Type.Unknown({ description }));
const startsAt = lenient("When the incident began. A later start marks a new incident.");

export const WebhookBody = named("WebhookBody", {
  name: optional(string("Scripts: the label alertname.")),
  status: optional(status),
  severity: optional(oneOf(SEVERITIES)),
  summary: optional(string()),
  description: optional(string()),
  labels: optional(map(string())),
  annotations: lenient("Further texts and links, by name."),
  startsAt,
  alerts: optional(
    list(
      object({
        status,
        labels: map(string()),
        annotations: maybe(map(string())),
        generatorURL: maybe(string()),
        dashboardURL: maybe(string()),
        panelURL: maybe(string()),
        imageURL: lenient("A screenshot."),
        values: lenient("The results of the queries, by name."),
        startsAt,
      }),
      "Grafana's alerts.",
    ),
  ),
  msg: optional(string("Uptime Kuma's message.")),
  monitor: maybe(
    object({
      id: integer(),
      name: string(),
      url: lenient("The monitored URL."),
      tags: lenient("Names and values."),
    }),
  ),
  heartbeat: maybe(
    object({
      status: integer("0 is down, and 1 is up."),
      msg: optional(Type.Unknown()),
      important: lenient("True if the status has changed."),
      time: lenient("In UTC."),
    }),
  ),
});
export type WebhookBody = Static<typeof WebhookBody>;

const label = list(string(), "Additional labels, as NAME=VALUE.");
const submission = { access: "post_alerts", errors: [400, 503], textErrors: [503] } as const;

const instance = string("Tells apart the hosts that run the same job.");
export const CheckInQuery = query({
  every: duration(
    "The time between runs, such as 1d. Required without schedule, unless the job is declared in a file.",
  ),
  schedule: string("The job's cron schedule, such as 0 2 * * 1-5."),
  zone: string("The time zone of the schedule. Default: UTC."),
  grace: duration(
    "How late a run may be. Default: 1h with a schedule, or else a tenth of every and at least 1m.",
  ),
  exit: integer("The exit code of the run. Default: 0."),
  "allowed-failures": Type.Integer({
    minimum: 0,
    description: "How many failed runs in a row raise no alert. Default: 0.",
  }),
  "max-runtime": duration("How long a run may take after it has reported its start."),
  instance,
  label,
});
export type CheckInQuery = Static<typeof CheckInQuery>;

export const CheckInJob = named("CheckInJob", {
  job: string(),
  instance: optional(instance),
  warning: optional(string("What was probably wrong with the check-in.")),
  labels: map(string()),
  exit: integer(),
  last: time(),
  due: time("When the next run counts as missed."),
  state: optional(oneOf(["ok", "failed", "missed", "hung"])),
  started: optional(time("The start of a run that has not checked in yet.")),
  every: optional(string("The time between runs, if the job has no cron schedule.")),
  schedule: optional(string("The cron schedule.")),
  zone: optional(string("The time zone of the cron schedule.")),
  awaited: optional(boolean("True if the job has never run. `last` is then when it was declared.")),
});
export type CheckInJob = Static<typeof CheckInJob>;

export const CheckInDeclaration = Type.Object(
  {
    job: Type.String({ minLength: 1, maxLength: 400 }),
    instance: optional(Type.String({ maxLength: 400 })),
    every: optional(Type.String({ hint: "every: 1d" })),
    schedule: optional(string()),
    zone: optional(string()),
    grace: optional(Type.String({ hint: "grace: 10m" })),
    "max-runtime": optional(Type.String({ hint: "max-runtime: 2h" })),
    "allowed-failures": optional(Type.Integer({ minimum: 0 })),
    labels: optional(map(string())),
  },
  { additionalProperties: false },
);

const template = (description: string) =>
  Type.String({ description, minLength: 1, hint: "a template in quotes, such as '{{ .title }}'" });

export const AlertSource = Type.Object(
  {
    id: string(),
    alerts: optional(
      string("The path of the list of alerts, such as data.items. Default: the body."),
    ),
    name: template("The label alertname."),
    labels: optional(map(string(), "Further labels.")),
    key: optional(template("Identifies the alert. Default: its name and labels.")),
    severity: optional(template("critical, warning or info.")),
    summary: optional(template("Default: the name.")),
    description: optional(template("A longer text.")),
    url: optional(template("A link to the tool.")),
    resolved: optional(template("true for a recovery.")),
    ignore: optional(template("true for a message that changes nothing.")),
    time: optional(template("When the change happened.")),
    lifetime: optional(string("The alert resolves this long after its last message.")),
  },
  { title: "AlertSource", additionalProperties: false },
);
export type AlertSource = Static<typeof AlertSource>;

const SourceSample = object({
  sample: string("The body of a request, or an email with its headers."),
  email: optional(boolean("True if the sample is an email.")),
  source: optional(string("The ID of an applied definition.")),
  definition: optional(AlertSource),
  label: optional(label),
});
export type SourceSample = Static<typeof SourceSample>;

const SourcePreview = object({
  alerts: list(
    object({ status, labels: map(string()), annotations: map(string()), url: string() }),
  ),
  error: optional(string("Why the definition cannot map the sample, or a part of it.")),
});
export type SourcePreview = Static<typeof SourcePreview>;

export const endpoints = {
  "POST /alerts/webhook": {
    id: "postWebhook",
    ...submission,
    summary:
      "Receives alerts from Grafana, Uptime Kuma or a script, and in the formats of Amazon SNS, Azure Monitor and Google Cloud Monitoring. They fire until they are resolved.",
    query: query({ label, tag: list(string(), "The tags of Uptime Kuma that become labels.") }),
    body: WebhookBody,
    examples: { body: { name: "ShopDown", summary: "The shop is down" } },
  },
  "POST /alerts/webhook/:source": {
    id: "postToAlertSource",
    ...submission,
    errors: [400, 404, 503],
    summary: "Receives any JSON, and maps it to alerts with the definition of an alert source.",
    query: query({ label }),
    body: Type.Unknown(),
  },
  "GET /alert-sources": {
    id: "listAlertSources",
    access: "read",
    summary: "Lists the definitions of alert sources.",
    response: object({ sources: list(AlertSource) }),
  },
  "POST /alert-sources/preview": {
    id: "previewAlertSource",
    access: "team",
    summary: "Shows the alerts that a body or an email would become, without raising them.",
    body: SourceSample,
    response: SourcePreview,
    errors: [400, 404],
  },
  "GET /alert-sources/rejections": {
    id: "listRejectedAlerts",
    access: "read",
    summary:
      "Lists the senders with valid credentials whose alerts could not be read in the last week.",
    response: object({
      rejections: list(object({ sender: string(), time: time(), reason: string() })),
    }),
  },
  "DELETE /alert-sources/rejections": {
    id: "dismissRejectedAlerts",
    access: "respond",
    summary: "Dismisses the reports of rejected alerts.",
    query: query({ sender: string("Default: all senders.") }),
  },
  "POST /check-ins/:job": {
    id: "checkIn",
    ...submission,
    summary:
      "Records a run of a periodic job. A failed or missed run raises an alert. The parameters can also be in a form body.",
    query: CheckInQuery,
  },
  "POST /check-ins/:job/start": {
    id: "startRun",
    ...submission,
    summary:
      "Records the start of a run. An alert fires unless the job checks in within max-runtime. The schedule and labels only register a new job.",
    query: CheckInQuery,
  },
  "GET /check-ins/:job": {
    id: "rejectCheckIn",
    access: "public",
    summary: "Explains that a check-in is a POST request.",
    status: 405,
    response: ErrorBody,
  },
  "GET /check-ins": {
    id: "listCheckIns",
    access: "read",
    summary: "Lists the periodic jobs with their schedule, last run and state.",
    response: object({
      jobs: list(CheckInJob),
      declared: optional(list(CheckInDeclaration, "The jobs that were applied from files.")),
    }),
  },
  "DELETE /check-ins/:job": {
    id: "deleteCheckIn",
    access: "respond",
    summary: "Stops watching a job, and resolves its alerts.",
    query: query({ instance }),
    errors: [404],
  },
} satisfies Endpoints;

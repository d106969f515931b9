/** Handler sections for services that upstream does not support. */

import { HOUR } from "#lib/duration.ts";
import { duration, flag, text, texts } from "../field.ts";
import { defineSection, inSection } from "../section.ts";
import { globalField, needs, stateChangesOnlyField, tlsClientFields } from "./shared.ts";

const global = { global: globalField(), "state-changes-only": stateChangesOnlyField() };

export const alertmanager = defineSection({
  name: "alertmanager",
  doc: "Connection to Prometheus Alertmanager.",
  overridable: true,
  fields: {
    enabled: flag(),
    urls: texts([], { doc: "URLs of all Alertmanager instances in the cluster." }),
    username: text(),
    password: text("", { redacted: true }),
    token: text("", {
      redacted: true,
      doc: "Bearer token, used instead of a username and password.",
    }),
    "alert-name": text("", {
      doc: "Value of the alertname label. Supports templates. Default: the task name.",
    }),
    "generator-url": text("", { doc: "URL of the alert's source link. Supports templates." }),
    "resolve-after": duration(24 * HOUR, {
      doc: "How long Alertmanager keeps an alert firing if it is not sent again.",
    }),
    ...global,
    ...tlsClientFields,
  },
  validate: ([element]) =>
    element?.enabled === true && element.urls.length === 0
      ? inSection("must specify urls")
      : undefined,
});

export const googlechat = defineSection({
  name: "googlechat",
  doc: "Connection to a Google Chat space.",
  overridable: true,
  fields: { enabled: flag(), url: text("", { redacted: true }), thread: text(), ...global },
  validate: ([element]) => needs(element, ["url"]),
});

export const jsm = defineSection({
  name: "jsm",
  doc: "Connection to Jira Service Management, the successor of OpsGenie.",
  overridable: true,
  fields: {
    enabled: flag(),
    "api-key": text("", { redacted: true }),
    teams: texts(),
    recipients: texts(),
    url: text("https://api.atlassian.com/jsm/ops/integration/v2/alerts"),
    recovery_action: text("close", {
      doc: "Action on recovery: `close` closes the alert, and `notes` adds a note to it.",
    }),
    details: flag(),
    ...global,
  },
  validate: ([element]) => needs(element, ["url", "api-key"]),
});

export const mattermost = defineSection({
  name: "mattermost",
  doc: "Connection to a Mattermost channel.",
  overridable: true,
  fields: {
    enabled: flag(),
    url: text("", { redacted: true }),
    channel: text(),
    username: text("kapacitor"),
    "icon-url": text(),
    ...global,
    ...tlsClientFields,
  },
  validate: ([element]) => needs(element, ["url"]),
});

export const ntfy = defineSection({
  name: "ntfy",
  doc: "Push notifications through ntfy.",
  overridable: true,
  fields: {
    enabled: flag(),
    url: text("https://ntfy.sh"),
    token: text("", { redacted: true }),
    username: text(),
    password: text("", { redacted: true }),
    topic: text(),
    title: text("{{ .Level }}: {{ .ID }}", {
      doc: "Title of the notification. Supports templates.",
    }),
    tags: text(),
    click: text(),
    ...global,
    ...tlsClientFields,
  },
  validate: ([element]) => needs(element, ["url"]),
});

export const sensugo = defineSection({
  name: "sensugo",
  doc: "Connection to Sensu Go.",
  overridable: true,
  fields: {
    enabled: flag(),
    url: text("http://localhost:8080"),
    "api-key": text("", { redacted: true }),
    namespace: text("default"),
    entity: text("kapacitor", { doc: "Entity that events are about. Supports templates." }),
    handlers: text("", { doc: "Comma-separated list of Sensu handlers." }),
    ...global,
    ...tlsClientFields,
  },
  validate: ([element]) => needs(element, ["url", "api-key"]),
});

export const sns = defineSection({
  name: "sns",
  doc: "Connection to Amazon SNS. Credentials are read only from this section.",
  overridable: true,
  fields: {
    enabled: flag(),
    "topic-arn": text(),
    region: text("", { doc: "AWS region. Default: the region in the topic ARN." }),
    url: text("", { doc: "URL of the API. Default: the AWS endpoint of the region." }),
    "access-key-id": text(),
    "secret-access-key": text("", { redacted: true }),
    "session-token": text("", { redacted: true }),
    subject: text("", { doc: "Subject line for email subscribers. Supports templates." }),
    ...global,
  },
  validate: ([element]) => needs(element, ["access-key-id", "secret-access-key"]),
});

export const twilio = defineSection({
  name: "twilio",
  doc: "Text messages and phone calls through Twilio.",
  overridable: true,
  fields: {
    enabled: flag(),
    url: text("https://api.twilio.com"),
    "account-sid": text("", { doc: "Account SID, which starts with AC." }),
    "auth-token": text("", {
      redacted: true,
      doc: "Auth token of the account. It is required for acknowledging alerts with a key press during a call.",
    }),
    "api-key": text("", {
      doc: "API key SID, which starts with SK. It is used instead of the auth token to send requests.",
    }),
    "api-key-secret": text("", { redacted: true }),
    from: text("", {
      doc: "Phone number that messages and calls come from, in international format.",
    }),
    to: text("", { doc: "Default phone number for text messages." }),
    "messaging-service-sid": text("", {
      doc: "Messaging service SID, which starts with MG. It is used instead of `from` for text messages.",
    }),
    ...tlsClientFields,
  },
  validate([element]) {
    if (element?.enabled !== true) return undefined;
    const isSigned = element["auth-token"] !== "";
    const hasSender = element["messaging-service-sid"] !== "";
    return [
      ...needs(element, ["url", "account-sid"]),
      ...(element["api-key"] !== "" ? needs(element, ["api-key-secret"]) : []),
      ...(isSigned || element["api-key"] !== ""
        ? []
        : [inSection("must specify auth-token or api-key")]),
      ...(hasSender ? [] : needs(element, ["from"])),
    ];
  },
});

export const webex = defineSection({
  name: "webex",
  doc: "Connection to Webex.",
  overridable: true,
  fields: {
    enabled: flag(),
    url: text("https://webexapis.com/v1/messages"),
    token: text("", { redacted: true }),
    "room-id": text(),
    "to-person-email": text(),
    ...global,
  },
  validate: ([element]) => needs(element, ["url", "token"]),
});

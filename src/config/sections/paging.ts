/** Handler sections of paging and incident services. */

import { flag, integer, table, text, texts } from "../field.ts";
import { defineSection } from "../section.ts";
import { globalField, needs, stateChangesOnlyField } from "./shared.ts";

export const bigpanda = defineSection({
  name: "bigpanda",
  doc: "Connection to BigPanda.",
  overridable: true,
  fields: {
    enabled: flag(),
    global: globalField(),
    "app-key": text(),
    token: text("", { redacted: true }),
    "state-changes-only": stateChangesOnlyField(),
    "insecure-skip-verify": flag(),
    url: text("https://api.bigpanda.io/data/v2/alerts"),
    "auto-attributes": text("tags,fields", {
      doc: "Event data to send as attributes: tags, fields or both.",
    }),
  },
  validate: ([element]) => needs(element, ["url", "app-key", "token"]),
});

export const opsgenie = defineSection({
  name: "opsgenie",
  doc: "Connection to OpsGenie (Alert API v1).",
  overridable: true,
  fields: {
    enabled: flag(),
    "api-key": text("", { redacted: true }),
    teams: texts(),
    recipients: texts(),
    url: text("https://api.opsgenie.com/v1/json/alert"),
    recovery_url: text("https://api.opsgenie.com/v1/json/alert/note"),
    global: globalField(),
  },
  validate: ([element]) => needs(element, ["url", "recovery_url", "api-key"]),
});

export const opsgenie2 = defineSection({
  name: "opsgenie2",
  doc: "Connection to OpsGenie (Alert API v2).",
  overridable: true,
  fields: {
    enabled: flag(),
    "api-key": text("", { redacted: true }),
    teams: texts(),
    recipients: texts(),
    url: text("https://api.opsgenie.com/v2/alerts"),
    recovery_action: text("notes"),
    global: globalField(),
    details: flag(),
  },
  validate: ([element]) => needs(element, ["url", "api-key"]),
});

export const pagerduty = defineSection({
  name: "pagerduty",
  doc: "Connection to PagerDuty (legacy Events API v1). Use [pagerduty2] for new integrations.",
  overridable: true,
  fields: {
    enabled: flag(),
    url: text("https://events.pagerduty.com/generic/2010-04-15/create_event.json"),
    "service-key": text("", { redacted: true }),
    global: globalField(),
  },
  validate: ([element]) => needs(element, ["url"]),
});

export const pagerduty2 = defineSection({
  name: "pagerduty2",
  doc: "Connection to PagerDuty (Events API v2).",
  overridable: true,
  fields: {
    enabled: flag(),
    url: text("https://events.pagerduty.com/v2/enqueue"),
    "routing-key": text("", { redacted: true }),
    global: globalField(),
  },
  validate: ([element]) => needs(element, ["url"]),
});

export const pushover = defineSection({
  name: "pushover",
  doc: "Connection to Pushover.",
  overridable: true,
  fields: {
    enabled: flag(),
    token: text("", { redacted: true }),
    "user-key": text("", { redacted: true }),
    url: text("https://api.pushover.net/1/messages.json"),
  },
  validate: ([element]) => needs(element, ["url", "token", "user-key"]),
});

export const servicenow = defineSection({
  name: "servicenow",
  doc: "Connection to ServiceNow.",
  overridable: true,
  fields: {
    enabled: flag(),
    url: text("https://instance.service-now.com/api/global/em/jsonv2"),
    source: text(),
    username: text(),
    password: text("", { redacted: true }),
    global: globalField(),
    "state-changes-only": stateChangesOnlyField(),
  },
  validate: ([element]) => needs(element, ["url"]),
});

export const victorops = defineSection({
  name: "victorops",
  doc: "Connection to VictorOps (Splunk On-Call).",
  overridable: true,
  fields: {
    enabled: flag(),
    "api-key": text("", { redacted: true }),
    "routing-key": text(),
    url: text("https://alert.victorops.com/integrations/generic/20131114/alert"),
    global: globalField(),
    "json-data": flag(),
  },
  validate: ([element]) => needs(element, ["url"]),
});

export const zenoss = defineSection({
  name: "zenoss",
  doc: "Connection to Zenoss.",
  overridable: true,
  fields: {
    enabled: flag(),
    url: text("https://tenant.zenoss.io:8080/zport/dmd/evconsole_router"),
    username: text(),
    password: text("", { redacted: true }),
    action: text("EventsRouter"),
    method: text("add_event"),
    type: text("rpc"),
    tid: integer(1),
    collector: text("Kapacitor"),
    global: globalField(),
    "state-changes-only": stateChangesOnlyField(),
    "severity-map": table({
      OK: text("Clear", { numbers: true, apiName: "ok" }),
      Info: text("Info", { numbers: true, apiName: "info" }),
      Warning: text("Warning", { numbers: true, apiName: "warning" }),
      Critical: text("Critical", { numbers: true, apiName: "critical" }),
    }),
  },
  validate: ([element]) => needs(element, ["url"]),
});

/**
 * Capabilities added since the first release, in the order in which they were added.
 *
 * Each member advertises how many entries of this list it supports. The API rejects a handler or
 * cluster task that needs a capability that some member lacks. The list is therefore append only.
 * Entries have the form `handler KIND`, `handler KIND OPTION`, `handler-key KEY`, `node METHOD`,
 * `node METHOD.PROPERTY` or `function NAME`, or any other that a `required-capabilities.ts`
 * produces. A list counts as one entry.
 *
 * An entry also covers its children: `handler KIND` includes the options that the kind had when it
 * was released. An option that is added later needs its own entry. The tests in `test/released/`
 * report features that have none.
 */
export const CAPABILITIES = [
  "handler alertmanager",
  "handler googlechat",
  "handler jsm",
  "handler mattermost",
  "handler ntfy",
  "handler sensugo",
  "handler sns",
  "handler telegram message-thread-id",
  "handler webex",
  "handler-key group",
  "handler-key keep",
  "node alert.alertmanager",
  "node alert.googleChat",
  "node alert.jsm",
  "node alert.mattermost",
  "node alert.ntfy",
  "node alert.sensuGo",
  "node alert.sns",
  "node alert.telegram.messageThreadId",
  "node alert.webex",
  "node ec2Autoscale",
  "node k8sAutoscale",
  "node swarmAutoscale",
  "match on fields",
  "property url",
  "handler-key after",
  "handler-key repeat",
  "function acknowledged",
  "handler oncall",
  "template AckURL",
  "node queryProm",
  "node alert.for",
  "node alert.keepFiringFor",
  "handler twilio",
  "node alert.twilio",
  "node queryProm.label",
  "node queryProm.annotation",
  "node queryProm.group",
  "node alert.limit",
  "node alert.startWhen",
  "hours in a named time zone",
  "room after late notifications",
  "ends at former receivers",
  "handler exec retry",
  "node alert.exec.retry",
  "template Time.In",
  "notification log",
  "handler oncall ack-timeout",
  "paging by name",
  "levels of contact methods",
  "shifts in hours, days or months",
  "handoff announcements",
  "handler pushover emergency",
  "handler twilio link",
  "changing a template with the vars of its tasks",
  "cluster users",
  "node queryProm.param",
  "template activeAt and expr",
  "handler alertmanager-receiver",
  "alertmanager.yml",
  "event keys",
  "task catch-up",
  "turns of route groups",
  "long silences",
  [
    "route-key global.mattermost_webhook_url",
    "route-key global.mattermost_webhook_url_file",
    "route-key receivers.mattermost_configs",
    "route-key receivers.rota_configs.group",
    "route-key receivers.webex_configs",
    "route-key tracing",
    "route-topics",
    "template toDate",
  ],
  "series scores",
  "placement by first ID",
  "teams",
  "external labels",
  "listed health alerts",
  "node alert.missingData",
  "route-key receivers.service_configs",
  "short links",
  "node querySQL",
  ["route-key route.teams", "secrets from the environment"],
  "silent recoveries",
  "route-key route.daily_summary",
  "node alert.optionalInput",
  "cron zone",
  "overload alerts",
  ["node queryProm.alignAt", "node queryProm.header", "node queryProm.tenant"],
  ["node queryProm.noCatchUp", "node querySQL.noCatchUp"],
  "vmalert templates",
  "follow-up health alerts",
  [
    "route-key global.rocketchat_token",
    "route-key global.rocketchat_token_file",
    "route-key global.rocketchat_token_id",
    "route-key global.rocketchat_token_id_file",
    "route-key global.wechat_api_corp_id",
    "route-key global.wechat_api_secret",
    "route-key global.wechat_api_secret_file",
    "route-key receivers.incidentio_configs",
    "route-key receivers.jira_configs",
    "route-key receivers.rocketchat_configs",
    "route-key receivers.wechat_configs",
  ],
  "sender hand-over",
  "declared check-ins",
  [
    "dates of rotas",
    "handler oncall loops",
    "handler oncall steps",
    "route-key receivers.rota_configs.loops",
    "route-key receivers.rota_configs.steps",
    "swaps to nobody",
  ],
  "alert sources",
  ["holidays of rotas", "own contact methods", "paging a rota", "route-key route.level"],
  "check-ins by email",
  "button scopes",
  "kafka checkpoints",
] as const;

/** Every member supports an unlisted capability, so a misspelt literal must not compile. */
export type Capability = FlatArray<typeof CAPABILITIES, 1> | (string & { readonly computed: true });

/** The capability of a name from a user's definition, which is listed only if it is new. */
export function capabilityOf(
  family: "function" | "handler" | "handler-key" | "node" | "route-key",
  name: string,
): Capability {
  return `${family} ${name}` as Capability;
}

/**
 * Number of capabilities assumed for the release that advertises a zone but no capability count.
 */
export const CAPABILITY_COUNT_WITH_ZONES = 23;

/** The number of entries of each release that runs `alertmanager.yml`, newest first. */
export const RELEASE_CAPABILITY_COUNTS = {
  "1.9.0": CAPABILITIES.indexOf("button scopes") + 1,
  "1.8.0": CAPABILITIES.indexOf("alert sources") + 2,
  "1.7.0": CAPABILITIES.indexOf("declared check-ins") + 2,
  "1.6.0": CAPABILITIES.indexOf("declared check-ins") + 2,
  "1.5.0": CAPABILITIES.indexOf("overload alerts") + 2,
  "1.4.0": CAPABILITIES.indexOf("node querySQL") + 2,
  "1.3.0": CAPABILITIES.indexOf("external labels") + 1,
  "1.2.0": CAPABILITIES.indexOf("long silences") + 2,
  "1.1.0": CAPABILITIES.indexOf("event keys") + 1,
};

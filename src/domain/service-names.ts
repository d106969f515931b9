/** The names of handler kinds, and the form of handler IDs, for the server and its clients. */

/** `pagerduty2` precedes `pagerduty`, so that its digit is not read as the position in a script. */
export const KIND_NAMES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    alerta: "Alerta",
    alertmanager: "Alertmanager",
    bigpanda: "BigPanda",
    discord: "Discord",
    exec: "Program",
    googlechat: "Google Chat",
    hipchat: "HipChat",
    jsm: "Jira Service Management",
    kafka: "Kafka",
    log: "Log file",
    mattermost: "Mattermost",
    mqtt: "MQTT",
    ntfy: "ntfy",
    oncall: "On-call rota",
    opsgenie2: "Opsgenie",
    opsgenie: "Opsgenie (API v1)",
    pagerduty2: "PagerDuty",
    pagerduty: "PagerDuty (API v1)",
    post: "Webhook",
    pushover: "Pushover",
    sensu: "Sensu",
    sensugo: "Sensu Go",
    servicenow: "ServiceNow",
    slack: "Slack",
    smtp: "Email",
    snmptrap: "SNMP trap",
    sns: "Amazon SNS",
    talk: "Talk",
    tcp: "TCP",
    teams: "Microsoft Teams",
    telegram: "Telegram",
    twilio: "Twilio",
    victorops: "VictorOps",
    webex: "Webex",
    zenoss: "Zenoss",
    aggregate: "Aggregate",
    publish: "Publish to topics",
  }),
);

export const kindName = (kind: string): string => KIND_NAMES.get(kind) ?? kind;

/** True for a handler of `alertmanager.yml`, such as `team/slack-0`. No other ID has a slash. */
export function isOfRoute(handler: string): boolean {
  return handler.includes("/");
}

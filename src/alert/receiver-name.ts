/**
 * Display names for handlers. Each contact method of a person on call has its own handler ID, such
 * as `storage:anna` and `storage:anna:2`.
 */

/** The handler ID of a former receiver is this prefix and its receiver key. */
export const FORMER_PREFIX = "former:";

const OF_PERSON = new RegExp(`^(?!${FORMER_PREFIX})([^:]+):([^:]+)(?::(\\d+))?$`);

/** `pagerduty2` precedes `pagerduty`, so that `INLINE` does not read its digit as a position. */
const KIND_NAMES = new Map(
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

/** The integrations of `alertmanager.yml` whose type is not the kind of the same service. */
const INTEGRATION_KINDS: Readonly<Record<string, string>> = {
  email: "smtp",
  msteams: "teams",
  msteamsv2: "teams",
  opsgenie: "opsgenie2",
  pagerduty: "pagerduty2",
  webhook: "post",
};

/** Names a service or a contact method, such as `Slack` or `SMS`. */
export function methodName(
  { kind, options = {} }: { readonly kind: string; readonly options?: object | undefined },
  isIntegration = false,
): string {
  if (kind === "twilio") return Object(options).call ? "phone call" : "SMS";
  return kindName(isIntegration ? (INTEGRATION_KINDS[kind] ?? kind) : kind);
}

/** The ID of a handler in a script is its kind and position. */
const INLINE = new RegExp(`^(${[...KIND_NAMES.keys()].join("|")})(\\d+)$`);

/** Turns `slack0` into `Slack`, and `ops/slack-0` into `ops (slack)`. Other numbers stay. */
function handlerName(handler: string): string {
  if (handler.startsWith(FORMER_PREFIX)) return "A former receiver";
  if (isOfRoute(handler))
    return handler
      .replace(/\/service-0$/, "")
      .replace(/\/(\w+)-0$/, " ($1)")
      .replace(/\/(\w+)-([\d.]+)$/, " ($1 $2)");
  const [, kind, position] = INLINE.exec(handler) ?? [];
  if (kind === undefined || KIND_NAMES.has(handler)) return handler;
  return position === "0" ? kindName(kind) : `${kindName(kind)} ${position}`;
}

/** Returns a name such as `anna`, `anna (contact method 2)` or `Slack`, or else the ID. */
export function receiverName(handler: string): string {
  const [, , who, method] = OF_PERSON.exec(handler) ?? [];
  if (who === undefined) return handlerName(handler);
  return method === undefined ? who : `${who} (contact method ${method})`;
}

/** The names of people, by ID. */
export type PersonNames = ReadonlyMap<string, string>;

/** Returns the name of the person or the receiver, without the integration or contact method. */
export function recipientName(handler: string, people: PersonNames): string {
  const id = contactOf(handler)?.who ?? handler;
  const name = id === handler ? undefined : people.get(id);
  if (name !== undefined || !isOfRoute(id)) return name ?? handlerName(id);
  return id.slice(0, id.lastIndexOf("/")).replace(/%(25|3A)/g, decodeURIComponent);
}

/** Like `receiverName`, but keeps the IDs that commands take and that users have chosen. */
export function shownName(handler: string): string {
  return isOfRoute(handler) || OF_PERSON.test(handler) ? receiverName(handler) : handler;
}

/** Returns the person and the 0-based contact method that a handler stands for, if any. */
export function contactOf(
  handler: string,
): { readonly who: string; readonly way: number } | undefined {
  const [, , who, method = "1"] = OF_PERSON.exec(handler) ?? [];
  return who === undefined ? undefined : { who, way: Number(method) - 1 };
}

/** Returns the distinct names, with each person listed once. */
export function receiverNames(handlers: readonly string[]): readonly string[] {
  return [...new Set(handlers.map((one) => OF_PERSON.exec(one)?.[2] ?? handlerName(one)))];
}

/**
 * True for an on-call handler, which sends nothing itself but creates a handler for each person.
 */
export function isOfRota(handler: string, all: readonly string[]): boolean {
  return all.some((one) => OF_PERSON.exec(one)?.[1] === handler);
}

/** True for a handler of `alertmanager.yml`, such as `team/slack-0`. No other ID has a slash. */
export function isOfRoute(handler: string): boolean {
  return handler.includes("/");
}

/** False for the integrations of `alertmanager.yml`, which send only whole groups. */
export function takesReassignments(handler: string): boolean {
  return !isOfRoute(handler) || /\/rota-\d+(:[^/]*)?$/.test(handler);
}

/**
 * Words of definitions that members of the first release do not know, in the order in which they came.
 *
 * A member announces how many of these lines it knows. The API refuses handlers and cluster tasks that use a line which some
 * member does not know, and names that member. So whoever adds one of these appends a line, and never moves one:
 *
 *     handler KIND, handler KIND OPTION, handler-key KEY, node METHOD, node METHOD.PROPERTY, function NAME
 *
 * and whatever else `alert/required-capabilities.ts` and `tasks/required-capabilities.ts` find in definitions.
 *
 * A line covers what lies below it, as the options of a kind. `test/released/` names what has no line yet.
 */
export const NEW_WORDS: readonly string[] = [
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
];

/** The number of lines that the release knew which announced its zone, but no number yet. */
export const KNOWN_WITH_ZONES = 23;

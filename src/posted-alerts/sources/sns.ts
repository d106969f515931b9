/** Decodes the HTTP deliveries of Amazon SNS: CloudWatch alarms and plain messages. */

import { INCIDENT_RETURNS_MS } from "#alert/limits.ts";
import { parseJson } from "#lib/formats/json.ts";
import { invalid } from "#lib/request-error.ts";
import {
  EVENT_QUIET_MS,
  firstLine,
  formatDimensions,
  listAt,
  type Report,
  textAt,
  timeMsOf,
} from "./report.ts";

export interface SnsMessage {
  readonly type: string;
  readonly topicArn: string;
  readonly id: string;
  readonly subject: string;
  readonly text: string;
  readonly subscribeUrl: string;
}

const TYPES = ["Notification", "SubscriptionConfirmation", "UnsubscribeConfirmation"];

/** Reads an envelope or a raw delivery. `body` is the parsed `text`, if that is JSON. */
export function snsMessageOf(
  text: string,
  body: unknown,
  headers: Headers,
): SnsMessage | undefined {
  const [type, topicArn] = [textAt(body, "Type"), textAt(body, "TopicArn")];
  if (TYPES.includes(type) && topicArn !== "")
    return {
      type,
      topicArn,
      id: textAt(body, "MessageId"),
      subject: textAt(body, "Subject"),
      text: textAt(body, "Message"),
      subscribeUrl: textAt(body, "SubscribeURL"),
    };
  if (headers.get("x-amz-sns-rawdelivery") !== "true") return undefined;
  return {
    type: "Notification",
    topicArn: headers.get("x-amz-sns-topic-arn") ?? "",
    id: headers.get("x-amz-sns-message-id") ?? "",
    subject: "",
    text,
    subscribeUrl: "",
  };
}

/** Throws `invalid`. */
export function fromSns({ id, subject, text, topicArn }: SnsMessage): readonly Report[] {
  const json = parseJson(text);
  const body = json.ok ? json.value : undefined;
  const alarms = fromCloudWatch(body, topicArn);
  if (alarms !== undefined) return alarms;
  const [, , , region = "", account = "", topic = ""] = topicArn.split(":");
  // EventBridge sends JSON without a subject.
  const named =
    subject.trim() || (typeof body === "object" ? textAt(body, "detail-type") : firstLine(text));
  const alertname = named || `Message from ${topic || "SNS"}`;
  // Nothing says which part of unknown JSON matters. Such alerts share a name, so routes group a burst.
  const message = named ? "" : Bun.hash.xxHash64(text).toString(16);
  const resource = textAt(body, "resources.0") || textAt(body, "Source ID") || topic;
  return [
    {
      source: "sns",
      key: `${topicArn}/${resource}/${named || message}`,
      status: "firing",
      severity: "critical",
      labels: { alertname, resource, account, region, message },
      annotations: { summary: alertname, description: text.trim() === alertname ? "" : text },
      messageId: id || undefined,
      quietMs: EVENT_QUIET_MS,
    },
  ];
}

const CONSOLES: ReadonlyMap<string, string> = new Map([
  ["aws-cn", "console.amazonaws.cn"],
  ["aws-us-gov", "console.amazonaws-us-gov.com"],
]);

/** Returns `undefined` for a body of another format. Throws `invalid`. */
export function fromCloudWatch(alarm: unknown, topicArn = ""): readonly Report[] | undefined {
  const [alertname, state] = [textAt(alarm, "AlarmName"), textAt(alarm, "NewStateValue")];
  if (alertname === "" || state === "") return undefined;
  if (state === "INSUFFICIENT_DATA") return [];
  if (state !== "ALARM" && state !== "OK")
    throw invalid("CloudWatch alarm: NewStateValue must be ALARM, OK or INSUFFICIENT_DATA");
  // The property `Region` has only a display name.
  const [, partition = "", , region = "", owner = ""] = (
    textAt(alarm, "AlarmArn") || topicArn
  ).split(":");
  const account = textAt(alarm, "AWSAccountId") || owner;
  const resource = formatDimensions([
    ...listAt(alarm, "Trigger.Dimensions"),
    ...listAt(alarm, "Trigger.Metrics").flatMap((one) =>
      listAt(one, "MetricStat.Metric.Dimensions"),
    ),
  ]);
  const time = textAt(alarm, "StateChangeTime");
  const host = CONSOLES.get(partition) ?? "console.aws.amazon.com";
  // An alarm on several time series reports each of them separately.
  const contributor = textAt(alarm, "AlarmContributorId");
  return [
    {
      source: "cloudwatch",
      key: [account, region, alertname, contributor].filter(Boolean).join("/"),
      status: state === "OK" ? "resolved" : "firing",
      severity: "critical",
      labels: { alertname, resource, account, region, contributor },
      annotations: {
        summary: textAt(alarm, "AlarmDescription") || alertname,
        description: textAt(alarm, "NewStateReason"),
        rule: textAt(alarm, "AlarmRule"),
      },
      url: `https://${host}/cloudwatch/home?region=${encodeURIComponent(region)}#alarmsV2:alarm/${encodeURIComponent(alertname)}`,
      atMs: timeMsOf(time),
      messageId: time || undefined,
      // An alarm without an OK action, or on a sparse metric, reveals its recovery only with its next outage.
      quietMs: textAt(alarm, "OldStateValue") === "OK" ? INCIDENT_RETURNS_MS : EVENT_QUIET_MS,
    },
  ];
}

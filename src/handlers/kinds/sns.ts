/**
 * `sns`: the message to a topic of Amazon's notification service.
 *
 * Requests are signed with what the configuration says. No other place is asked for credentials, neither the environment nor
 * the machine's metadata.
 */

import { RequestSigner } from "aws4";
import { eventKey } from "#alert/event.ts";
import { levelName } from "#alert/level.ts";
import { awsUrl } from "#clients/cloud/aws-url.ts";
import { formatTime } from "#lib/time.ts";
import type { Said } from "../http/response.ts";
import { cutText, cutToBytes, shortKey } from "../text/truncate.ts";
import { refused, textKind } from "../text-kind.ts";

/** Amazon SNS: bytes of a message; characters of a subject, which must be one line. */
const MESSAGE_MAX = 262_144;
const SUBJECT_MAX = 99;
/** Of the IDs that FIFO topics want. */
const ID_MAX = 128;

const SLOWER = /^(Throttl|RequestLimitExceeded|TooManyRequests)/;

/** The code and the message of an error's XML. */
function errorIn({ body }: Said): readonly [code: string, message: string] {
  const inside = (tag: string): string => body.split(`<${tag}>`)[1]?.split("<")[0] ?? "";
  return [inside("Code"), inside("Message")];
}

export const sns = textKind({
  kind: "sns",
  doc: "Publishes the message to an Amazon SNS topic.",
  property: "sns",
  properties: {
    topicARN: ["topic-arn", "ARN of the SNS topic."],
    subject: ["subject", "Subject line for email subscribers."],
  },
  contract: {
    service: "SNS",
    account: ["url", "access-key-id", "topic-arn"],
    longest: { message: MESSAGE_MAX, subject: SUBJECT_MAX },
    refusal(said) {
      const [code, message] = errorIn(said);
      if (code === "") return undefined;
      const kind = SLOWER.test(code) ? "slower" : said.status >= 500 ? "retry" : "rejected";
      return { kind, reason: `${code}: ${message}` };
    },
  },
  build(ask, { event }, section, nowMs) {
    const topic = ask("topic-arn");
    const region = section.text("region") || topic.split(":")[3] || "";
    if (region === "") return refused(`SNS: invalid topic-arn ${JSON.stringify(topic)}`);
    const url = URL.parse(section.text("url") || awsUrl("sns", region));
    if (url === null) return refused("SNS: invalid url");
    const subject = ask("subject") || `${levelName(event.level)}: ${event.id}`;
    const body = new URLSearchParams({
      Action: "Publish",
      Version: "2010-03-31",
      TopicArn: topic,
      Message: cutToBytes(event.message, MESSAGE_MAX),
      Subject: cutText(subject.replace(/[\p{Cc}\s]+/gu, " ").trim(), SUBJECT_MAX),
    });
    if (topic.endsWith(".fifo")) {
      body.set("MessageGroupId", fifoId(event.id));
      body.set("MessageDeduplicationId", fifoId(eventKey(event)));
    }
    const secret = section.text("secret-access-key");
    const sessionToken = section.text("session-token");
    const signer = new RequestSigner(
      {
        service: "sns",
        region,
        host: url.host,
        path: url.pathname,
        method: "POST",
        headers: { "Content-Type": "application/x-www-form-urlencoded; charset=utf-8" },
        body: body.toString(),
      },
      {
        accessKeyId: section.text("access-key-id"),
        secretAccessKey: secret,
        ...(sessionToken === "" ? {} : { sessionToken }),
      },
    );
    signer.datetime = formatTime(Math.trunc(nowMs / 1000) * 1000, 0).replace(/[:-]/g, "");
    const { headers = {} } = signer.sign();
    const sent = Object.entries(headers).filter(([name]) => !/^(host|content-length)$/i.test(name));
    return {
      url: url.href,
      headers: Object.fromEntries(sent.map(([name, value]) => [name, String(value)])),
      body: body.toString(),
      secrets: [secret, sessionToken],
    };
  },
});

/** Letters, digits and punctuation of ASCII. */
function fifoId(text: string): string {
  return shortKey(Buffer.from(text).toString("base64"), ID_MAX);
}

/**
 * `slack`: a coloured message in a channel, through a workspace's webhook or, with a token, through the Web API.
 *
 * The Web API says which message it was: a recovery answers it there and turns it green.
 */

import type { Static } from "@sinclair/typebox";
import { defineHandler } from "#alert/handler.ts";
import { CRITICAL, type Level, OK, WARNING } from "#alert/level.ts";
import { optionsSchema, textOption } from "#alert/options.ts";
import { type Said, textAt, valueAt } from "../http/response.ts";
import { FIRST_MESSAGES_MAX } from "../limits.ts";
import { namedElement, sectionElements } from "../options/section-reader.ts";
import {
  handlerProperty,
  type TextProperties,
  textOptions,
  textProperties,
} from "../options/tick-options.ts";
import { sendsEvent, testLevel } from "../self-test.ts";
import {
  type Contract,
  firstText,
  jsonBody,
  type ServiceRequest,
  serviceHandler,
  workspaceProblem,
} from "../service-handler.ts";
import { ACK_LABEL } from "../text/ack-button.ts";
import { ENTITY_MARKUP, escapeValues, mentionsIn } from "../text/markup.ts";
import { cutText, pieces } from "../text/truncate.ts";

/** Errors of the Web API that pass, and those that ask for a slower pace. All come with status 200. */
const PASSING =
  /^(internal_error|fatal_error|service_unavailable|request_timeout|team_added_to_org)$/;
const SLOWER = /^(ratelimited|rate_limited|message_limit_exceeded)$/;

/** Slack: a section block takes 3,000 characters, all blocks of a message somewhat more than 13,000. */
const CONTRACT = {
  service: "Slack",
  account: ["url", "token"],
  // A webhook posts to its own channel, whatever a message says.
  place: (section) => (section.text("token") === "" ? [] : ["channel"]),
  longest: { text: 12_000, block: 3_000 },
  refusal: ({ value }) => {
    if (valueAt(value, "ok") !== false) return undefined;
    const error = textAt(value, "error") || "not ok";
    const more = valueAt(value, "response_metadata", "messages");
    const kind = SLOWER.test(error) ? "slower" : PASSING.test(error) ? "retry" : "rejected";
    return { kind, reason: Array.isArray(more) ? [error, ...more].join("; ") : error };
  },
} as const satisfies Contract;

/** A user, a group, or all in the channel. Within an attachment they are shown, but nobody is notified. */
const MENTION = /<(?:@[A-Z0-9]+|!(?:here|channel|everyone|subteam\^[A-Z0-9]+))(?:\|[^<>]*)?>/g;

/** Where a token is enough. */
const WEB_API = "https://slack.com/api/chat.postMessage";

const options = optionsSchema({
  workspace: textOption("Name of the [[slack]] entry to use."),
  channel: textOption("Channel or user to notify. Default: from the configuration."),
  username: textOption("Display name of the sender. Default: from the configuration."),
  "icon-emoji": textOption("Emoji to use as the sender's icon. Default: from the configuration."),
});

const PROPERTIES: TextProperties = {
  workspace: ["workspace", "Name of the [[slack]] entry to use."],
  channel: ["channel", "Channel or user."],
  username: ["username", "Display name of the sender."],
  iconEmoji: ["icon-emoji", "Emoji to use as the sender's icon."],
};

export const slack = defineHandler<Static<typeof options>>({
  kind: "slack",
  doc: "Posts the message to a Slack channel.",
  options,
  external: true,
  hasAckButton: true,
  test: {
    options: (services) => {
      const section = namedElement(sectionElements(services, "slack"), "workspace", "");
      return {
        workspace: section?.text("workspace") ?? "",
        channel: section?.text("channel") ?? "",
        message: "test slack message",
        level: "CRITICAL",
        username: section?.text("username") ?? "",
        "icon-emoji": section?.text("icon-emoji") ?? "",
      };
    },
    run: sendsEvent((given) => ({
      options: {
        workspace: given.text("workspace"),
        channel: given.text("channel"),
        username: given.text("username"),
        "icon-emoji": given.text("icon-emoji"),
      },
      event: { message: given.text("message"), level: testLevel(given.text("level")) },
    })),
  },
  globalSection: "slack",
  tick: {
    property: handlerProperty(
      "slack",
      "*pipeline.SlackHandler",
      "Sends events to Slack.",
      textProperties(PROPERTIES),
    ),
    optionsOf: (call) => textOptions(call, PROPERTIES),
  },
  checkHere: ({ workspace }, services) => workspaceProblem(services, "slack", workspace),
  open(given, services) {
    const workspace = given.workspace ?? "";
    const first = new Map<string, FirstMessage>();
    return serviceHandler(
      services,
      { contract: CONTRACT, section: "slack", workspace, given },
      (section, { event }) => {
        const token = section.text("token");
        const url = firstText(section.text("url"), WEB_API);
        const text = cutText(
          escapeValues(event.message, event, ENTITY_MARKUP),
          CONTRACT.longest.text,
        );
        const color = colorOf(event.level);
        const link = event.ackUrl === undefined ? "" : `<${event.ackUrl}|${ACK_LABEL}>`;
        const looks = { text, color, link };
        const message: Message = {
          attachments: [attachment(text, color, isSlack(url), link)],
          channel: firstText(given.channel, section.text("channel")),
          icon_emoji: firstText(given["icon-emoji"], section.text("icon-emoji")),
          text: mentionsIn(event.message, event, MENTION).join(" "),
          username: firstText(given.username, section.text("username")),
        };
        const common = {
          url,
          secrets: [token],
          ...(token === "" ? {} : { headers: { Authorization: `Bearer ${token}` } }),
        };
        if (!isWebApi(url)) return plainer(common, message, looks);
        const before = first.get(event.id);
        if (event.level !== OK) {
          const after = ({ value }: Said): undefined => {
            const [channel, ts] = [textAt(value, "channel"), textAt(value, "ts")];
            if (before === undefined) remember(first, event.id, { channel, ts, text });
          };
          return plainer({ ...common, after }, message, looks);
        }
        if (before === undefined) return plainer(common, message, looks);
        const after = (): ServiceRequest => {
          first.delete(event.id);
          return recoloured(common, before, color);
        };
        const answer = { ...message, thread_ts: before.ts };
        return plainer({ ...common, after }, answer, looks);
      },
    );
  },
});

type Message = Readonly<Record<string, unknown>>;

/**
 * `link`: leads to the answer page. Slack's buttons show a warning when pressed, unless the app that posts them handles the
 * press.
 */
interface Looks {
  readonly text: string;
  readonly color: string;
  readonly link: string;
}

/** The first notification of a problem. */
interface FirstMessage {
  readonly channel: string;
  readonly ts: string;
  readonly text: string;
}

/** Turns the first message into one of another colour. */
function recoloured(
  common: Omit<ServiceRequest, "body">,
  { channel, ts, text }: FirstMessage,
  color: string,
): ServiceRequest {
  const body = jsonBody({ channel, ts, text: "", attachments: [attachment(text, color, true)] });
  return { ...common, url: common.url.replace(/chat\.postMessage$/, "chat.update"), body };
}

function remember(first: Map<string, FirstMessage>, id: string, message: FirstMessage): void {
  first.set(id, message);
  const [oldest] = first.keys();
  if (first.size > FIRST_MESSAGES_MAX && oldest !== undefined) first.delete(oldest);
}

/** The request, with what is left when Slack refuses its blocks or the thread is gone. */
function plainer(
  common: Omit<ServiceRequest, "body">,
  message: Message,
  looks: Looks,
): ServiceRequest {
  const { text, color, link } = looks;
  const again = ({ value, body }: Said): ServiceRequest | undefined => {
    const error = textAt(value, "error") || body;
    if (/invalid_blocks|blocks_too_long|invalid_attachments/.test(error)) {
      const plain = { ...message, attachments: [attachment(text, color, false, link)] };
      return { ...common, body: jsonBody(plain) };
    }
    if (message["username"] !== undefined && /missing_scope|invalid_arg/.test(error)) {
      // Not every token may choose a name.
      const own = { ...message, username: undefined, icon_emoji: undefined };
      return plainer(common, own, looks);
    }
    if (
      message["thread_ts"] === undefined ||
      !/thread|message_not_found|cannot_reply/.test(error)
    ) {
      return undefined;
    }
    return plainer(common, { ...message, thread_ts: undefined }, looks);
  };
  return { ...common, body: jsonBody(message), again };
}

function isWebApi(url: string): boolean {
  return url.endsWith("/api/chat.postMessage");
}

/** Others (Mattermost, Rocket.Chat) take Slack's messages, but not its blocks. */
function isSlack(url: string): boolean {
  return isWebApi(url) || /(^|\.)slack(-gov)?\.com$/.test(URL.parse(url)?.hostname ?? "");
}

function attachment(text: string, color: string, withBlocks: boolean, link = ""): object {
  if (!withBlocks) {
    const whole = link === "" ? text : `${text}\n${link}`;
    return { fallback: text, color, text: whole, mrkdwn_in: ["text"] };
  }
  const parts = [...pieces(text, CONTRACT.longest.block), ...(link === "" ? [] : [link])];
  const blocks = parts.map((piece) => ({
    type: "section",
    text: { type: "mrkdwn", text: piece },
  }));
  return { fallback: text, color, blocks };
}

function colorOf(level: Level): string {
  return level === CRITICAL ? "danger" : level === WARNING ? "warning" : "good";
}

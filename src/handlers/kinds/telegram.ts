/** `telegram`: a bot's message to a chat. */

import { type AlertEvent, needsAnswer } from "#alert/event.ts";
import type { Delivery } from "#alert/handler.ts";
import { type Message as Described, mainAction } from "#alert/message/message.ts";
import { inherited, setting } from "#alert/option-schema.ts";
import { formatOf } from "#alert/optional-parts.ts";
import { truncate } from "#lib/formats/truncate.ts";
import { type ChartImage, chartRequest, uploadRequest } from "../chart/attach.ts";
import { ALLOW_ANYONE, chatButtonsOf, withoutResponses } from "../chat/buttons.ts";
import { secondsAt, textAt, valueAt } from "../http/response.ts";
import { buttonLabel, buttonsOf, hasDomain, renderText, TITLED } from "../message/text.ts";
import { defineService } from "../service.ts";
import {
  afterSuccess,
  type Contract,
  type ServiceRequest,
  sortedJsonBody,
} from "../service-handler.ts";
import { ACK_LABEL, withAckText } from "../text/ack-button.ts";
import {
  ENTITY_MARKUP,
  escapeValues,
  type Markup,
  TELEGRAM_MARKDOWN,
  TELEGRAM_MARKDOWN_2,
} from "../text/markup.ts";

/** Telegram's length limit excludes markup. The retry delay is in the response body. */
export const CONTRACT = {
  service: "Telegram",
  rendersMessage: true,
  credential: "token",
  account: ["url", "token", "chat-id"],
  destination: ["message-thread-id"],
  maxLengths: { text: 4_096 },
  parseError: ({ status, value }) => {
    if (valueAt(value, "ok") !== false) return undefined;
    const afterMs = secondsAt(value, "parameters", "retry_after");
    const reason = textAt(value, "description") || "not ok";
    if (status === 429 || afterMs !== undefined) {
      return { kind: "slower", reason, ...(afterMs === undefined ? {} : { afterMs }) };
    }
    return { kind: status >= 500 ? "retry" : "rejected", reason };
  },
} as const satisfies Contract;

const PARSE_MODE = formatOf("Markdown, MarkdownV2 or HTML", /^(markdown(v2)?|html)$/i);

export const telegram = defineService({
  kind: "telegram",
  doc: "Sends the message to a Telegram chat.",
  section: { doc: "Connection to a Telegram bot.", shared: ["global", "state-changes-only"] },
  options: {
    url: setting.text("URL of the service.", {
      default: "https://api.telegram.org/bot",
      isRequired: true,
    }),
    token: setting.text("Token of the bot.", { secret: true, isRequired: true }),
    "chat-id": inherited.text("ID of the chat.", { isDestination: true }),
    "parse-mode": inherited.text(`Message format: ${PARSE_MODE.name}.`, {
      expects: PARSE_MODE,
      keyDoc: `Message format: ${PARSE_MODE.name}. Default: plain text.`,
    }),
    "message-thread-id": inherited.text("ID of the forum topic within the chat.", {
      expects: formatOf("a number", /^\d{1,15}$/),
      later: true,
      field: { numbers: true },
    }),
    "disable-web-page-preview": inherited.flag("Disables link previews."),
    "disable-notification": inherited.flag("Delivers the message without a sound."),
    buttons: setting.flag(
      "Add Acknowledge and Silence buttons that work inside Telegram. No other program may read the bot's updates.",
      { later: true },
    ),
    "allow-anyone": ALLOW_ANYONE,
  },
  reachesPeople: true,
  hasAckButton: true,
  isPush: () => true,
  test: {
    order: ["chat-id", "parse-mode", "message"],
    defaults: ({ level: _, ...others }) => others,
  },
  check: ({ "parse-mode": mode = "" }) =>
    mode === "" || PARSE_MODE.test(mode)
      ? undefined
      : `parseMode ${mode} is not valid, please use 'Markdown' or 'HTML' (or 'MarkdownV2')`,
  open({ http }) {
    const moved = new Map<string, string>();
    return http(CONTRACT, ({ values, section, delivery, event, message: described }) => {
      const { url, token, "parse-mode": mode, "message-thread-id": topic } = values;
      // A handler cannot turn off what the section turns on.
      const either = (key: "disable-web-page-preview" | "disable-notification") =>
        values[key] || section.flag(key) || undefined;
      const isLong = event.message.length > CONTRACT.maxLengths.text;
      const message = {
        chat_id: values["chat-id"],
        disable_notification: either("disable-notification"),
        disable_web_page_preview: either("disable-web-page-preview"),
        reply_markup: buttonOf(event),
        message_thread_id: topic === "" ? undefined : Number(topic),
        // Send long messages as plain text, because truncating inside markup would make Telegram
        // reject them.
        ...(isLong ? plain(event) : formatted(event, mode)),
      };
      return telegramRequest({ url, token, moved }, message, {
        delivery,
        hasButtons: values.buttons,
        // A script's own message is written for the parse mode.
        described: described?.authored && mode !== "" ? undefined : described,
        plain: event,
      });
    });
  },
});

interface Bot {
  readonly url: string;
  readonly token: string;
  /** Maps the IDs of groups that have been migrated to supergroups. */
  readonly moved: Map<string, string>;
}

type Message = Readonly<Record<string, unknown>>;

interface Content {
  readonly delivery: Delivery;
  /** The server polls the bot for clicks. */
  readonly hasButtons: boolean;
  /** It replaces the text of the message. */
  readonly described: Described | undefined;
  /** See `messageRequest`. */
  readonly plain: Pick<AlertEvent, "message" | "ackUrl">;
}

/** Builds the request for a notification. Its chart follows as a silent reply. */
export function telegramRequest(bot: Bot, fields: Message, content: Content): ServiceRequest {
  const { delivery, described, hasButtons, plain: event } = content;
  const isAnswerable = hasButtons && needsAnswer(delivery.event);
  const keys = (isAnswerable ? chatButtonsOf(delivery.incident, described) : []).map(
    ({ label, data }) => ({ text: label, callback_data: data }),
  );
  const keyboard = keys.length > 0 && { reply_markup: { inline_keyboard: [keys] } };
  const request = described
    ? describedRequest(bot, fields, keyboard ? withoutResponses(described) : described, keys)
    : messageRequest(bot, { ...fields, ...keyboard }, event);
  return afterSuccess(request, ({ value }) => {
    const chatId = valueAt(value, "result", "chat", "id");
    const messageId = valueAt(value, "result", "message_id");
    if (typeof messageId !== "number") return [];
    const topic = valueAt(value, "result", "message_thread_id");
    const api = { url: `${bot.url}${bot.token}/sendPhoto`, secrets: [bot.token] };
    const send = (photo: ChartImage): Promise<ServiceRequest> =>
      uploadRequest(api, {
        chat_id: String(chatId),
        ...(topic !== undefined && { message_thread_id: String(topic) }),
        reply_parameters: JSON.stringify({ message_id: messageId }),
        disable_notification: "true",
        caption: photo.caption,
        photo,
      });
    return [chartRequest(delivery, `telegram ${chatId}`, send)];
  });
}

/**
 * Builds the request. Each fallback removes one feature, so their chain is short. `event` is what is
 * sent if Telegram rejects the markup or the button.
 */
function messageRequest(
  bot: Bot,
  message: Message,
  event: Pick<AlertEvent, "message" | "ackUrl">,
  withFewerButtons?: () => ServiceRequest,
): ServiceRequest {
  const { url, token, moved } = bot;
  const chat = String(message["chat_id"] ?? "");
  const chat_id = moved.get(chat) ?? chat;
  const changed = (changes: Message): ServiceRequest =>
    messageRequest(bot, { ...message, ...changes }, event, withFewerButtons);
  return {
    url: `${url}${token}/sendMessage`,
    body: sortedJsonBody({ ...message, chat_id }),
    secrets: [token],
    fallback({ value }) {
      const reason = textAt(value, "description");
      const successor = valueAt(value, "parameters", "migrate_to_chat_id");
      const hasMoved = typeof successor === "number" || typeof successor === "bigint";
      if (hasMoved && chat_id !== String(successor)) {
        moved.set(chat, String(successor));
        return changed({});
      }
      if (message["reply_markup"] !== undefined && /button/i.test(reason)) {
        const text = plain({ message: withAckText(event) });
        return (
          withFewerButtons?.() ??
          changed({ reply_markup: undefined, parse_mode: undefined, ...text })
        );
      }
      if (message["parse_mode"] !== undefined && /parse entities/i.test(reason))
        return changed({ parse_mode: undefined, ...plain(event) });
      if (message["message_thread_id"] !== undefined && /thread not found/i.test(reason))
        return { ...changed({ message_thread_id: undefined }), omits: "message_thread_id" };
      return undefined;
    },
  };
}

/**
 * The text is plain, so it needs no escaping. A link that cannot be a button is in the text. Telegram
 * does not say which button it rejects, so the main one is tried alone.
 */
function describedRequest(
  bot: Bot,
  fields: Message,
  described: Described,
  callbacks: readonly object[],
  buttons = buttonsOf(described).filter(({ url }) => hasDomain(url)),
): ServiceRequest {
  const keys = buttons.map((one) => ({ text: buttonLabel(one), url: one.url }));
  const rows = [callbacks, keys.slice(0, 2), keys.slice(2)].filter(({ length }) => length > 0);
  const text = renderText(described, TITLED, { max: CONTRACT.maxLengths.text }, buttons);
  const reply_markup = rows.length === 0 ? undefined : { inline_keyboard: rows };
  const fewer = buttons.filter((one) => buttons.length > 1 && one === mainAction(described));
  return messageRequest(
    bot,
    { ...fields, parse_mode: undefined, text, reply_markup },
    { message: text },
    () => describedRequest(bot, fields, described, buttons.length > 0 ? callbacks : [], fewer),
  );
}

function buttonOf({ ackUrl }: AlertEvent): object | undefined {
  if (ackUrl === undefined) return undefined;
  return { inline_keyboard: [[{ text: ACK_LABEL, url: ackUrl }]] };
}

function plain({ message }: Pick<AlertEvent, "message">): Message {
  return { text: truncate(message, CONTRACT.maxLengths.text) };
}

const MODES: Readonly<Record<string, readonly [name: string, markup: Markup]>> = {
  markdown: ["Markdown", TELEGRAM_MARKDOWN],
  markdownv2: ["MarkdownV2", TELEGRAM_MARKDOWN_2],
  html: ["HTML", ENTITY_MARKUP],
};

function formatted(event: AlertEvent, mode: string): Message {
  const known = MODES[mode.toLowerCase()];
  if (known === undefined) return plain(event);
  const [parse_mode, markup] = known;
  return { parse_mode, text: escapeValues(event.message, event, markup) };
}

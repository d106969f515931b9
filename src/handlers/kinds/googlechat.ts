/** `googlechat`: a message in a Google Chat space, through its webhook. Messages of one alert share a thread. */

import type { Level } from "#alert/level.ts";
import { jsonBody } from "../service-handler.ts";
import { escapeValues, type Markup } from "../text/markup.ts";
import { fittingBody, shortKey } from "../text/truncate.ts";
import { refused, textKind } from "../text-kind.ts";

/** Google Chat: a message with everything in it, bytes. */
const BODY_MAX = 32_000;
/** Google Chat: a thread's key, characters. */
const THREAD_KEY_MAX = 4_000;

/** `<users/all>` calls everybody, and nothing escapes it: an invisible space takes it apart. */
const MARKUP: Markup = { special: /</, escape: (text) => text.replaceAll("<", "<\u200b") };

/** There are no colours. */
const SIGNS: Readonly<Record<Level, string>> = { 0: "✅", 1: "ℹ️", 2: "⚠️", 3: "🚨" };

export const googlechat = textKind({
  kind: "googlechat",
  doc: "Posts the message to a Google Chat space.",
  property: "googleChat",
  properties: {
    uRL: ["url", "Webhook URL of the space."],
    thread: ["thread", "Thread key. If no key is set, each alert gets its own thread."],
  },
  contract: {
    service: "Google Chat",
    account: ["url"],
    longest: { body: BODY_MAX, threadKey: THREAD_KEY_MAX },
  },
  build(ask, { event }) {
    const url = URL.parse(ask("url"));
    if (url === null) return refused("Google Chat: invalid url");
    // Without it the thread's key is ignored.
    url.searchParams.set("messageReplyOption", "REPLY_MESSAGE_FALLBACK_TO_NEW_THREAD");
    const threadKey = shortKey(ask("thread") || event.id, THREAD_KEY_MAX);
    const text = escapeValues(event.message, event, MARKUP);
    return {
      url: url.href,
      body: fittingBody(text, BODY_MAX, (part) =>
        jsonBody({ text: `${SIGNS[event.level]} ${part}`, thread: { threadKey } }),
      ),
    };
  },
});

/** `ntfy`: a push message by an ntfy server; its priority follows the level. */

import type { Level } from "#alert/level.ts";
import { basicAuth, jsonBody } from "../service-handler.ts";
import { ACK_LABEL } from "../text/ack-button.ts";
import { cutText, cutToBytes } from "../text/truncate.ts";
import { refused, textKind } from "../text-kind.ts";

/** ntfy: a longer message becomes an attachment, or is refused where the server keeps none; bytes. */
const MESSAGE_MAX = 4_096;
/** More characters than phones show of a title. */
const TITLE_MAX = 250;

export const ntfy = textKind({
  kind: "ntfy",
  doc: "Publishes the message to an ntfy topic.",
  property: "ntfy",
  hasAckButton: true,
  properties: {
    topic: ["topic", "ntfy topic."],
    title: ["title", "Title of the notification."],
    tags: ["tags", "Comma-separated tags and emojis."],
    click: ["click", "URL that opens when the notification is tapped."],
  },
  contract: {
    service: "ntfy",
    account: ["url", "token", "username"],
    place: ["topic"],
    longest: { message: MESSAGE_MAX, title: TITLE_MAX },
  },
  build(ask, { event }, section) {
    const topic = ask("topic");
    if (!/^[-\w]{1,64}$/.test(topic)) {
      return refused(
        `ntfy: invalid topic ${JSON.stringify(topic)}: up to 64 letters, digits, - and _`,
      );
    }
    const token = section.text("token");
    const auth =
      token === ""
        ? basicAuth(section.text("username"), section.text("password"))
        : { headers: { Authorization: `Bearer ${token}` }, secrets: [token] };
    const [emoji, priority] = LOOKS[event.level];
    const tags = ask("tags")
      .split(",")
      .map((tag) => tag.trim());
    return {
      ...auth,
      // The topic is in the body, so the address is the server's.
      url: section.text("url"),
      body: jsonBody({
        topic,
        message: cutToBytes(event.message, MESSAGE_MAX),
        title: cutText(ask("title"), TITLE_MAX) || undefined,
        tags: [emoji, ...tags.filter((tag) => tag !== "")],
        priority,
        click: ask("click") || undefined,
        actions:
          event.ackUrl === undefined
            ? undefined
            : [{ action: "view", label: ACK_LABEL, url: event.ackUrl }],
      }),
    };
  },
});

/** An emoji's name, and from 1 (silent) to 5 (urgent). */
const LOOKS: Readonly<Record<Level, readonly [emoji: string, priority: number]>> = {
  0: ["white_check_mark", 3],
  1: ["information_source", 2],
  2: ["warning", 4],
  3: ["rotating_light", 5],
};

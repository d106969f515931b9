/** `webex`: a bot's message in a Webex space or to a person. */

import { jsonBody } from "../service-handler.ts";
import { escapeValues, MARKDOWN } from "../text/markup.ts";
import { cutToBytes } from "../text/truncate.ts";
import { refused, textKind } from "../text-kind.ts";

/** Webex: each form of the text, bytes. */
const TEXT_MAX = 7_439;

export const webex = textKind({
  kind: "webex",
  doc: "Sends the message to a Webex space or person.",
  property: "webex",
  properties: {
    roomId: ["room-id", "ID of the space."],
    toPersonEmail: ["to-person-email", "Email address of a person to notify instead of a space."],
  },
  contract: {
    service: "Webex",
    account: ["url", "token"],
    place: ["room-id", "to-person-email"],
    longest: { text: TEXT_MAX },
  },
  build(ask, { event }, section) {
    const token = section.text("token");
    const [roomId, toPersonEmail] = [ask("room-id"), ask("to-person-email")];
    if (roomId === "" && toPersonEmail === "") {
      return refused("Webex: neither room-id nor to-person-email is given");
    }
    const markdown = escapeValues(event.message, event, MARKDOWN);
    const text = cutToBytes(event.message, TEXT_MAX);
    return {
      url: section.text("url"),
      headers: { Authorization: `Bearer ${token}` },
      body: jsonBody({
        ...(toPersonEmail === "" ? { roomId } : { toPersonEmail }),
        text,
        // One line feed is none in Markdown.
        markdown: cutToBytes(markdown.replace(/\r?\n/g, "  \n"), TEXT_MAX),
      }),
      secrets: [token],
    };
  },
});

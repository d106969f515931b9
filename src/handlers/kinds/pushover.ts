/** `pushover`: a push message; its priority follows the level. */

import type { Static } from "@sinclair/typebox";
import { defineHandler } from "#alert/handler.ts";
import type { Level } from "#alert/level.ts";
import { optionsSchema, textOption } from "#alert/options.ts";
import { isSuccess } from "../http/http-outcome.ts";
import { valueAt } from "../http/response.ts";
import {
  handlerProperty,
  type TextProperties,
  textOptions,
  textProperties,
} from "../options/tick-options.ts";
import { sendsEvent, testLevel } from "../self-test.ts";
import { type Contract, firstText, serviceHandler } from "../service-handler.ts";
import { truncate } from "../text/truncate.ts";

/** Pushover rejects texts that are too long. `status` in the response is 1 on success. */
const CONTRACT = {
  service: "Pushover",
  account: ["url", "token"],
  maxLengths: { message: 1_024, title: 250, url: 512, url_title: 100 },
  parseError: ({ status, value }) =>
    isSuccess(status) && valueAt(value, "status") === 0
      ? { kind: "rejected", reason: String(valueAt(value, "errors")) }
      : undefined,
} as const satisfies Contract;

const options = optionsSchema({
  "user-key": textOption("Key of the user or group to notify. Default: from the configuration."),
  device: textOption("Name of a single device to notify."),
  title: textOption("Title of the notification. Default: the name of the application."),
  url: textOption("URL to include in the notification."),
  "url-title": textOption("Label for the URL."),
  sound: textOption("Name of the notification sound."),
});

const PROPERTIES: TextProperties = {
  userKey: ["user-key", "Key of the user or group to notify."],
  device: ["device", "Name of a single device to notify."],
  title: ["title", "Title of the notification."],
  uRL: ["url", "URL to include in the notification."],
  uRLTitle: ["url-title", "Label for the URL."],
  sound: ["sound", "Name of the notification sound."],
};

export const pushover = defineHandler<Static<typeof options>>({
  kind: "pushover",
  doc: "Sends a Pushover message.",
  options,
  external: true,
  test: {
    options: () => ({
      "user-key": "",
      message: "test pushover message",
      device: "",
      title: "",
      url: "",
      "url-title": "",
      sound: "",
      level: "CRITICAL",
    }),
    run: sendsEvent((given) => ({
      options: {
        "user-key": given.text("user-key"),
        device: given.text("device"),
        title: given.text("title"),
        url: given.text("url"),
        "url-title": given.text("url-title"),
        sound: given.text("sound"),
      },
      event: { message: given.text("message"), level: testLevel(given.text("level")) },
    })),
  },
  tick: {
    property: handlerProperty(
      "pushover",
      "*pipeline.PushoverHandler",
      "Sends events to Pushover.",
      textProperties(PROPERTIES),
    ),
    optionsOf: (call) => textOptions(call, PROPERTIES),
  },
  open: (given, services) =>
    serviceHandler(
      services,
      { contract: CONTRACT, section: "pushover", given },
      (section, { event }) => {
        const { maxLengths } = CONTRACT;
        const token = section.text("token");
        const user = firstText(given["user-key"], section.text("user-key"));
        const form = new URLSearchParams({
          token,
          user,
          message: truncate(event.message, maxLengths.message),
          priority: PRIORITIES[event.level],
        });
        const extras = {
          device: given.device,
          title: truncate(given.title ?? "", maxLengths.title),
          // Omit an overlong URL, because a truncated one is useless.
          url: (given.url ?? "").length > maxLengths.url ? "" : given.url,
          url_title: truncate(given["url-title"] ?? "", maxLengths.url_title),
          sound: given.sound,
        };
        for (const [key, text] of Object.entries(extras)) {
          if (text !== undefined && text !== "") form.set(key, text);
        }
        form.sort();
        return {
          url: section.text("url"),
          headers: { "Content-Type": "application/x-www-form-urlencoded" },
          body: form.toString(),
          secrets: [token, user],
        };
      },
    ),
});

/** Pushover priorities by level: silent, quiet, normal and high. */
const PRIORITIES: Readonly<Record<Level, string>> = { 0: "-2", 1: "-1", 2: "0", 3: "1" };

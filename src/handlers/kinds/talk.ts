/** `talk`: a JianLiao message. It has no options; whatever is given is ignored. */

import { defineHandler } from "#alert/handler.ts";
import { IGNORED_OPTIONS } from "#alert/options.ts";
import { handlerProperty } from "../options/tick-options.ts";
import { sendsEvent } from "../self-test.ts";
import { type Contract, serviceHandler, sortedJsonBody } from "../service-handler.ts";

const CONTRACT: Contract = { service: "Talk", account: ["url"] };

export const talk = defineHandler<unknown>({
  kind: "talk",
  doc: "Posts the message to Talk.",
  options: IGNORED_OPTIONS,
  external: true,
  test: {
    options: () => ({ title: "testTitle", text: "test talk text" }),
    run: sendsEvent((given) => ({
      event: { id: given.text("title"), message: given.text("text") },
    })),
  },
  tick: {
    property: handlerProperty("talk", "*pipeline.TalkHandler", "Sends events to Talk.", []),
    optionsOf: () => ({}),
  },
  open: (_given, services) =>
    serviceHandler(
      services,
      { contract: CONTRACT, section: "talk", given: {} },
      (section, { event }) => ({
        url: section.text("url"),
        body: sortedJsonBody({
          authorName: section.text("author_name"),
          text: event.message,
          title: event.id,
        }),
      }),
    ),
});

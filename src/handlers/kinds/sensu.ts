/** `sensu`: sends a check result over TCP to the Sensu client, which replies `ok`. */

import type { Static } from "@sinclair/typebox";
import { type Delivery, defineHandler, type HandlerServices } from "#alert/handler.ts";
import type { Level } from "#alert/level.ts";
import { mapOption, optionsSchema, textOption, textsOption } from "#alert/options.ts";
import { type Outcome, SENT } from "#alert/outcome.ts";
import { Calls } from "#engine/calls.ts";
import { list, method } from "#engine/properties.ts";
import {
  optionTemplate,
  rejectingTemplateErrors,
  renderOption,
  renderTexts,
  textsIn,
} from "../options/option-template.ts";
import { enabledSection, NOT_ENABLED, type SectionReader } from "../options/section-reader.ts";
import {
  defined,
  handlerProperty,
  type TextProperties,
  textOptions,
  textPairs,
  textProperties,
} from "../options/tick-options.ts";
import { sendsEvent, testLevel } from "../self-test.ts";
import { firstList, firstText, sortedJsonBody } from "../service-handler.ts";
import { sendTcp } from "../tcp-sender.ts";
import { sensuName } from "./sensu-name.ts";

const options = optionsSchema({
  source: textOption("Source. Supports templates. Default: from the configuration."),
  handlers: textsOption("Sensu handlers. Supports templates. Default: from the configuration."),
  metadata: mapOption(
    "Additional properties of the check result. String values support templates.",
  ),
});

type SensuOptions = Static<typeof options>;

const PROPERTIES: TextProperties = {
  source: ["source", "Source. Supports templates."],
};

export const sensu = defineHandler<SensuOptions>({
  kind: "sensu",
  doc: "Sends a check result to Sensu.",
  options,
  external: true,
  keepsIncidents: true,
  test: {
    options: () => ({
      name: "testName",
      source: "Kapacitor",
      output: "testOutput",
      handlers: [],
      metadata: {},
      level: "CRITICAL",
    }),
    run: sendsEvent((given) => ({
      options: {
        source: given.text("source"),
        handlers: given.texts("handlers"),
        metadata: given.map("metadata"),
      },
      event: {
        id: given.text("name"),
        message: given.text("output"),
        level: testLevel(given.text("level")),
      },
    })),
  },
  tick: {
    property: handlerProperty("sensu", "*pipeline.SensuHandler", "Sends events to Sensu.", [
      ...textProperties(PROPERTIES),
      list("handlers", "string", "Sensu handlers."),
      method("metadata", ["string", "any"], "Adds a property to the check result."),
    ]),
    optionsOf: (call) => ({
      ...textOptions(call, PROPERTIES),
      ...defined({
        handlers: new Calls(call.calls).strings("handlers"),
        metadata: textPairs(call, "metadata"),
      }),
    }),
  },
  templates: ({ source, handlers = [], metadata = {} }) => ({
    source,
    ...Object.fromEntries(handlers.map((text, i) => [`handler ${i}`, text])),
    ...textsIn(metadata),
  }),
  open: (given, services) => ({
    receiver: () => JSON.stringify(["sensu", enabledSection(services, "sensu")?.text("addr")]),
    send: (delivery, signal) =>
      rejectingTemplateErrors(async () => {
        const section = enabledSection(services, "sensu");
        return section === undefined
          ? NOT_ENABLED
          : send(services, { given, section, delivery }, signal);
      }),
  }),
});

async function send(
  services: HandlerServices,
  what: {
    readonly given: SensuOptions;
    readonly section: SectionReader;
    readonly delivery: Delivery;
  },
  signal: AbortSignal,
): Promise<Outcome> {
  const { given, section, delivery } = what;
  const { event } = delivery;
  const render = (text: string): string => renderOption(optionTemplate("sensu", text), delivery);
  const source = firstText(given.source, section.text("source"));
  const handlers = firstList(given.handlers, section.texts("handlers")).map(render);
  const result = {
    ...renderTexts(given.metadata ?? {}, render),
    handlers: handlers.length === 0 ? null : handlers,
    name: sensuName(event.id),
    output: event.message,
    source: render(source),
    status: STATUSES[event.level],
  };
  const data = sortedJsonBody(result);
  return sendTcp(
    services,
    { address: section.text("addr"), data, reply: { complete: isOk, toOutcome: outcomeOfReply } },
    signal,
  );
}

const STATUSES: Readonly<Record<Level, number>> = { 0: 0, 1: 0, 2: 1, 3: 2 };

const isOk = (reply: string): boolean => reply.trim() === "ok";

function outcomeOfReply(reply: string): Outcome {
  if (isOk(reply)) return SENT;
  // An empty reply means that the connection was lost. Any other reply is an error about this
  // result.
  return reply === ""
    ? { kind: "retry", error: "sensu closed the connection without a reply" }
    : { kind: "rejected", error: `sensu communication error: ${reply.slice(0, 256)}` };
}

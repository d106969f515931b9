/**
 * Kinds whose options are texts: each is a template, and overrides the section's key of the same name. Such a kind says its
 * options once, for topic handlers, scripts and the self-test, and what its request is.
 */

import { handlerTemplateData } from "#alert/data.ts";
import type { AlertEvent } from "#alert/event.ts";
import { type Delivery, defineHandler, type HandlerKind } from "#alert/handler.ts";
import { templateFlaws } from "#alert/handler-templates.ts";
import { optionsSchema, textOption } from "#alert/options.ts";
import { optionTemplate, renderOption, renderOr } from "./options/option-template.ts";
import { SectionReader, sectionElements } from "./options/section-reader.ts";
import {
  handlerProperty,
  type TextProperties,
  textOptions,
  textProperties,
} from "./options/tick-options.ts";
import { sendsEvent, testLevel } from "./self-test.ts";
import {
  type Contract,
  firstText,
  type ServiceRequest,
  serviceHandler,
} from "./service-handler.ts";

export interface TextKind {
  /** Also the section's name. */
  readonly kind: string;
  readonly doc: string;
  /** The TICKscript property that opens it. */
  readonly property: string;
  readonly properties: TextProperties;
  readonly contract: Contract;
  /** See `HandlerKind`. */
  readonly groupsItself?: true;
  readonly hasAckButton?: true;
  /** The request, or the same for several receivers, one of which is enough. */
  build(ask: Ask, delivery: Delivery, section: SectionReader, nowMs: number): Requests;
  /** See `Handler`. */
  remindMs?(section: SectionReader): number;
}

type Requests = ServiceRequest | readonly ServiceRequest[] | ReturnType<typeof refused>;

/** An option of the handler or, where it has none, the section's; rendered for the event, or for another one. */
export type Ask = (option: string, event?: AlertEvent) => string;

type Texts = Readonly<Record<string, string>>;

/** The outcome for an event that cannot be sent with these options. */
export function refused(error: string): { readonly kind: "rejected"; readonly error: string } {
  return { kind: "rejected", error };
}

export function textKind(what: TextKind): HandlerKind {
  const { kind, doc, property, properties, contract } = what;
  const options = Object.values(properties);
  const goType = `*pipeline.${property[0]?.toUpperCase()}${property.slice(1)}Handler`;
  return defineHandler<Texts>({
    kind,
    doc,
    external: true,
    globalSection: kind,
    ...(what.groupsItself === undefined ? {} : { groupsItself: true }),
    ...(what.hasAckButton === undefined ? {} : { hasAckButton: true }),
    options: optionsSchema(
      Object.fromEntries(
        options.map(([name, text]) => [
          name,
          textOption(`${text} Supports templates. Default: from the configuration.`),
        ]),
      ),
    ),
    test: {
      options: (services) => {
        const [section] = sectionElements(services, kind);
        // A webhook's address is its password; empty means the section's.
        const own = options.map(([name]) => [
          name,
          name === "url" ? "" : (section?.text(name) ?? ""),
        ]);
        return { ...Object.fromEntries(own), message: `test ${kind} message`, level: "CRITICAL" };
      },
      run: sendsEvent((given) => ({
        options: Object.fromEntries(options.map(([name]) => [name, given.text(name)])),
        event: { message: given.text("message"), level: testLevel(given.text("level")) },
      })),
    },
    tick: {
      property: handlerProperty(property, goType, doc, textProperties(properties)),
      optionsOf: (call) => textOptions(call, properties),
    },
    templates: (given) => given,
    flaws(given, services) {
      const [section] = sectionElements(services, kind);
      const own = options.filter(([name]) => firstText(given[name]) === "");
      return templateFlaws(
        Object.fromEntries(own.map(([name]) => [`[${kind}] ${name}`, section?.text(name)])),
      );
    },
    open(given, services) {
      const handler = serviceHandler(
        services,
        { contract, section: kind, given },
        (section, delivery) => {
          const ask: Ask = (option, event = delivery.event) => {
            const of = { ...delivery, event };
            const own = given[option] ?? "";
            const usual = (): string =>
              renderOption(optionTemplate(option, section.text(option)), of);
            if (own === "") return usual();
            const data = handlerTemplateData(of);
            return renderOr(optionTemplate(option, own), data, of, undefined) ?? usual();
          };
          return what.build(ask, delivery, section, services.clock.now().ms);
        },
      );
      const { remindMs } = what;
      if (remindMs === undefined) return handler;
      const sectionNow = () => sectionElements(services, kind)[0] ?? new SectionReader({});
      return { ...handler, remindMs: () => remindMs(sectionNow()) };
    },
  });
}

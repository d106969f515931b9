/**
 * Options of handlers that are templates: whether they compile, and what of them can never work.
 *
 * Data of the samples has what every event has, and neither tags nor fields: whoever names one of those may be right.
 */

import { errorMessage } from "#lib/errors.ts";
import type { TemplateFunctions } from "#template/functions.ts";
import { parseTextTemplate, staticTemplateErrors } from "#template/template.ts";
import type { GoStruct } from "#template/values.ts";
import { handlerTemplateData, postTemplateData } from "./data.ts";
import type { AlertEvent } from "./event.ts";
import type { Delivery } from "./handler.ts";
import { CRITICAL, OK } from "./level.ts";

/** A template that sees other data than most options do. */
export interface OtherTemplate {
  readonly text: string | undefined;
  readonly sees: GoStruct;
  readonly functions?: TemplateFunctions;
}

/** Templates by what people call their place: `url`, `service 0`. */
export type HandlerTemplates = Readonly<Record<string, string | undefined | OtherTemplate>>;

/** The first one that does not compile, in its own words. */
export function templateProblem(templates: HandlerTemplates): string | undefined {
  for (const [name, given] of Object.entries(templates)) {
    const { text = "", functions = {} } = otherOf(given);
    try {
      parseTextTemplate(text, { name, functions });
    } catch (error) {
      return errorMessage(error);
    }
  }
  return undefined;
}

/** Mistakes that fail whatever the event: the default takes their place. */
export function templateFlaws(templates: HandlerTemplates): readonly string[] {
  return Object.entries(templates).flatMap(([name, given]) => {
    const { text = "", sees = OPTION_SAMPLE, functions = {} } = otherOf(given);
    return staticTemplateErrors(text, sees, { name, functions }).map((error) => error.message);
  });
}

function otherOf(given: string | undefined | OtherTemplate): Partial<OtherTemplate> {
  return typeof given === "object" ? given : { text: given };
}

const SAMPLE_EVENT: AlertEvent = {
  topic: "",
  id: "",
  message: "",
  details: "",
  time: { ms: 0, ns: 0 },
  duration: 0,
  level: CRITICAL,
  name: "",
  taskName: "",
  category: "",
  group: "",
  tags: {},
  fields: {},
  recoverable: true,
  hops: 0,
  series: [{ name: "", tags: {}, columns: [], values: [[]] }],
};

export const SAMPLE_DELIVERY: Delivery = { event: SAMPLE_EVENT, previousLevel: OK };

const OPTION_SAMPLE = handlerTemplateData(SAMPLE_DELIVERY);

/** The data of templates of whole bodies and addresses. */
export const BODY_SAMPLE = postTemplateData(SAMPLE_DELIVERY);

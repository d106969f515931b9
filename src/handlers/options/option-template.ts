/**
 * Options that are templates: checked when the handler is made, parsed once, rendered per event.
 */

import { handlerTemplateData } from "#alert/data.ts";
import type { Delivery } from "#alert/handler.ts";
import type { Outcome } from "#alert/outcome.ts";
import type { TemplateFunctions } from "#template/functions.ts";
import { parseTextTemplate, type Template } from "#template/template.ts";
import { TemplateError } from "#template/template-error.ts";

/**
 * A parsed option; a text without actions costs nothing to render. One that does not compile fits no event: it may come from the
 * configuration, or from disk.
 */
export function optionTemplate(
  name: string,
  text: string,
  functions: TemplateFunctions = {},
): Template {
  if (!text.includes("{{")) return { render: () => text };
  try {
    return parseTextTemplate(text, { name, functions });
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    return {
      render: () => {
        throw error;
      },
    };
  }
}

/** Renders against the usual data of handler templates. `otherwise`: the text where the template does not fit. */
export function renderOption(template: Template, delivery: Delivery, otherwise = ""): string {
  return renderOr(template, handlerTemplateData(delivery), delivery, otherwise);
}

/** The same against other data. An alert with another text than its author wanted is better than none. */
export function renderOr<Otherwise>(
  template: Template,
  data: unknown,
  { misfit }: Delivery,
  otherwise: Otherwise,
): string | Otherwise {
  try {
    return template.render(data);
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    misfit?.(error.message);
    return otherwise;
  }
}

/** Runs code that renders; a template that does not fit the event is a rejection. */
export async function rejectingTemplateErrors(run: () => Promise<Outcome>): Promise<Outcome> {
  try {
    return await run();
  } catch (error) {
    if (error instanceof TemplateError) return { kind: "rejected", error: error.message };
    throw error;
  }
}

/** The texts of a map of any values: those that are templates. */
export function textsIn(map: Readonly<Record<string, unknown>>): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(map).filter((entry): entry is [string, string] => typeof entry[1] === "string"),
  );
}

/** The map with every text rendered. */
export function renderTexts(
  map: Readonly<Record<string, unknown>>,
  render: (text: string, name: string) => string,
): Readonly<Record<string, unknown>> {
  const texts = Object.entries(textsIn(map)).map(([key, text]) => [key, render(text, key)]);
  return { ...map, ...Object.fromEntries(texts) };
}

/**
 * Message templates: Go's `text/template` and `html/template` as users of alerts know them.
 *
 * Parse once when a task or handler starts, render per event. The HTML form escapes every printed value by
 * the context it stands in (text, attribute, URL, script, style); its mistakes show at parse time.
 */

import { BUILTINS, type TemplateFunctions } from "./functions.ts";
import { escapeTrees } from "./html/html-escape.ts";
import { parseTrees } from "./parse.ts";
import { compileProgram } from "./run.ts";
import { TemplateError } from "./template-error.ts";

export interface Template {
  /**
   * `variables`: values of those that it was parsed with. Throws `TemplateError` when the data does not fit the template or a
   * bound is passed.
   */
  render(data: unknown, variables?: readonly unknown[]): string;
}

export interface TemplateOptions {
  /** Name in error texts; default `template`. */
  readonly name?: string;
  /** Functions besides the built-in ones, e.g. `JSON_FUNCTIONS`. */
  readonly functions?: TemplateFunctions;
  /** Names of variables that every execution is given, e.g. `$labels`. */
  readonly variables?: readonly string[];
}

/** Errors while running that do not depend on the data, but on the names in the template and their use. */
const CERTAIN =
  /can't evaluate field|wrong number of args|incompatible types for comparison|has arguments but cannot|can't give argument|unknown time zone "[^"]/;

/**
 * Mistakes that show whenever their place is reached, whatever the data; `sample` has all that is always there, and neither
 * tags nor fields. The first one alone where the template does not compile.
 */
export function templateMistakes(
  source: string,
  sample: unknown,
  { isHtml = false, ...options }: TemplateOptions & { readonly isHtml?: boolean } = {},
  variables: readonly unknown[] = [],
): readonly string[] {
  if (!source.includes("{{")) return [];
  const mistakes = new Set<string>();
  try {
    if (isHtml) parseHtmlTemplate(source, options);
    const { name = "template" } = options;
    const functions = { ...BUILTINS, ...options.functions };
    const trees = parseTrees(name, source, new Set(Object.keys(functions)), options.variables);
    const onError = ({ message }: TemplateError): void => {
      if (CERTAIN.test(message)) mistakes.add(message);
    };
    compileProgram({ name, source, trees, functions, onError }).run(sample, variables);
  } catch (error) {
    if (error instanceof TemplateError) return [error.message];
    throw error;
  }
  return [...mistakes];
}

/** Throws `TemplateError` with Go's text. */
export function parseTextTemplate(source: string, options: TemplateOptions = {}): Template {
  const { name = "template" } = options;
  const functions = { ...BUILTINS, ...options.functions };
  const trees = parseTrees(name, source, new Set(Object.keys(functions)), options.variables);
  const program = compileProgram({ name, source, trees, functions });
  return { render: (data, variables) => program.run(data, variables) };
}

/** The same with contextual HTML escaping. */
export function parseHtmlTemplate(source: string, options: TemplateOptions = {}): Template {
  const { name = "template" } = options;
  const functions = { ...BUILTINS, ...options.functions };
  const parsed = parseTrees(name, source, new Set(Object.keys(functions)));
  const trees = escapeTrees(name, source, parsed);
  const program = compileProgram({ name, source, trees, functions });
  return { render: (data) => program.run(data) };
}

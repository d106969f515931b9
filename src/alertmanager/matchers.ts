/** The label matchers of routes and inhibition rules. A missing label equals the empty string. */

import { compareBytes } from "#lib/formats/json.ts";
import { compileRegex } from "#tick/lambda/regex.ts";
import type { Labels } from "./notification.ts";

/** In the order in which Alertmanager sorts them. */
const OPERATORS = ["=", "!=", "=~", "!~"] as const;
export type Operator = (typeof OPERATORS)[number];

export class Matcher {
  readonly name: string;
  readonly operator: Operator;
  readonly value: string;
  readonly #test: (text: string) => boolean;

  /** Throws `Error` for an invalid regular expression. */
  constructor(name: string, operator: Operator, value: string) {
    this.name = name;
    this.operator = operator;
    this.value = value;
    const isNegated = operator.startsWith("!");
    const regex = operator.endsWith("~") ? compileRegex(`^(?:${value})$`) : undefined;
    this.#test = (text) => (regex === undefined ? text === value : regex.test(text)) !== isNegated;
  }

  matches(labels: Labels): boolean {
    return this.#test(labelValue(labels, this.name));
  }

  /** Alertmanager's form, which is part of group keys. */
  toString(): string {
    const { name, operator, value } = this;
    const quoted = (text: string): string =>
      `"${text.replace(/["\\\n]/g, (char) => (char === "\n" ? "\\n" : `\\${char}`))}"`;
    return `${/[\s{}!=~,\\"'`]/.test(name) ? quoted(name) : name}${operator}${quoted(value)}`;
  }
}

export function labelValue(labels: Labels, name: string): string {
  return Object.hasOwn(labels, name) ? (labels[name] ?? "") : "";
}

export function matchesAll(matchers: readonly Matcher[], labels: Labels): boolean {
  for (const matcher of matchers) if (!matcher.matches(labels)) return false;
  return true;
}

export function compareMatchers(a: Matcher, b: Matcher): number {
  return (
    compareBytes(a.name, b.name) ||
    compareBytes(a.value, b.value) ||
    OPERATORS.indexOf(a.operator) - OPERATORS.indexOf(b.operator)
  );
}

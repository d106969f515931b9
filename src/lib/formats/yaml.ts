/**
 * Parses YAML 1.1, which existing user files rely on: `yes` and `off` are booleans, and `0640` is
 * octal.
 *
 * Unlike in 1.1, dates and `12:30` stay strings, and keys such as `on` keep their name. For
 * duplicate keys, the last wins. The result is JSON-compatible, with bigints for integers beyond
 * 2^53.
 */

import type { Scalar, YAMLParseError } from "yaml";
import { YAML_ALIASES_MAX, YAML_DEPTH_MAX, YAML_PIECE_LENGTH } from "../limits.ts";

/** Loaded lazily, because it takes half a megabyte and most servers read no YAML. */
export const yamlLibrary = (): typeof import("yaml") => require("yaml");

/** Rules for files of a known kind. */
export interface YamlRules {
  /** Top-level keys whose values are always strings, so that `id: 0640` is not a number. */
  readonly texts: readonly string[];
  /** Keys of any `options` map whose values are always strings. */
  readonly optionTexts?: readonly string[];
}

/**
 * Throws with a line and column for invalid YAML. With `rules`, it also throws for a value that
 * parses as a comment, as in `channel: #ops`.
 */
export function parseYaml(text: string, rules?: YamlRules): unknown {
  const { isPair, isScalar, parseDocument, visit } = yamlLibrary();
  const isOption = (path: readonly unknown[]): boolean => {
    const parent = path.at(-2);
    return isPair(parent) && String(parent.key).toLowerCase() === "options";
  };
  const document = parseDocument(text, {
    schema: "yaml-1.1",
    merge: true,
    uniqueKeys: false,
    intAsBigInt: true,
    customTags: (tags) =>
      tags.filter((tag) => typeof tag === "string" || (tag.format !== "TIME" && tag.tag !== TIME)),
  });
  const [error] = document.errors;
  if (error !== undefined) throw new Error(hintFor(text, error) ?? yamlMessage(error));
  visit(document, {
    Pair(_, { key, value }, path) {
      if (isScalar(key) && typeof key.value === "boolean") key.value = key.source;
      if (rules === undefined || !isScalar(key) || !isScalar(value)) return;
      checkComment(text, key, value);
      const name = String(key.value).toLowerCase();
      const isText =
        (isOption(path) && rules.optionTexts?.includes(name)) ||
        (path.length === 2 && rules.texts.includes(name));
      if (isText && value.value !== null && typeof value.value !== "string")
        value.value = value.source;
    },
  });
  return plain(document.toJS({ maxAliasCount: YAML_ALIASES_MAX }));
}

/**
 * Parses a large file in steps, because the parser takes about 1 ms per kilobyte and 100 times the
 * text's size in memory. Only a plain top-level map can be split. Anything else is parsed in one
 * step.
 */
export function* parseYamlInPieces(text: string): Generator<undefined, unknown> {
  if (text.length <= YAML_PIECE_LENGTH || !isDivisible(text)) return parseYaml(text);
  const whole: Record<string, unknown> = {};
  for (let at = 0; at < text.length; ) {
    const end = endOfPiece(text, at);
    let piece: unknown;
    try {
      piece = parseYaml(text.slice(at, end));
    } catch {
      // Either the split was inside a value or the file is invalid. Parsing it whole handles both.
      return parseYaml(text);
    }
    if (typeof piece === "object" && piece !== null) Object.assign(whole, piece);
    else if (piece !== null) return parseYaml(text);
    at = end;
    yield;
  }
  return whole;
}

/**
 * True if the text is a top-level map without anchors, aliases, directives or multiple documents.
 */
function isDivisible(text: string): boolean {
  return !/(^|[\s[{,])[&*]\S|<<|^(---|\.\.\.|%|\?|\{|\[)/m.test(text);
}

/** Returns the start of the first top-level key after `YAML_PIECE_LENGTH` characters. */
function endOfPiece(text: string, at: number): number {
  const key = /\n(?=[\p{L}\p{N}_][^\n:]*:(?:[ \n]|$))/gu;
  key.lastIndex = at + YAML_PIECE_LENGTH;
  const found = key.exec(text);
  return found === null ? text.length : found.index + 1;
}

/**
 * Throws if a value starts with `#` and is thus parsed as a comment. An intended comment has a
 * space after the `#`.
 */
function checkComment(text: string, key: Scalar, value: Scalar): void {
  const end = key.range?.[1];
  if (value.value !== null || end === undefined) return;
  const comment = /^:[ \t]+(#[^\s#][^\n]*)/.exec(
    text.slice(end, text.indexOf("\n", end) + 1 || undefined),
  );
  if (comment === null) return;
  const line = text.slice(0, end).split("\n").length;
  const [, hidden = ""] = comment;
  throw new Error(
    `line ${line}: ${key.value} is empty, because YAML takes ${hidden} for a comment; write '${hidden.trimEnd()}'`,
  );
}

/** Returns a friendlier message for the most common syntax errors. */
function hintFor(text: string, { code, linePos }: YAMLParseError): string | undefined {
  const [{ line }] = linePos ?? [{ line: 1 }];
  if (code === "MULTIPLE_DOCS")
    return `line ${line}: a second definition begins behind ---; give each a file of its own`;
  const written = (text.split("\n")[line - 1] ?? "").trim();
  const [, key = "", value = ""] = /^(?:- )?([\w-]+):\s+(\S.*)$/.exec(written) ?? [];
  if (code === "BLOCK_AS_IMPLICIT_KEY" && value.includes(": "))
    return `line ${line}: a text with a colon needs quotes; write ${key}: ${quoted(value)}`;
  if (code !== "UNEXPECTED_TOKEN" || !/^(["']).*\1./.test(value)) return undefined;
  // Suggest parentheses for a match expression, which leave its quotes intact.
  const whole = key === "match" ? `(${value})` : quoted(value);
  return `line ${line}: the value ends at its second quote, and more follows; write ${key}: ${whole}`;
}

function quoted(value: string): string {
  // Treat a quote in the middle as an apostrophe.
  const inner = /^'([^']*'[^']*)'$/.exec(value)?.[1] ?? value;
  return `'${inner.replaceAll("'", "''")}'`;
}

const TIME = "tag:yaml.org,2002:timestamp";

/** Returns the first line of the library's message, without the source excerpt. */
export function yamlMessage({ message }: Error): string {
  const [first = ""] = message.split("\n");
  return first.replace(/:$/, "").replace("Maximum call stack size exceeded.", tooDeep());
}

export function tooDeep(): string {
  return `more than ${YAML_DEPTH_MAX} lists or maps inside one another, or an alias that stands for itself`;
}

/**
 * Integers are parsed as bigints to preserve their digits. This converts the safe ones back to
 * numbers.
 */
function plain(value: unknown, depth = 0): unknown {
  if (depth > YAML_DEPTH_MAX) throw new Error(tooDeep());
  if (typeof value === "bigint") {
    const number = Number(value);
    return Number.isSafeInteger(number) ? number : value;
  }
  if (typeof value === "number" && !Number.isFinite(value)) {
    throw new Error(`unsupported value: ${value}`);
  }
  if (Array.isArray(value)) return value.map((item) => plain(item, depth + 1));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, member]) => [key, plain(member, depth + 1)]),
  );
}

/**
 * YAML as the files of users were written for: version 1.1, in which `yes` and `off` are booleans and `0640` is octal.
 *
 * Not of 1.1: dates and `12:30` stay texts, and keys such as `on` keep their name. Of equal keys the last one counts.
 * The result is what JSON can hold; integers beyond 2^53 are exact bigints.
 */

import type { Scalar, YAMLParseError } from "yaml";
import { YAML_ALIASES_MAX, YAML_DEPTH_MAX, YAML_PIECE_LENGTH } from "../limits.ts";

/** Loaded with the first file: most daemons read none, and it takes half a megabyte. */
const library = (): typeof import("yaml") => require("yaml");

/** Rules for files of a known kind. */
export interface YamlRules {
  /** Keys of the top level whose values are texts, so that `id: 0640` is not a number. */
  readonly texts: readonly string[];
  /** The same for the keys of a map named `options`, at any depth. */
  readonly optionTexts?: readonly string[];
}

/**
 * Throws `Error` with a line and column for texts that are no YAML; with rules also for a value that YAML takes for a
 * comment, as in `channel: #ops`.
 */
export function parseYaml(text: string, rules?: YamlRules): unknown {
  const { isPair, isScalar, parseDocument, visit } = library();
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
  if (error !== undefined) throw new Error(adviceFor(text, error) ?? yamlMessage(error));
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
 * The same for files of any size, a piece at a step: the parser needs a millisecond for a kilobyte, and a hundred times
 * the text's size. Only a plain list of keys can be divided; whatever else it is, is parsed in one step.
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
      // It goes over the places that look like ends, or it is wrong: then the message needs the whole.
      return parseYaml(text);
    }
    if (typeof piece === "object" && piece !== null) Object.assign(whole, piece);
    else if (piece !== null) return parseYaml(text);
    at = end;
    yield;
  }
  return whole;
}

/** No names that are used elsewhere, no documents, no directives, and it begins with a key. */
function isDivisible(text: string): boolean {
  return !/(^|[\s[{,])[&*]\S|<<|^(---|\.\.\.|%|\?|\{|\[)/m.test(text);
}

/** Behind so many characters, the next line that begins with a key; its first character says so. */
function endOfPiece(text: string, at: number): number {
  const key = /\n(?=[\p{L}\p{N}_][^\n:]*:(?:[ \n]|$))/gu;
  key.lastIndex = at + YAML_PIECE_LENGTH;
  const found = key.exec(text);
  return found === null ? text.length : found.index + 1;
}

/** Throws when a value begins with `#` and so is a comment. People who comment an empty value write a space behind the `#`. */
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

/** Advice for the most common mistakes, because the texts of the library are for programmers. */
function adviceFor(text: string, { code, linePos }: YAMLParseError): string | undefined {
  const [{ line }] = linePos ?? [{ line: 1 }];
  if (code === "MULTIPLE_DOCS")
    return `line ${line}: a second definition begins behind ---; give each a file of its own`;
  const written = (text.split("\n")[line - 1] ?? "").trim();
  const [, key = "", value = ""] = /^(?:- )?([\w-]+):\s+(\S.*)$/.exec(written) ?? [];
  if (code === "BLOCK_AS_IMPLICIT_KEY" && value.includes(": "))
    return `line ${line}: a text with a colon needs quotes; write ${key}: ${quoted(value)}`;
  if (code !== "UNEXPECTED_TOKEN" || !/^(["']).*\1./.test(value)) return undefined;
  // Brackets keep an expression as it is.
  const whole = key === "match" ? `(${value})` : quoted(value);
  return `line ${line}: the value ends at its second quote, and more follows; write ${key}: ${whole}`;
}

function quoted(value: string): string {
  // The quote in the middle is an apostrophe.
  const inner = /^'([^']*'[^']*)'$/.exec(value)?.[1] ?? value;
  return `'${inner.replaceAll("'", "''")}'`;
}

const TIME = "tag:yaml.org,2002:timestamp";

/** The library's message goes on with an excerpt of the file. */
export function yamlMessage({ message }: Error): string {
  const [first = ""] = message.split("\n");
  return first.replace(/:$/, "").replace("Maximum call stack size exceeded.", tooDeep());
}

export function tooDeep(): string {
  return `more than ${YAML_DEPTH_MAX} lists or maps inside one another, or an alias that stands for itself`;
}

/** Whole numbers come as bigints so that none loses digits; small ones become numbers again. */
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

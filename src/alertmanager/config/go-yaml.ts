/**
 * Accepts the invalid YAML that Go's parser accepts, because Alertmanager runs such files.
 *
 * After each syntax error of a known kind, the text is corrected without changing its meaning or
 * its line numbers, and parsed again.
 */

import { LineError, parseYamlTree, type YamlFile } from "#lib/formats/yaml-tree.ts";
import { YAML_REPARSE_LENGTH_MAX } from "#lib/limits.ts";

/** The corrected text, and the offset up to which the correction reaches. */
type Correction = readonly [text: string, end: number];

/** Throws `LineError`. */
export function parseGoYaml(source: string): YamlFile {
  let text = source;
  let previous: { readonly error: LineError; readonly lastLine: number } | undefined;
  for (let parsed = 0; ; parsed += text.length) {
    try {
      return parseYamlTree(text);
    } catch (found) {
      if (!(found instanceof LineError)) throw found;
      // An error in what was just corrected means that a quote or bracket is really missing.
      const error = previous && found.line <= previous.lastLine ? previous.error : found;
      const correction = parsed < YAML_REPARSE_LENGTH_MAX ? correct(text, found) : undefined;
      if (correction === undefined) throw error;
      previous = { error, lastLine: text.slice(0, correction[1]).split("\n").length };
      [text] = correction;
    }
  }
}

/** The library gives several of these errors the same code, so the message tells them apart. */
function correct(text: string, { message, offset: at }: LineError): Correction | undefined {
  if (at === undefined) return undefined;
  const [before, rest] = [text.slice(0, at), text.slice(at)];
  if (message.startsWith("Comments must be separated")) return [`${before} ${rest}`, 0];
  if (message.startsWith("Invalid escape") && rest.startsWith("\\'"))
    return [before + rest.slice(1), 0];
  if (/^Flow \w+ in block collection must be sufficiently indented/.test(message))
    return rest.trim() === "" ? undefined : indented(text, before.lastIndexOf("\n"), at);
  if (!/^Missing closing ["']quote/.test(message)) return undefined;
  const inside = (message.includes('"') ? /^(?:[^"\\]|\\.)*"/s : /^(?:[^']|'')*'/).exec(rest);
  return inside === null ? undefined : indented(text, at, at + inside[0].length);
}

/** Indents the lines that start in a range more deeply than any key before them. */
function indented(text: string, start: number, end: number): Correction {
  const keys = text.slice(0, start).match(/^[ -]*(?=\S+:)/gm) ?? [];
  const indent = " ".repeat(keys.reduce((most, { length }) => Math.max(most, length), 0) + 1);
  const range = text.slice(start, end).replaceAll("\n", `\n${indent}`);
  return [text.slice(0, start) + range + text.slice(end), end];
}

/**
 * TOML into plain tables, with every syntax error and not only the first.
 *
 * The parser stops at an error, so its line is emptied and the rest parsed again. Errors that only follow from another one, such
 * as an open bracket, occur on the very next line: then nothing further is reported.
 */

import { parse, TomlError } from "smol-toml";
import { SYNTAX_MISTAKES_MAX } from "../limits.ts";
import type { Place } from "./locate.ts";
import { tomlAdvice } from "./toml-hints.ts";

export interface SyntaxMistake {
  readonly place: Place;
  readonly what: string;
}

export interface ParsedToml {
  readonly tables: Readonly<Record<string, unknown>>;
  /** The text from which `tables` was parsed: lines with mistakes are empty. */
  readonly text: string;
  readonly mistakes: readonly SyntaxMistake[];
  /** Sections that lack lines, as written; `undefined` when the rest could not be read. */
  readonly incomplete: ReadonlySet<string> | undefined;
}

export function parseToml(text: string): ParsedToml {
  const lines = text.split("\n");
  const mistakes: SyntaxMistake[] = [];
  const incomplete = new Set<string>();
  const emptied = new Set<number>();
  for (;;) {
    const left = lines.join("\n");
    try {
      const tables = parse(left, { integersAsBigInt: "asNeeded" });
      return { tables, text: left, mistakes, incomplete };
    } catch (error) {
      if (!(error instanceof TomlError)) throw error;
      const at = error.line - 1;
      const line = lines[at] ?? "";
      const follows = mistakes.length > 0 && emptied.has(previousWritten(lines, at, emptied));
      if (!follows) mistakes.push({ place: placeOf(error, line), what: whatOf(error, lines, at) });
      if (
        follows ||
        mistakes.length >= SYNTAX_MISTAKES_MAX ||
        /'''|"""/.test(line) ||
        line.trim() === ""
      )
        return { tables: {}, text: "", mistakes, incomplete: undefined };
      incomplete.add(sectionAt(lines, at));
      // A mistake that `tomlAdvice` recognizes ends with its line, so an error in the next line is another mistake.
      const isAlone = tomlAdvice(lines, at, error.message) !== undefined;
      for (const each of linesOf(lines, at)) {
        lines[each] = "";
        if (!isAlone) emptied.add(each);
      }
    }
  }
}

/** The line before that is no blank and no comment, or was emptied. */
function previousWritten(lines: readonly string[], at: number, emptied: ReadonlySet<number>) {
  let before = at - 1;
  while (before > 0 && !emptied.has(before) && /^\s*(#.*)?$/.test(lines[before] ?? "")) before--;
  return before;
}

const HEADER = /^\s*\[\[?\s*["']?([^\]."'\s]*)/;

/** A header that is wrong takes its keys along: they would count for the section before. */
function linesOf(lines: readonly string[], at: number): readonly number[] {
  if (!HEADER.test(lines[at] ?? "")) return [at];
  const next = lines.findIndex((line, i) => i > at && HEADER.test(line));
  const end = next < 0 ? lines.length : next;
  return Array.from({ length: end - at }, (_, i) => at + i);
}

function sectionAt(lines: readonly string[], at: number): string {
  const header = lines.slice(0, at + 1).findLast((line) => HEADER.test(line));
  return HEADER.exec(header ?? "")?.[1] ?? "";
}

/** Of duplicates the parser names the middle of a header, and of others the character behind. */
function placeOf({ line, column }: TomlError, text: string): Place {
  const start = text.length - text.trimStart().length;
  return { line, column: HEADER.test(text) ? start + 1 : Math.min(column, text.length + 1) };
}

const BARE_DURATION = /=\s*(-?\d[\d.]*(?:ns|us|µs|ms|s|m|h)[\w.]*)\s*(?:#.*)?$/;

function whatOf(error: TomlError, lines: readonly string[], at: number): string {
  const line = lines[at] ?? "";
  const header = /^\s*(\[[^\]]+\])\s*(?:#.*)?$/.exec(line)?.[1];
  const before = lines.findIndex((each, i) => i < at && each.trim().startsWith(header ?? "\n"));
  if (before >= 0) return `${header} stands in line ${before + 1} already: put these keys there`;
  const duration = BARE_DURATION.exec(line)?.[1];
  if (duration !== undefined) return `a duration stands in quotes: "${duration}"`;
  const first = error.message.split("\n")[0] ?? "";
  return tomlAdvice(lines, at, first) ?? first.replace(/^Invalid TOML document: /, "");
}

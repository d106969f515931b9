/** From words to the parts of the manual that speak of them. */

import { findTopics } from "./find-topic.ts";
import { PAGES } from "./pages.ts";
import { anchorOf, headingsOf, readable } from "./parts.ts";
import { SYNONYMS } from "./synonyms.ts";

export interface Found {
  /** `operations.md#install`. */
  readonly place: string;
  readonly page: string;
  /** The same as `page` for what stands above the first heading. */
  readonly heading: string;
  /** The line that says most of it, without marks. */
  readonly line: string;
}

const TITLE_WEIGHT = 10;
const OFTEN = 3;
/** Of a question that the first page has in the same words. */
const ASKED_WEIGHT = 100;
const LINE_LENGTH = 160;

/** Reference pages: every option, key and command. They come late, because most people search for how to do something. */
const REFERENCE = /^(handlers|configuration|commands|performance|limits|glossary)\.md/;

/** Nodes have names such as log, window and stats, which mean something else in a whole question. */
const NODE = /^nodes\//;

/** Pages for people who change the code come after all others. */
const INSIDE = /^(decisions|delivery|protocol|storage)\.md/;

/** `migrate` finds `migration`, `ports` finds `port`. */
const ENDING = /(?<=\p{L}{3})(ing|ion|es|ed|e|s)$/u;

/** Small words of questions, which the search leaves out unless there are no others. */
const SMALL =
  /^(a|an|the|i|my|me|we|our|you|your|it|its|is|are|am|do|does|did|how|to|of|in|on|at|by|for|can|should|must|will|want|get|got|what|which|when|where|who|and|or|with|from|this|that|there|have|has)$/i;

/** The sections that `kapacitor help` would show come first, followed by full-text matches. */
export function searchManual(asked: string, atMost = 12): readonly Found[] {
  const named = findTopics(asked).flatMap(({ place }) => {
    const [path = ""] = place.split("#");
    return partsOf(path, readable(PAGES.get(path) ?? ""))
      .filter((part) => part.place === place)
      .map(({ lines, ...found }) => ({ ...found, line: lineFor(lines, []) }));
  });
  const others = searchText(asked, atMost).filter(({ place }) =>
    named.every((one) => one.place !== place),
  );
  return [...named, ...others].slice(0, atMost);
}

/** Sections that contain all the words or, if there are none, at least half of them. */
function searchText(asked: string, atMost: number): readonly Found[] {
  const all = asked.match(/[\p{L}\p{N}_-]+/gu) ?? [];
  const meant = all.filter((word) => !SMALL.test(word));
  const words = meant.length === 0 ? all : meant;
  const stems = words.map((word) => word.replace(ENDING, ""));
  const isQuestion = words.length < all.length;
  const phrase = all.join(" ").toLowerCase();
  const partsOfAll = (some: readonly string[], atLeast = some.length) =>
    partsWith(some, { atMost, atLeast, isQuestion, phrase });
  const exact = partsOfAll(words);
  if (exact.length > 0) return exact;
  const near = partsOfAll(stems);
  return near.length > 0 ? near : partsOfAll(stems, Math.ceil(stems.length / 2));
}

interface Asked {
  readonly atMost: number;
  readonly atLeast: number;
  /** Small words stand between the others. */
  readonly isQuestion: boolean;
  readonly phrase: string;
}

function partsWith(asked: readonly string[], { atMost, atLeast, ...how }: Asked): readonly Found[] {
  if (asked.length === 0) return [];
  const words = asked.map((word) => new RegExp(`(?<![\\p{L}\\p{N}])${word}`, "giu"));
  return [...PAGES]
    .filter(([path]) => path !== "README.md")
    .flatMap(([path, text]) => partsOf(path, readable(text)))
    .map((part) => ({ part, ...weightOf(part, words, how) }))
    .filter(({ found }) => found >= atLeast)
    .sort((a, b) => b.found - a.found || b.weight - a.weight)
    .slice(0, atMost)
    .map(({ part: { lines, ...found } }) => ({ ...found, line: lineFor(lines, words) }));
}

/** The questions that the manual's first page answers, by the place to which it leads. */
const QUESTIONS: ReadonlyMap<string, string> = questionsByPlace(PAGES.get("README.md") ?? "");

function questionsByPlace(text: string): ReadonlyMap<string, string> {
  const [, table = ""] = /^## Common questions$(.*?)^## /ms.exec(text) ?? [];
  const questions = new Map<string, string>();
  for (const [, question = "", answer = ""] of table.matchAll(/^\| (.+?) \| (.+) \|$/gm))
    for (const [, place = ""] of answer.matchAll(/\]\(([^)]+)\)/g))
      questions.set(place, `${questions.get(place) ?? ""} ${question}`);
  return questions;
}

interface Part extends Omit<Found, "line"> {
  readonly lines: readonly string[];
}

function partsOf(path: string, text: string): readonly Part[] {
  const lines = text.split("\n");
  const headings = headingsOf(lines);
  const page = headings[0]?.title ?? path;
  return headings.map(({ level, title, line }, i) => ({
    place: level === 1 ? path : `${path}#${anchorOf(title)}`,
    page,
    heading: title,
    lines: lines.slice(line + 1, headings[i + 1]?.line),
  }));
}

/** `found`: how many of the words are there. */
function weightOf(
  { place, page, heading, lines }: Part,
  words: readonly RegExp[],
  { isQuestion, phrase }: Pick<Asked, "isQuestion" | "phrase">,
): { readonly found: number; readonly weight: number } {
  const also = `${SYNONYMS.get(place)?.join(" ") ?? ""} ${QUESTIONS.get(place) ?? ""}`;
  const title = `${page} ${heading} ${also}`;
  const text = lines.join("\n");
  const weights = words.map((word) => {
    const times = text.match(word)?.length ?? 0;
    return (title.match(word) === null ? 0 : TITLE_WEIGHT) + Math.min(times, OFTEN);
  });
  const isAsked = isQuestion && also.toLowerCase().includes(phrase);
  const sum = weights.reduce((a, b) => a + b, isAsked ? ASKED_WEIGHT : 0);
  const isMeant = words.some((word) => also.match(word) !== null);
  const isLast = (REFERENCE.test(place) || (isQuestion && NODE.test(place))) && !isMeant;
  const found = weights.filter((weight) => weight > 0).length;
  return { found, weight: INSIDE.test(place) ? sum / 100 : isLast ? sum / TITLE_WEIGHT : sum };
}

function lineFor(lines: readonly string[], words: readonly RegExp[]): string {
  const count = (line: string): number => words.filter((word) => line.match(word) !== null).length;
  const first = lines.find((line) => /^[^|`<#]/.test(line)) ?? "";
  const best = lines.reduce((a, b) => (count(b) > count(a) ? b : a), first);
  const plain = best
    .replaceAll("`", "")
    .replace(/\[(\[+.*?\]+|[^\]]*)\]\([^)]*\)/g, "$1")
    .replace(/^\|.*\|$/, (row) => row.slice(1, -1).replace(/ *(?<!\\)\|[ |]*/g, " · "))
    .replaceAll("\\|", "|")
    .trim();
  return plain.length > LINE_LENGTH ? `${plain.slice(0, LINE_LENGTH)}…` : plain;
}

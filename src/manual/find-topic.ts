/** From a word that somebody asks about to what the manual says of it. */

import { MOVED_PAGES } from "./moved.ts";
import { PAGES } from "./pages.ts";
import { anchorOf, headingsOf, readable } from "./parts.ts";

/** A page, or the part of one below a heading. */
export interface Topic {
  /** `handlers.md#slack`. */
  readonly place: string;
  readonly text: string;
}

/** `changeDetect`, `change-detect` and `Change detect` are one name. */
const nameOf = (text: string): string => text.toLowerCase().replace(/[^\p{L}\p{N}/]/gu, "");

/** The page of that name (`window`, `nodes/window`), else every part that has it as heading. */
export function findTopics(word: string): readonly Topic[] {
  const asked = nameOf(word.replace(/\.md$/, ""));
  const moved = [...MOVED_PAGES].find(([path]) => nameOf(path) === `${asked}md`)?.[1];
  const wanted = moved === undefined ? asked : nameOf(moved.replace(/\.md$/, ""));
  const pages = [...PAGES].filter(([path]) => {
    const name = nameOf(path.replace(/\.md$/, ""));
    return name === wanted || name.endsWith(`/${wanted}`);
  });
  if (pages.length > 0) return pages.map(([place, text]) => ({ place, text: readable(text) }));
  const parts = [...PAGES].flatMap(([path, text]) => partsOf(path, text, wanted));
  // Parts on configuration come last: a search for Slack is mostly about sending notifications there.
  const isSetting = ({ place }: Topic): number => Number(place.startsWith("configuration"));
  return parts.toSorted((a, b) => isSetting(a) - isSetting(b));
}

function partsOf(path: string, text: string, wanted: string): Topic[] {
  const lines = readable(text).split("\n");
  const headings = headingsOf(lines);
  return headings
    .filter(({ level, title }) => level > 1 && nameOf(title) === wanted)
    .map(({ level, title, line }) => {
      const end = headings.find((other) => other.line > line && other.level <= level)?.line;
      return { place: `${path}#${anchorOf(title)}`, text: lines.slice(line, end).join("\n") };
    });
}

/** Pages of the manual as HTML, without scripts or requests to other places. All addresses are relative. */

import { anchorOf, headingsOf, readable } from "./parts.ts";
import { searchManual } from "./search.ts";
import { STYLE } from "./style.ts";

/** The path of the search, beside the pages. */
export const SEARCH = "search";

/** Shorter pages are seen at a glance. */
const CONTENTS_MIN = 3;

/** `path` is the page's own below the manual. */
export function htmlPage(text: string, path: string): string {
  const headings = headingsOf(readable(text).split("\n"));
  const parts = headings.filter(({ level }) => level === 2);
  const links = parts.map(({ title }) => link(`#${anchorOf(title)}`, title.replaceAll("`", "")));
  return framed({
    title: headings[0]?.title ?? "Manual",
    top: "../".repeat(path.split("/").length - 1),
    asked: "",
    contents: parts.length < CONTENTS_MIN ? "" : links.join("\n"),
    body: Bun.markdown.html(text, { headings: { ids: true } }),
  });
}

export function searchPage(asked: string): string {
  const found = searchManual(asked, 30).map(({ place, page, heading, line }) => {
    const name = heading === page ? page : `${page}: ${heading}`;
    return `<li>${link(place, name)}<span>${Bun.escapeHTML(line)}</span></li>`;
  });
  const body = found.length === 0 ? "<p>No results found.</p>" : "";
  return framed({
    title: asked === "" ? "Search" : asked,
    top: "",
    asked,
    contents: "",
    body: `<h1>${Bun.escapeHTML(asked)}</h1>${body}<ol class="found">${found.join("\n")}</ol>`,
  });
}

const link = (to: string, text: string): string =>
  `<a href="${Bun.escapeHTML(to)}">${Bun.escapeHTML(text)}</a>`;

interface Framed {
  readonly title: string;
  /** From the page to the manual's other ones: `../`. */
  readonly top: string;
  readonly asked: string;
  readonly contents: string;
  readonly body: string;
}

const ICON = "M0 6h7V0h2v14H7V8H0zM20 6h-7V0h-2v14h2V8h7z";

/** The files that every page loads, by their places below the manual. */
export const ASKED_FOR: ReadonlyMap<string, { readonly type: string; readonly text: string }> =
  new Map([
    ["style.css", { type: "text/css; charset=utf-8", text: STYLE }],
    [
      // Beside the title, as the other pages have it.
      "icon.svg",
      {
        type: "image/svg+xml",
        text: `<svg xmlns="http://www.w3.org/2000/svg" viewBox="-2 -5 24 24"><path d="${ICON}" fill="#00666f"/></svg>`,
      },
    ],
  ]);

function framed({ title, top, asked, contents, body }: Framed): string {
  return `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>${Bun.escapeHTML(title)} · kapacitor</title><link rel="icon" href="${top}icon.svg"><link rel="stylesheet" href="${top}style.css"></head>
<body><header>
<a class="brand" href="${top}../"><svg width="20" height="14" viewBox="0 0 20 14" aria-hidden="true"><path d="${ICON}" fill="currentColor"/></svg>kapacitor</a>
<a href="${top}README.md">Manual</a>
<form action="${top}${SEARCH}" role="search"><input type="search" name="q" required placeholder="Search the manual" aria-label="Search the manual" value="${Bun.escapeHTML(asked)}"></form>
</header>
<div class="sides">${contents === "" ? "" : `<nav aria-label="On this page">\n${contents}\n</nav>`}
<main>
${body}</main></div></body></html>
`;
}

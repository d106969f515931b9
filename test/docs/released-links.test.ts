/** Checks the pages and headings of each release's manual, which it reads from Git's history. */

import { expect, test } from "bun:test";
import { manualResponse } from "#http/static/manual.ts";
import { findTopics } from "#manual/find-topic.ts";
import { headingsOf } from "#manual/parts.ts";
import { commitOf, RELEASED } from "#test/released/releases.ts";

async function pagesOf(release: string) {
  const commit = commitOf(release);
  const paths = await Bun.$`git ls-tree -r --name-only ${commit}:docs`.text();
  const pages = [];
  for (const path of paths.split("\n").filter((one) => one.endsWith(".md"))) {
    const text = await Bun.$`git show ${commit}:docs/${path}`.text();
    pages.push({ path, headings: headingsOf(text.split("\n")) });
  }
  expect(pages.length).toBeGreaterThan(20);
  return pages;
}

const responses = new Map();

/** Renders each page once, because the releases have thousands of headings. */
function responseOf(path: string) {
  return responses.getOrInsertComputed(path, async () => {
    const response = await manualResponse("GET", { path: `/docs/${path}`, query: "" });
    return { location: response.headers.get("location"), html: await response.text() };
  });
}

/** Follows a redirect as a browser does: its fragment replaces the fragment of the link. */
async function opens(path: string, anchor?: string): Promise<boolean> {
  const { html, location } = await responseOf(path);
  const [target, fragment = anchor] = location?.split("#") ?? [];
  if (target !== undefined) return opens(target, fragment);
  return html.includes(anchor === undefined ? "<h1" : `id="${anchor}"`);
}

// The first release had no manual.
test.each(RELEASED.slice(1))("every page of %s is a link and a help topic", async (release) => {
  for (const { path } of await pagesOf(release)) {
    expect(await opens(path), path).toBe(true);
    expect(findTopics(path.replace(".md", "")), path).not.toBeEmpty();
  }
});

// The manual was rewritten for 1.1.0, and links to older sections open the top of their page.
test.each(RELEASED.slice(3))("every section of %s is a link and a help topic", async (release) => {
  const broken = [];
  for (const { path, headings } of await pagesOf(release)) {
    for (const { title, level } of headings) {
      const html = Bun.markdown.html(`# ${title}`, { headings: { ids: true } });
      const [, anchor] = /id="(.*?)"/.exec(html);
      if (findTopics(title).length === 0) broken.push(`help ${title}`);
      if (level > 1 && !(await opens(path, anchor))) broken.push(`${path}#${anchor}`);
    }
  }
  expect(broken).toEqual([]);
});

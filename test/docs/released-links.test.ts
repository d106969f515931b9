/**
 * Checks the pages and headings of each release's manual, which it reads from Git's history, and
 * the links to the manual that the product shows.
 */

import { expect, test } from "bun:test";
import { COMMANDS } from "#cli/commands/registry.ts";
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

/** Distinct matches in the source of a release, or of the work tree. */
async function matchesInSource(pattern: string, release?: string): Promise<string[]> {
  const commit = release === undefined ? [] : [commitOf(release)];
  const paths = ["src", ":!src/manual"];
  const text = await Bun.$`git grep -ohP ${pattern} ${commit} -- ${paths}`.nothrow().text();
  return [...new Set(text.match(/.+/g))];
}

/** A page in a URL, at the start of a string as in the web UI's table, or in a Markdown link. */
const PAGE_LINK = String.raw`(?<=docs/|\["|\]\()[a-z][a-z/-]*\.md(#[a-z0-9-]+)?`;
const HELP_TOPIC = "(?<=kapacitor help )[a-z][a-z-]+";

test.each([
  ["the work tree", undefined],
  ...RELEASED.slice(3).map((release) => [release, release]),
])("the messages, health alerts and web UI of %s link to what exists", async (_, release) => {
  const links = await matchesInSource(PAGE_LINK, release);
  expect(links.length).toBeGreaterThan(10);
  const broken = [];
  for (const link of links) {
    const [path, anchor] = link.split("#");
    if (!(await opens(path, anchor).catch(() => false))) broken.push(link);
  }
  for (const topic of await matchesInSource(HELP_TOPIC, release)) {
    const isCommand = COMMANDS.some(({ name }) => name === topic);
    if (!isCommand && findTopics(topic).length === 0) broken.push(`help ${topic}`);
  }
  expect(broken).toEqual([]);
});

/** `help TOPIC`: a page of the manual in the terminal, or as the Markdown that it is when something else reads it. */

import type { CliEnvironment } from "./environment.ts";

const COLUMNS_MAX = 100;

/** False when the manual says nothing of it. */
export async function showManual(word: string, environment: CliEnvironment): Promise<boolean> {
  const { findTopics } = await import("#manual/find-topic.ts");
  const topics = findTopics(word);
  if (topics.length === 0) return false;
  const text = topics.map((topic) => topic.text.trimEnd()).join("\n\n");
  if (!environment.outIsTerminal) {
    environment.out(`${text}\n`);
    return true;
  }
  const columns = Math.min(environment.columns ?? COLUMNS_MAX, COLUMNS_MAX);
  await environment.page(Bun.markdown.ansi(text, { columns }));
  return true;
}

const MENTIONS_MAX = 6;

/** `Example` is a heading of many pages; whoever asks for `slack` gets handler and configuration. */
const ALIKE_MAX = 2;

/** Finds places where the manual mentions a word, for words after which no part of it is named. */
export async function mentionsOf(word: string): Promise<readonly string[]> {
  const [{ findTopics }, { searchManual }] = await Promise.all([
    import("#manual/find-topic.ts"),
    import("#manual/search.ts"),
  ]);
  const told = new Map<string, string>();
  for (const { place, page, heading, line } of searchManual(word, 2 * MENTIONS_MAX)) {
    const name = heading.toLowerCase().replace(/[^\p{L}\p{N}\s-]/gu, "");
    const named = findTopics(name);
    const leadsThere = named.length <= ALIKE_MAX && named.some((one) => one.place === place);
    const topic = leadsThere ? name : place.replace(/\.md.*/, "");
    const where = heading === page ? page : `${page}, ${heading}`;
    if (!told.has(topic)) told.set(topic, `${where}${line === "" ? "" : `: ${line}`}`);
  }
  return [...told]
    .slice(0, MENTIONS_MAX)
    .flatMap(([topic, says]) => [`  kapacitor help ${topic}`, `      ${says}`]);
}

/** Types in error texts: `*pipeline.WindowNode`, `*pipeline.SlackHandler`. */
const GO_TYPE = /\*pipeline\.(\w+?)(?:Node|Handler)\b/;

/** The command that shows what the manual says of the node or handler that an error names. */
export async function manualCommandFor(message: string): Promise<string | undefined> {
  const topic = message.includes("Cannot call function")
    ? "functions"
    : GO_TYPE.exec(message)?.[1]?.toLowerCase();
  if (topic === undefined) return undefined;
  const { findTopics } = await import("#manual/find-topic.ts");
  return findTopics(topic).length === 0 ? undefined : `kapacitor help ${topic}`;
}

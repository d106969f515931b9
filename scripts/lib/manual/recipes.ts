/** Formats a recipe of `docs/recipes/`: its script, and then a summary of its test. */

import { existsSync, readFileSync } from "node:fs";
import { type CaseFile, parseCase, type Section } from "#replay/test-runner/case-file.ts";

export function scriptText(name: string): string | undefined {
  const path = `docs/recipes/${name}.tick`;
  if (!existsSync(path)) return undefined;
  return `\`\`\`tick alerts/tasks/${name}.tick\n${readFileSync(path, "utf8")}\`\`\``;
}

export function recipeText(name: string): string | undefined {
  const script = scriptText(name);
  if (script === undefined) return undefined;
  const recipe = parseCase(readFileSync(`docs/recipes/${name}.case`, "utf8"));
  return [
    // The file name in a code fence is not rendered.
    `\`${name}.tick\`:`,
    script,
    "Test data, followed by the resulting alerts (→):",
    `\`\`\`text\n${testLines(recipe).join("\n")}\n\`\`\``,
  ].join("\n\n");
}

/** The topic, ID, level, time and duration before an event's message. */
const EVENT_START = /^.*? (OK|INFO|WARNING|CRITICAL) \S+ \S+/;

function testLines({ sections }: CaseFile): readonly string[] {
  const linesOf = (name: Section): readonly string[] =>
    (sections.get(name) ?? "").split("\n").filter((line) => !/^($|@from|@running)/.test(line));
  const events = linesOf("events").map((line) => line.replace(EVENT_START, "→ $1:"));
  return [...linesOf("batch"), ...linesOf("in"), ...events];
}

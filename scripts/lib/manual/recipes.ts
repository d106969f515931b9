/** Formats a recipe: its script and handlers as separate files, then a summary of its test. */

import { existsSync, readFileSync } from "node:fs";
import { type CaseFile, parseCase, type Section } from "#tasks/test-runner/case-file.ts";

export function recipeText(name: string): string | undefined {
  const path = `test/golden/recipes/${name}.case`;
  if (!existsSync(path)) return undefined;
  const recipe = parseCase(readFileSync(path, "utf8"));
  const handlers = sectionOf(recipe, "handlers").split(/^---\n/m);
  return [
    recipe.comment.replace(/^# /gm, "").trim(),
    fileBlock("tick", `${name}.tick`, sectionOf(recipe, "task")),
    ...handlers.map((text) => fileBlock("yaml", `${handlerId(text)}.yaml`, text)),
    "Test data, followed by the resulting notifications (→):",
    `\`\`\`text\n${testLines(recipe).join("\n")}\n\`\`\``,
  ].join("\n\n");
}

const sectionOf = ({ sections }: CaseFile, name: Section): string => sections.get(name) ?? "";

const handlerId = (handler: string): string => /^id: (\S+)$/m.exec(handler)?.[1] ?? "handler";

/** The file name in a code fence is not rendered. */
const fileBlock = (kind: string, file: string, text: string): string =>
  `\`${file}\`:\n\n\`\`\`${kind} ${file}\n${text.trimEnd()}\n\`\`\``;

function testLines(recipe: CaseFile): readonly string[] {
  const linesOf = (name: Section): readonly string[] =>
    sectionOf(recipe, name)
      .split("\n")
      .filter((line) => line !== "" && !line.startsWith("@from"));
  const sent = linesOf("sent").map((line) => `→ ${line}`);
  return [...linesOf("batch"), ...linesOf("in"), ...sent];
}

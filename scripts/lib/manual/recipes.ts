/** Formats the script of a recipe in `docs/recipes/`. */

import { existsSync, readFileSync } from "node:fs";

export function scriptText(name: string): string | undefined {
  const path = `docs/recipes/${name}.tick`;
  if (!existsSync(path)) return undefined;
  return `\`\`\`tick alerts/tasks/${name}.tick\n${readFileSync(path, "utf8")}\`\`\``;
}

export function recipeText(name: string): string | undefined {
  const script = scriptText(name);
  // The file name in a code fence is not rendered.
  return script === undefined ? undefined : `\`${name}.tick\`:\n\n${script}`;
}

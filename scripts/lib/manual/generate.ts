/**
 * Generates the parts of the manual between `<!-- drawn: KIND NAME -->` and `<!-- /drawn -->`.
 * `./scripts/tidy` updates them.
 */

import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { apiIndex } from "./api.ts";
import { commandIndex } from "./commands.ts";
import { configurationTables } from "./configuration.ts";
import { functionTable, influxqlTable } from "./functions.ts";
import { handlerIndex, handlerTable } from "./handlers.ts";
import { healthAlertTable } from "./health-alerts.ts";
import { eventExample, templateExamples } from "./messages.ts";
import { nodeTable } from "./nodes.ts";
import { capacity, headlineFigures, quickStart } from "./overview.ts";
import { callTable, recordTable } from "./protocol.ts";
import { recipeText, scriptText } from "./recipes.ts";

const MARKED = /(<!-- drawn: (\S+) ?(.*?) -->\n)[\s\S]*?(<!-- \/drawn -->)/g;

/** The generator for each kind of marker. It returns `undefined` for an unknown name. */
const GENERATORS: Readonly<Record<string, (name: string) => string | undefined>> = {
  api: apiIndex,
  calls: callTable,
  capacity,
  case: caseText,
  commands: commandIndex,
  configuration: configurationTables,
  event: eventExample,
  figures: headlineFigures,
  functions: functionTable,
  handler: handlerTable,
  handlers: handlerIndex,
  "health-alerts": healthAlertTable,
  influxql: influxqlTable,
  node: nodeTable,
  "quick-start": quickStart,
  recipe: recipeText,
  records: recordTable,
  script: scriptText,
  templates: templateExamples,
};

/** All pages of the manual, as paths. */
export function manualPages(): readonly string[] {
  const below = (folder: string): string[] =>
    readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) return below(path);
      return entry.name.endsWith(".md") ? [path] : [];
    });
  // Sorted like imports: "A" comes before "a", and both come before "B".
  const keyOf = (path: string): string =>
    path.replace(/./g, (char) => `${char.toLowerCase()}${char === char.toLowerCase() ? 1 : 0}`);
  return below("docs")
    .map((path) => path.replace(/\.md$/, ""))
    .toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
    .map((path) => `${path}.md`);
}

/** Updates the pages, or reports the outdated ones. */
export function generateManual(write: boolean): readonly string[] {
  const findings: string[] = [];
  // README last: it repeats parts of the manual.
  for (const page of [...manualPages(), "README.md"]) {
    const text = readFileSync(page, "utf8");
    const drawn = text.replace(MARKED, (whole, before: string, kind: string, name: string) => {
      const inside = GENERATORS[kind]?.(name);
      if (inside !== undefined) return `${before}${inside.trimEnd()}\n<!-- /drawn -->`;
      findings.push(`${page}: there is no ${kind} ${name} to draw`);
      return whole;
    });
    if (drawn === text) continue;
    if (write) writeFileSync(page, drawn);
    else findings.push(`${page}: drawn parts are not up to date: run ./scripts/tidy`);
  }
  return findings;
}

/** The full text of a golden case, so that readers can run it. */
function caseText(name: string): string | undefined {
  const path = `test/golden/${name}.case`;
  if (!existsSync(path)) return undefined;
  return `\`\`\`\n${readFileSync(path, "utf8").trimEnd()}\n\`\`\``;
}

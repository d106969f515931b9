/** Generates the committed OpenAPI document, and the manual's index of its operations. */

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { openApiDocument } from "#api/openapi.ts";
import { API_LEVEL } from "#daemon/process/version.ts";
import { anchored, code } from "./markdown.ts";

const DOCUMENT = "docs/openapi.json";

/** Updates the document, or reports that it is outdated. */
export function generateOpenApi(write: boolean): readonly string[] {
  const text = `${JSON.stringify(openApiDocument(API_LEVEL), undefined, 2)}\n`;
  if (existsSync(DOCUMENT) && readFileSync(DOCUMENT, "utf8") === text) return [];
  if (write) writeFileSync(DOCUMENT, text);
  return write ? [] : [`${DOCUMENT}: is not up to date: run ./scripts/tidy`];
}

export function apiIndex(): string {
  const { tags, paths } = openApiDocument("");
  const sections = tags.flatMap(({ name }) => {
    const lines = Object.entries(paths).flatMap(([path, methods]) =>
      Object.entries(methods)
        .filter(([, operation]) => operation.tags.includes(name))
        .map(([method]) => {
          const title = `${method.toUpperCase()} ${path.replace("/kapacitor/v1/", "/")}`;
          return `- ${anchored(title, code(title))}`;
        }),
    );
    // Without the suffix, `kapacitor help` would show these sections in place of the guides.
    return [`## ${name} API`, lines.join("\n")];
  });
  return sections.join("\n\n");
}

/**
 * YAML that is read back as what it was made of.
 *
 * Files are read by the rules of YAML 1.1 (`yes` is true, `010` is eight) and some lines are refused as slips of the pen. So the
 * nicest layout that comes back whole is taken; JSON, which is YAML too, always does.
 */

import { stringify, type ToStringOptions } from "yaml";
import { readDefinition } from "#lib/formats/definition-file.ts";
import { encodeJson } from "#lib/formats/json.ts";
import type { JsonRecord } from "../api-client/api.ts";

const LAYOUTS: readonly ToStringOptions[] = [
  { lineWidth: 0 },
  { lineWidth: 0, defaultStringType: "QUOTE_DOUBLE", defaultKeyType: "PLAIN" },
];

export function settingsText(settings: JsonRecord, read = readDefinition): string {
  for (const layout of LAYOUTS) {
    const text = stringify(settings, { version: "1.1", ...layout });
    if (isReadBack(text, settings, read)) return text;
  }
  return `${encodeJson(settings, 2)}\n`;
}

function isReadBack(text: string, settings: JsonRecord, read: typeof readDefinition): boolean {
  try {
    return Bun.deepEquals(read("settings.yaml", text), settings);
  } catch {
    return false;
  }
}

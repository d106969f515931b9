/** Converts rule files with the server's `[prometheus-rules]` settings. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import type { ReadRules } from "#daemon/offline/rule-files.ts";
import { ApiError } from "../api-client/api.ts";
import type { CommandContext } from "../command.ts";
import { RULES_FOLDER } from "./from-files.ts";

export async function ruleReader(
  directory: string,
  api: CommandContext["api"],
): Promise<ReadRules> {
  const { readRules } = await import("#daemon/offline/rule-files.ts");
  if (!existsSync(join(directory, RULES_FOLDER))) return readRules;
  try {
    const settings = await api.call("GET /prometheus/rule-settings");
    return (files) => readRules(files, settings);
  } catch (error) {
    // Older servers lack the route, and have the default settings.
    if (error instanceof ApiError && error.status === 404) return readRules;
    throw error;
  }
}

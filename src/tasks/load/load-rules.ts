/** Rule files of the load directory: each alerting rule is loaded as if its script were a file. */

import { createHash } from "node:crypto";
import type { RuleSettings } from "#api/prometheus.ts";
import { readRuleFolder } from "../prometheus-rules/rule-tasks.ts";
import type { LoadFile, NamedFile } from "./load-files.ts";

export interface LoadedRules {
  readonly scripts: readonly NamedFile[];
  readonly errors: readonly string[];
  readonly notes: readonly string[];
}

export function rulesIn(files: readonly LoadFile[], settings?: RuleSettings): LoadedRules {
  const texts = files.map(({ name, stem, content }) => ({ path: name, stem, content }));
  const { tasks, errors, notes } = readRuleFolder(texts, settings);
  const scripts = tasks.map(({ id, script, path }): NamedFile => {
    const digest = createHash("sha256").update(script).digest("hex");
    return { name: `${path}: ${id}.tick`, stem: id, id, content: script, digest };
  });
  return { scripts, errors, notes };
}

/** Writes the tasks of Prometheus rules back to their rule files. */

import { parse } from "node:path";
import type { Definition } from "#definitions/definition.ts";
import { type DirectorySource, SETTINGS } from "#definitions/directory-source.ts";
import { text } from "#definitions/json.ts";
import type { TextFile } from "#definitions/kind.ts";
import type { Change } from "#definitions/plan.ts";
import { RULES_FOLDER, ruleFileOf } from "#definitions/rule-origin.ts";
import type { ApiClient } from "../api-client/api.ts";

/** The rule files with a rule that was saved in the web UI since its last apply. */
export async function editedRuleFiles(
  actual: readonly Definition[],
  api: ApiClient,
): Promise<readonly string[]> {
  const rules = actual.filter((one) => ruleFileOf(one) !== "");
  const found = rules.length === 0 ? undefined : await api.find("GET /definitions/edits", {});
  const edited = new Set(found?.definitions);
  return rules.filter(({ key }) => edited.has(`task ${key}`)).map((one) => ruleFileOf(one));
}

/**
 * Returns the new texts of the rule files with these names, and the differences that they settle.
 * In each difference, `before` is the server's version and `after` is the local one.
 */
export async function planRuleFiles(
  differences: readonly Change[],
  names: readonly string[],
  source: DirectorySource | undefined,
  api: ApiClient | undefined,
): Promise<{ readonly texts: Map<string, string>; readonly settled: ReadonlySet<Change> }> {
  const [texts, settled, wanted] = [new Map<string, string>(), new Set<Change>(), new Set(names)];
  const tasks = differences.flatMap((change) => {
    const { before: server, after: local, isRule, key: id } = change;
    const isOwnScript = local !== undefined && isRule !== true;
    if (!server || isOwnScript || !wanted.has(ruleFileOf(server)) || hasSettings(server)) return [];
    const before = local && text(local.body, "script");
    return { id, script: text(server.body, "script"), before, change, file: ruleFileOf(server) };
  });
  if (tasks.length === 0) return { texts, settled };
  const { offlineRuleContext, writeTasks } = await import("#daemon/offline/offline-rules.ts");
  const context = offlineRuleContext(await api?.find("GET /prometheus/rule-settings", {}));
  for (const [stem, own] of Map.groupBy(tasks, ({ file }) => file)) {
    const file = localFile(stem, source);
    const { text, written } = writeTasks(file, own, context);
    if (written.length > 0) texts.set(file.path, text);
    for (const { change } of written) settled.add(change);
  }
  return { texts, settled };
}

/** A rule file cannot say that a task is disabled or local, or has vars. */
function hasSettings({ body }: Definition): boolean {
  const hasMore = ["vars", "dbrps", "template-id"].some((key) => key in body);
  return hasMore || body["status"] !== "enabled" || body["cluster"] !== true;
}

function localFile(stem: string, source: DirectorySource | undefined): TextFile {
  const found = source
    ?.list(RULES_FOLDER)
    ?.find(({ name, isFolder }) => !isFolder && SETTINGS.test(name) && parse(name).name === stem);
  const path = `${RULES_FOLDER}/${found?.name ?? `${stem}.yml`}`;
  return source && found ? source.read(path) : { path, stem, content: "" };
}

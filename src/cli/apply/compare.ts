/** Compares a directory of definitions with a server, for `diff` and `apply`. */

import { type Definition, isRuleTask } from "#definitions/definition.ts";
import type { DesiredDefinition } from "#definitions/desired.ts";
import { type Change, makePlan, type PlanOptions } from "#definitions/plan.ts";
import type { CommandContext } from "../command.ts";
import { escapeCell } from "../output/escape-controls.ts";
import { printMessage, printWarning } from "../output/messages.ts";
import { userName } from "../user-name.ts";
import { readDirectory } from "./from-files.ts";
import { readServer } from "./from-server.ts";
import { unreadFiles } from "./unread-files.ts";

export interface CompareOptions extends PlanOptions {
  /** The default of `cluster` for new tasks whose file does not set it. */
  readonly cluster: boolean;
}

/** Throws an `Error` that lists all errors in the files. */
export async function compare(
  directory: string,
  { api, environment }: CommandContext,
  options: CompareOptions,
): Promise<readonly Change[]> {
  const nowMs = environment.nowMs();
  const actual = await readServer(api, nowMs);
  const { readRules } = await import("#daemon/offline/rule-files.ts");
  const files = readDirectory(directory, {
    nowMs,
    author: userName(environment),
    isShared: options.cluster,
    templates: scriptsOf(actual),
    readRules,
  });
  if (files.errors.length > 0) throw new Error(files.errors.join("\n"));
  for (const note of files.notes ?? []) await printMessage(environment, "warn", note);
  for (const unread of unreadFiles(directory)) await printWarning(environment, unread);
  if (!options.prune) {
    const leftover = tasksOfRemovedRules(files.desired, actual);
    const more =
      leftover.length > LISTED_NAMES_MAX ? ` and ${leftover.length - LISTED_NAMES_MAX} more` : "";
    const names = leftover.slice(0, LISTED_NAMES_MAX).map(escapeCell).join(", ");
    const what =
      leftover.length === 1
        ? "a rule was removed from its file, but its task keeps"
        : "rules were removed from their files, but their tasks keep";
    if (leftover.length > 0)
      await printWarning(environment, `${what} running without -prune: ${names}${more}`);
  }
  return makePlan(files, actual, options);
}

export function scriptsOf(actual: readonly Definition[]): ReadonlyMap<string, string> {
  const templates = actual.filter(({ kind }) => kind === "template");
  return new Map(templates.map(({ key, body }) => [key, String(body["script"])]));
}

/** Further names in the warning are only counted. */
const LISTED_NAMES_MAX = 10;

/** IDs of the tasks whose rule file still exists but no longer contains the rule. */
function tasksOfRemovedRules(
  wanted: readonly DesiredDefinition[],
  actual: readonly Definition[],
): readonly string[] {
  const files = new Set(
    wanted.flatMap(({ isRule, path }) =>
      isRule ? (/^rules\/(.*)\.\w+: /.exec(path)?.[1] ?? []) : [],
    ),
  );
  const declaredIds = new Set(wanted.filter(({ kind }) => kind === "task").map(({ key }) => key));
  return actual.flatMap((one) => {
    const file = /^\s*\.group\(.*, '(.*)'\)$/m.exec(one.texts[".tick"] ?? "")?.[1] ?? "";
    return isRuleTask(one) && files.has(file) && !declaredIds.has(one.key) ? one.key : [];
  });
}

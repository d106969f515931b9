/** A directory against a server, for the commands that show or carry out the difference. */

import type { CommandContext } from "../command.ts";
import { visibleCell } from "../output/escape-controls.ts";
import { say } from "../output/messages.ts";
import { userName } from "../user-name.ts";
import { type Definition, isOfRule } from "./definition.ts";
import { readDirectory, type Wanted } from "./from-files.ts";
import { readServer } from "./from-server.ts";
import { type Change, makePlan, type PlanOptions } from "./plan.ts";
import { unreadFiles } from "./unread-files.ts";

export interface CompareOptions extends PlanOptions {
  /** New tasks whose file does not say whose they are belong to the cluster. */
  readonly cluster: boolean;
}

/** Throws `Error` that names all that is wrong with the files. */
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
  for (const note of files.notes ?? []) await say(environment, "warn", note);
  for (const unread of unreadFiles(directory)) await say(environment, "warn", `warning: ${unread}`);
  if (!options.prune) {
    const left = rulesLeft(files.wanted, actual);
    const more = left.length > NAMED_MAX ? ` and ${left.length - NAMED_MAX} more` : "";
    const names = left.slice(0, NAMED_MAX).map(visibleCell).join(", ");
    const what =
      left.length === 1
        ? "a rule is gone from its file, and its task goes"
        : "rules are gone from their files, and their tasks go";
    if (left.length > 0)
      await say(environment, "warn", `warning: ${what} on without -prune: ${names}${more}`);
  }
  return makePlan(files, actual, options);
}

export function scriptsOf(actual: readonly Definition[]): ReadonlyMap<string, string> {
  const templates = actual.filter(({ kind }) => kind === "template");
  return new Map(templates.map(({ key, body }) => [key, String(body["script"])]));
}

/** Names in a warning; the rest is counted. */
const NAMED_MAX = 10;

/** Tasks of rules that their file, which is there, does not have any more. */
function rulesLeft(wanted: readonly Wanted[], actual: readonly Definition[]): readonly string[] {
  const files = new Set(
    wanted.flatMap(({ isRule, path }) =>
      isRule ? (/^rules\/(.*)\.\w+: /.exec(path)?.[1] ?? []) : [],
    ),
  );
  const asked = new Set(wanted.filter(({ kind }) => kind === "task").map(({ key }) => key));
  return actual.flatMap((one) => {
    const file = /^\s*\.group\(.*, '(.*)'\)$/m.exec(one.texts[".tick"] ?? "")?.[1] ?? "";
    return isOfRule(one) && files.has(file) && !asked.has(one.key) ? one.key : [];
  });
}

/** Runs `apply` once, or after every change with `-watch`. */

import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { FOLDERS } from "#definitions/definition.ts";
import { type Change, formatPlan, planJson, summaryOf, verbOf } from "#definitions/plan.ts";
import { errorMessage } from "#lib/errors.ts";
import { warnOfOrphansOfTasks } from "../alerts/orphans.ts";
import type { CommandContext } from "../command.ts";
import { fileCall } from "../environment.ts";
import { escapeCell } from "../output/escape-controls.ts";
import { printError } from "../output/messages.ts";
import { report } from "../output/output.ts";
import { type CompareOptions, compare } from "./compare.ts";
import { checkChanges, executePlan } from "./execute-plan.ts";
import { RULES_FOLDER } from "./from-files.ts";

export interface ApplyOptions extends CompareOptions {
  readonly skipConfirmation: boolean;
}

/** On failure, throws an `Error` that says whether the rollback was complete. */
export async function applyOnce(
  directory: string,
  context: CommandContext,
  options: ApplyOptions,
): Promise<void> {
  const { api, environment, dryRun } = context;
  const plan = await compare(directory, context, options);
  if (plan.length > 0) await checkChanges(api, plan);
  if (dryRun !== undefined) {
    const { lines, colours } = formatPlan(plan);
    return report(context, planJson(plan), lines, colours);
  }
  if (!options.skipConfirmation) await confirmDeletions(plan, context);
  await executePlan(api, plan, environment.nowMs());
  const lines = plan.map((change) => `${DONE[verbOf(change)]} ${change.kind} ${change.name}`);
  report(context, planJson(plan), plan.length === 0 ? [summaryOf(plan)] : lines);
  const tasks = plan.filter(({ kind, before }) => kind === "task" && before !== undefined);
  await warnOfOrphansOfTasks(
    context,
    tasks.map(({ key }) => key),
  );
}

const DONE = { create: "created", change: "changed", delete: "deleted" } as const;

/** Further names in the prompt are only counted. */
const LISTED_NAMES_MAX = 10;

async function confirmDeletions(
  plan: readonly Change[],
  { environment }: CommandContext,
): Promise<void> {
  const deletions = plan.filter(({ after }) => after === undefined);
  if (deletions.length === 0 || environment.confirm === undefined) return;
  const names = deletions
    .slice(0, LISTED_NAMES_MAX)
    .map(({ kind, name }) => `${kind} ${escapeCell(name)}`);
  const more =
    deletions.length > LISTED_NAMES_MAX ? ` and ${deletions.length - LISTED_NAMES_MAX} more` : "";
  const question = `Delete ${deletions.length}, which ${deletions.length === 1 ? "has" : "have"} no file: ${names.join(", ")}${more}?`;
  if (!(await environment.confirm(question))) throw new Error("cancelled, nothing was changed");
}

/**
 * Editors and git write several files in a row, so a change is applied only after two polls have
 * seen the same state.
 */
const POLL_MS = 500;

/** Calls `run` now and after every change. Errors are printed, and watching continues. */
export async function watchDirectory(
  directory: string,
  { environment }: CommandContext,
  run: () => Promise<void>,
): Promise<void> {
  const signal = environment.interrupted();
  let applied: string | undefined;
  let seen = fingerprint(directory);
  while (true) {
    if (seen !== applied) {
      applied = seen;
      await run().catch((error) => printError(environment, errorMessage(error)));
    }
    let next = fingerprint(directory);
    do {
      seen = next;
      if (signal.aborted) return;
      await environment.wait(POLL_MS, signal);
      next = fingerprint(directory);
    } while (next !== seen);
  }
}

/** A string that changes whenever a definition file does. */
function fingerprint(directory: string): string {
  return [...Object.values(FOLDERS), RULES_FOLDER]
    .flatMap((folder) => {
      try {
        const path = join(directory, folder);
        return readdirSync(path).map((name) => {
          const { size, mtimeMs } = fileCall(name, () => statSync(join(path, name)));
          return `${folder}/${name} ${size} ${mtimeMs}`;
        });
      } catch {
        // The file is missing or being replaced. The next poll sees the result.
        return [];
      }
    })
    .join("\n");
}

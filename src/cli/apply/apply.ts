/** One pass of `apply`, and passes for as long as somebody edits the files. */

import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { errorMessage } from "#lib/errors.ts";
import { tellStuck } from "../alerts/ends.ts";
import type { CommandContext } from "../command.ts";
import { fileCall } from "../environment.ts";
import { visibleCell } from "../output/escape-controls.ts";
import { say } from "../output/messages.ts";
import { report } from "../output/output.ts";
import { type CompareOptions, compare } from "./compare.ts";
import { carryOut, checkChanges } from "./execute-plan.ts";
import { FOLDERS, RULES } from "./from-files.ts";
import { type Change, planJson, showPlan, summaryOf, verbOf } from "./plan.ts";

export interface ApplyOptions extends CompareOptions {
  /** Nobody is asked. */
  readonly isAgreed: boolean;
}

/** Throws `Error` when nothing was changed, or says what could not be put back. */
export async function applyOnce(
  directory: string,
  context: CommandContext,
  options: ApplyOptions,
): Promise<void> {
  const { api, environment, dryRun } = context;
  const plan = await compare(directory, context, options);
  if (plan.length > 0) await checkChanges(api, plan);
  if (dryRun !== undefined) {
    const { lines, marks } = showPlan(plan);
    return report(context, planJson(plan), lines, marks);
  }
  if (!options.isAgreed) await askFirst(plan, context);
  await carryOut(api, plan, environment.nowMs());
  const lines = plan.map((change) => `${DONE[verbOf(change)]} ${change.kind} ${change.name}`);
  report(context, planJson(plan), plan.length === 0 ? [summaryOf(plan)] : lines);
  const tasks = plan.filter(({ kind, before }) => kind === "task" && before !== undefined);
  await tellStuck(
    context,
    tasks.map(({ key }) => key),
  );
}

const DONE = { create: "created", change: "changed", delete: "deleted" } as const;

/** Names in the question; the rest is counted. */
const NAMED_MAX = 10;

async function askFirst(plan: readonly Change[], { environment }: CommandContext): Promise<void> {
  const gone = plan.filter(({ after }) => after === undefined);
  if (gone.length === 0 || environment.confirm === undefined) return;
  const names = gone.slice(0, NAMED_MAX).map(({ kind, name }) => `${kind} ${visibleCell(name)}`);
  const more = gone.length > NAMED_MAX ? ` and ${gone.length - NAMED_MAX} more` : "";
  const question = `Delete ${gone.length}, which ${gone.length === 1 ? "has" : "have"} no file: ${names.join(", ")}${more}?`;
  if (!(await environment.confirm(question))) throw new Error("nothing was changed");
}

/** Between two looks at the files, ms. Editors and git write several of them: a look must find what the one before did. */
const LOOK_MS = 500;

/** Runs at once and after every change; what goes wrong is said, and the next change is awaited. */
export async function whenChanged(
  directory: string,
  { environment }: CommandContext,
  run: () => Promise<void>,
): Promise<void> {
  const signal = environment.interrupted();
  let applied: string | undefined;
  let seen = look(directory);
  while (true) {
    if (seen !== applied) {
      applied = seen;
      await run().catch((error) => say(environment, "error", `Error: ${errorMessage(error)}`));
    }
    let next = look(directory);
    do {
      seen = next;
      if (signal.aborted) return;
      await environment.wait(LOOK_MS, signal);
      next = look(directory);
    } while (next !== seen);
  }
}

/** Changes whenever a file does. */
function look(directory: string): string {
  return [...Object.values(FOLDERS), RULES]
    .flatMap((folder) => {
      try {
        const path = join(directory, folder);
        return readdirSync(path).map((name) => {
          const { size, mtimeMs } = fileCall(name, () => statSync(join(path, name)));
          return `${folder}/${name} ${size} ${mtimeMs}`;
        });
      } catch {
        // The file is missing or just being replaced: the next look sees the change.
        return [];
      }
    })
    .join("\n");
}

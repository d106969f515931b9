/**
 * Has the database validate a task's PromQL when the task is defined, because its first query may
 * be an hour away.
 */

import { argument, Calls } from "#engine/calls.ts";
import type { PromSpec } from "#engine/io-ports.ts";
import type { TickEnvironment } from "#tick/environment.ts";
import { evaluateScript } from "#tick/evaluate.ts";
import { parseVars, varValues } from "#tick/vars.ts";
import type { StoredTask } from "../task-store.ts";

export async function queryAdvice(
  environment: TickEnvironment,
  { id, script, type, vars }: Pick<StoredTask, "id" | "script" | "type" | "vars">,
  mistakeIn: (query: PromSpec) => Promise<string | undefined>,
): Promise<readonly string[]> {
  if (type !== "batch" || !script.includes("queryProm")) return [];
  try {
    const given = { environment, type, vars: varValues(parseVars(vars)), isToRun: true };
    const asking = evaluateScript(script, given).nodes.filter(
      ({ type: { method } }) => method === "queryProm",
    );
    const found = await Promise.all(
      asking.map(async ({ args, calls, position }) => {
        const cluster = new Calls(calls).string("cluster") ?? "";
        const mistake = await mistakeIn({ text: argument(args, 0, "string").value, cluster });
        const place = position === undefined ? "" : `, line ${position.line}`;
        return mistake === undefined ? [] : [`task ${id}${place}: the query is wrong: ${mistake}`];
      }),
    );
    return found.flat();
  } catch {
    // The script is invalid or its database is not configured. The task's own error reports that.
    return [];
  }
}

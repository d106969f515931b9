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

export async function queryHints(
  environment: TickEnvironment,
  { id, script, type, vars }: Pick<StoredTask, "id" | "script" | "type" | "vars">,
  errorIn: (query: PromSpec) => Promise<string | undefined>,
): Promise<readonly string[]> {
  if (type !== "batch" || !script.includes("queryProm")) return [];
  try {
    const given = { environment, type, vars: varValues(parseVars(vars)), isToRun: true };
    const queryNodes = evaluateScript(script, given).nodes.filter(
      ({ type: { method } }) => method === "queryProm",
    );
    const found = await Promise.all(
      queryNodes.map(async ({ args, calls, position }) => {
        const cluster = new Calls(calls).string("cluster") ?? "";
        const error = await errorIn({ text: argument(args, 0, "string").value, cluster });
        const place = position === undefined ? "" : `, line ${position.line}`;
        return error === undefined ? [] : [`task ${id}${place}: invalid query: ${error}`];
      }),
    );
    return found.flat();
  } catch {
    // The script is invalid or its database is not configured. The task's own error reports that.
    return [];
  }
}

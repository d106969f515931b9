/** Warns people who define a task of mistakes in its PromQL. Its database finds them; the first query may be an hour away. */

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
    // It was stored by force, or no such database is configured. The task's own error says so.
    return [];
  }
}

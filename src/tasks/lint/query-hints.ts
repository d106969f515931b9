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

export interface QueryChecks {
  /** Returns the query's syntax error, if it has one. */
  validate(query: PromSpec): Promise<string | undefined>;
  writesAlerts(cluster: string): boolean;
}

export async function queryHints(
  environment: TickEnvironment,
  { id, script, type, vars }: Pick<StoredTask, "id" | "script" | "type" | "vars">,
  database: QueryChecks,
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
        const text = argument(args, 0, "string").value;
        const error = await database.validate({ text, cluster });
        const place = position === undefined ? "" : `, line ${position.line}`;
        const problem =
          error === undefined ? missingSeries(text, cluster, database) : `invalid query: ${error}`;
        return problem === undefined ? [] : [`task ${id}${place}: ${problem}`];
      }),
    );
    return found.flat();
  } catch {
    // The script is invalid or its database is not configured. The task's own error reports that.
    return [];
  }
}

/** Prometheus writes these series only for the rules that it evaluates itself. */
function missingSeries(text: string, cluster: string, database: QueryChecks): string | undefined {
  if (/(?<![\w:])ALERTS_FOR_STATE(?![\w:])/.test(text)) {
    return "the series ALERTS_FOR_STATE has no samples for rules that Kapacitor evaluates";
  }
  if (!/(?<![\w:])ALERTS(?![\w:])/.test(text) || database.writesAlerts(cluster)) return undefined;
  return "the series ALERTS has no samples for rules that Kapacitor evaluates; set remote-write-url in [[prometheus]]";
}

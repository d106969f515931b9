/** Finds the fault in a script that the server has refused. */

import { TickError } from "#tick/diagnostic.ts";
import type { TickValue } from "#tick/environment.ts";
import { NO_TASK_TYPE, validateScript } from "#tick/evaluate.ts";
import { VarError, varsFromJson } from "#tick/vars.ts";
import type { ScriptAtHand } from "../output/script-error.ts";

/** The API's words before a script's fault. */
const REFUSED = "invalid TICKscript: ";

/** The line at fault, with what may help; empty when it is not known. */
export async function excerptOf(script: ScriptAtHand, answer: string): Promise<string> {
  if (!answer.startsWith(REFUSED) && answer !== NO_TASK_TYPE) return "";
  const message = answer.startsWith(REFUSED) ? answer.slice(REFUSED.length) : answer;
  const { offlineEnvironment } = await import("#daemon/offline/offline.ts");
  const vars = readableVars(script.vars);
  const { text, template } = script;
  const faults = validateScript(text, { environment: offlineEnvironment(), template, vars });
  const known = faults.find((fault) => fault.message === message);
  return (known ?? positioned(text, message))?.caretBlock() ?? "";
}

/** Vars that are none are the server's to complain about. */
function readableVars(json: unknown): Record<string, TickValue> {
  try {
    return varsFromJson(json);
  } catch (error) {
    if (error instanceof VarError) return {};
    throw error;
  }
}

function positioned(script: string, message: string): TickError | undefined {
  const match = /\bline (\d+) char (\d+)/.exec(message);
  if (match === null) return undefined;
  const position = { line: Number(match[1]), char: Number(match[2]) };
  return new TickError(message, { script, position });
}

/**
 * The global flags `-output` (`-o`) and `-dry-run`. Not in upstream.
 *
 * They may precede or follow the command, so they are removed first. Some upstream commands count
 * their remaining arguments.
 */

import { parseGoBool } from "#config/go-values.ts";
import { encodeJson } from "#lib/formats/json.ts";
import { UsageError } from "../command.ts";

export const OUTPUT_FORMATS = ["table", "json"] as const;

export type OutputFormat = (typeof OUTPUT_FORMATS)[number];

/** Removes every `-output` before a `--`. The last one wins. Throws `UsageError`. */
export function extractOutputFormat(args: readonly string[]): {
  readonly output: OutputFormat;
  readonly rest: readonly string[];
} {
  let output: OutputFormat = "table";
  const rest: string[] = [];
  for (let i = 0; i < args.length; i++) {
    const arg = args[i] ?? "";
    if (arg === "--") {
      rest.push(...args.slice(i));
      break;
    }
    const match = /^--?o(?:utput)?(?:=(.*))?$/s.exec(arg);
    if (match === null) rest.push(arg);
    else output = parseFormat(match[1] ?? args[++i]);
  }
  return { output, rest };
}

/** Removes every `-dry-run` before a `--`. Throws `UsageError`. */
export function extractDryRun(args: readonly string[]): {
  readonly isDry: boolean;
  readonly rest: readonly string[];
} {
  const end = args.indexOf("--");
  const read = end < 0 ? args : args.slice(0, end);
  const given = read.findLast((arg) => DRY_RUN.test(arg));
  const value = given === undefined ? "false" : (DRY_RUN.exec(given)?.[1] ?? "true");
  const isDry = parseGoBool(value);
  if (isDry === undefined)
    throw new UsageError(
      `invalid boolean value ${JSON.stringify(value)} for -dry-run: parse error`,
    );
  const rest = read.filter((arg) => !DRY_RUN.test(arg));
  return { isDry, rest: end < 0 ? rest : [...rest, ...args.slice(end)] };
}

const DRY_RUN = /^--?dry-run(?:=(.*))?$/s;

function parseFormat(value: string | undefined): OutputFormat {
  if (value === undefined) throw new UsageError("flag needs an argument: -output");
  const form = OUTPUT_FORMATS.find((known) => known === value);
  if (form !== undefined) return form;
  throw new UsageError(
    `invalid value ${JSON.stringify(value)} for flag -output: must be table or json`,
  );
}

/** A failure as one line of JSON. */
export function errorLine(message: string): string {
  return `${encodeJson({ error: message })}\n`;
}

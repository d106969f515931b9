/** Formats script files, and prints, lists or rewrites them. */

import { TickError } from "#tick/diagnostic.ts";
import { formatScript } from "#tick/syntax/format.ts";
import type { JsonRecord } from "../api-client/api.ts";
import type { Flags } from "../arguments/flags.ts";
import { type CommandContext, ProblemsFound, UsageError } from "../command.ts";
import { jsonText } from "../output/output.ts";
import { errorLine } from "../output/output-form.ts";
import {
  type FileDiagnostic,
  fileDiagnostic,
  formatDiagnostic,
  formatDiagnosticLine,
} from "./script-faults.ts";
import { type ScriptFile, STDIN, scriptFiles } from "./script-files.ts";

export async function formatFiles(flags: Flags, context: CommandContext): Promise<void> {
  const { environment, output } = context;
  const paths = flags.rest;
  if (flags.isSet("w") && paths.includes(STDIN)) {
    throw new UsageError("cannot use -w with standard input");
  }
  const done: JsonRecord[] = [];
  let hasErrors = false;
  for await (const file of scriptFiles(paths, environment)) {
    const formatted = formatOne(file);
    if (formatted.kind === "fault") {
      hasErrors = true;
      const { fault } = formatted;
      environment.err(
        output === "json" ? errorLine(formatDiagnosticLine(fault)) : formatDiagnostic(fault),
      );
      continue;
    }
    const { text, changed } = formatted;
    if (changed && flags.isSet("w")) environment.replaceFile(file.path, text);
    const shown = isPrinted(flags) ? { script: text } : {};
    done.push({ file: file.name, changed, ...shown });
    if (output === "table") environment.out(printed(file.name, formatted, flags));
  }
  if (output === "json") environment.out(jsonText({ files: done }));
  if (hasErrors) throw new ProblemsFound();
}

const isPrinted = (flags: Flags): boolean => !flags.isSet("w") && !flags.isSet("l");

function printed(name: string, formatted: Formatted, flags: Flags): string {
  if (isPrinted(flags)) return formatted.text;
  return flags.isSet("l") && formatted.changed ? `${name}\n` : "";
}

interface Formatted {
  readonly kind: "formatted";
  readonly text: string;
  readonly changed: boolean;
}

function formatOne(file: ScriptFile): Formatted | { kind: "fault"; fault: FileDiagnostic } {
  if (file.kind === "unreadable") {
    return { kind: "fault", fault: { file: file.name, message: file.error } };
  }
  try {
    const text = formatScript(file.text);
    return { kind: "formatted", text, changed: text !== file.text };
  } catch (error) {
    if (!(error instanceof TickError)) throw error;
    return { kind: "fault", fault: fileDiagnostic(file.name, error) };
  }
}

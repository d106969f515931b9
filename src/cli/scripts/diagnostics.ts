/** Formats script errors as compilers do, so that editors can jump to them. */

import type { TickError } from "#tick/diagnostic.ts";
import type { JsonRecord } from "../api-client/api.ts";

/** `at` is missing if the file could not be read. */
export interface FileDiagnostic {
  readonly file: string;
  readonly message: string;
  readonly at?: TickError;
}

export function fileDiagnostic(file: string, error: TickError): FileDiagnostic {
  return { file, at: error, message: error.withoutPosition };
}

/** `file:line:char: message`, without the position if there is none. */
export function formatDiagnosticLine({ file, message, at }: FileDiagnostic): string {
  // The message of an I/O error already names the file.
  if (at === undefined) return message;
  const position = at.line === undefined ? "" : `:${at.line}:${at.char}`;
  return `${file}${position}: ${message}`;
}

/** The diagnostic line, followed by the source line, a caret and a hint. */
export function formatDiagnostic(fault: FileDiagnostic): string {
  const block = fault.at?.caretBlock() ?? "";
  return `${formatDiagnosticLine(fault)}\n${block === "" ? "" : `${block}\n`}`;
}

export function diagnosticJson({ file, message, at }: FileDiagnostic): JsonRecord {
  return { file, line: at?.line, char: at?.char, message, source: at?.sourceLine, hint: at?.hint };
}

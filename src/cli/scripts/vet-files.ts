/** Checks script files for the errors that the server would report. */

import { Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import type { KnownUdf, NamedUdf } from "#daemon/offline/offline.ts";
import type { TickEnvironment } from "#tick/environment.ts";
import { hasOpenVars, validateScript } from "#tick/evaluate.ts";
import { lintScript } from "#tick/lint/errors.ts";
import { scriptWarnings } from "#tick/lint/warnings.ts";
import type { CommandContext } from "../command.ts";
import type { VetArgs } from "../commands/vet.ts";
import { ProblemsFound, UsageError } from "../errors.ts";
import { manualCommandFor } from "../manual.ts";
import { printWarning } from "../output/messages.ts";
import { report } from "../output/output.ts";
import {
  diagnosticJson,
  type FileDiagnostic,
  fileDiagnostic,
  formatDiagnostic,
} from "./diagnostics.ts";
import { type ScriptFile, scriptFiles } from "./script-files.ts";

export async function vetFiles(args: VetArgs, context: CommandContext): Promise<void> {
  const { environment } = context;
  const paths = args.rest;
  const named = args.udf.map(namedUdf);
  const known = args.ask ? udfsOf(await context.api.get("/udfs")) : [];
  const { offlineEnvironment } = await import("#daemon/offline/offline.ts");
  const language = offlineEnvironment(named, known);
  const faults: FileDiagnostic[] = [];
  const warnings: string[] = [];
  for await (const file of scriptFiles(paths, environment)) {
    const found = vetOne(file, language);
    faults.push(...found);
    if (found.length === 0 && file.kind === "script") warnings.push(...warningsIn(file, language));
  }
  const lines = await Promise.all(faults.map(lineOf));
  report(context, { faults: faults.map(diagnosticJson) }, lines);
  // Warnings may be intentional, so they do not affect the exit code.
  if (context.output === "table")
    for (const warning of warnings) await printWarning(environment, warning);
  if (faults.length > 0) throw new ProblemsFound();
}

function warningsIn(
  { name, text }: Extract<ScriptFile, { readonly kind: "script" }>,
  environment: TickEnvironment,
): readonly string[] {
  const options = { environment, template: hasOpenVars(text) };
  return scriptWarnings(text, options).map(({ line, message }) => `${name}:${line}: ${message}`);
}

function namedUdf(text: string): NamedUdf {
  const [name = "", provides = "same", ...more] = text.split("=");
  if (name !== "" && more.length === 0 && isProvided(provides)) return { name, provides };
  throw new UsageError(`-udf must be NAME, NAME=stream or NAME=batch, not ${JSON.stringify(text)}`);
}

const isProvided = (word: string): word is NamedUdf["provides"] =>
  ["stream", "batch", "same"].includes(word);

function udfsOf(response: unknown): readonly KnownUdf[] {
  const read = Value.Parse(Udfs, response);
  return read.udfs.map((udf) => ({ ...udf, options: new Map(Object.entries(udf.options)) }));
}

const Edge = Type.Union([Type.Literal("stream"), Type.Literal("batch")]);
const Argument = Type.Union(
  (["bool", "int", "float", "string", "duration"] as const).map((type) => Type.Literal(type)),
);
const Udfs = Type.Object({
  udfs: Type.Array(
    Type.Object({
      name: Type.String(),
      wants: Edge,
      provides: Edge,
      options: Type.Record(Type.String(), Type.Array(Argument)),
    }),
  ),
});

/** Formats a diagnostic, with a pointer to the relevant help topic. */
async function lineOf(fault: FileDiagnostic): Promise<string> {
  const text = formatDiagnostic(fault).slice(0, -1);
  const command = await manualCommandFor(fault.message);
  return command === undefined ? text : `${text}\n  manual: ${command}`;
}

function vetOne(file: ScriptFile, environment: TickEnvironment): readonly FileDiagnostic[] {
  if (file.kind === "unreadable") return [{ file: file.name, message: file.error }];
  const template = hasOpenVars(file.text);
  const options = { environment, template };
  const faults = validateScript(file.text, options);
  const all = faults.length > 0 ? faults : lintScript(file.text, options);
  return all.map((fault) => fileDiagnostic(file.name, fault));
}

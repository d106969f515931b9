/** `convert`: turns Grafana's alert rules into rule files, without a server. Not in upstream. */

import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join, parse } from "node:path";
import type { Parsed } from "../arguments/definitions.ts";
import { positional, repeatable, string } from "../arguments/definitions.ts";
import type { Command, CommandContext } from "../command.ts";
import { command } from "../command.ts";
import { fileCall } from "../environment.ts";
import { ProblemsFound, UsageError } from "../errors.ts";
import { escapeControls } from "../output/escape-controls.ts";
import { jsonText } from "../output/output.ts";

const ARGS = {
  files: positional("FILE...", "file"),
  out: string("DIRECTORY", "Write one rule file for each FILE into this directory.", "file"),
  datasource: repeatable(
    "UID=TYPE",
    "Says that a Grafana data source is Kapacitor's default server of the type prometheus or loki.",
  ),
};

export const convert: Command = command({
  name: "convert",
  summary: "Convert Grafana's alert rules to rule files.",
  description: `Reads Grafana's provisioning files or exports, in YAML or JSON, and prints a Prometheus rule file. No server is needed.
It lists each rule that it leaves out or that behaves differently, with the reason. The exit code is 1 if a rule is left out.`,
  examples: ["kapacitor convert grafana.yml", "kapacitor convert -out alerts/rules alerting/*.yml"],
  json: '{"files": [{"file", "text", "rules": [{"title", "converted", "reasons"}]}]}',
  args: ARGS,
  offline: true,
  run: convertFiles,
});

async function convertFiles(
  args: Parsed<typeof ARGS>,
  { environment, output }: CommandContext,
): Promise<void> {
  const paths = args.rest;
  if (paths.length === 0) throw new UsageError("Must provide at least one file.");
  if (paths.length > 1 && args.out === undefined && output !== "json")
    throw new UsageError("Several files need -out DIRECTORY.");
  const sources = new Map(args.datasource.map(sourceOf));
  const { convertGrafanaFiles } = await import("#daemon/offline/offline-rules.ts");
  const given = paths.map((path) => ({ path, text: environment.readFile(path) }));
  const files = (await convertGrafanaFiles(given, sources)).map(({ outcomes, text }, i) => ({
    file: paths[i] ?? "",
    text,
    rules: outcomes.map(({ title, isConverted, reasons }) => ({
      title,
      converted: isConverted,
      reasons,
    })),
  }));
  if (args.out !== undefined) writeRuleFiles(args.out, files);
  const rules = files.flatMap((one) => one.rules.map((rule) => ({ ...rule, file: one.file })));
  const converted = rules.filter((rule) => rule.converted);
  if (output === "json") environment.out(jsonText({ files }));
  else {
    if (args.out === undefined) environment.out(files[0]?.text ?? "");
    const lines = rules.flatMap((rule) =>
      rule.reasons.map(
        (reason) =>
          `${rule.file}: "${rule.title}" ${rule.converted ? "differs" : "is left out"}: ${reason}`,
      ),
    );
    const differing = converted.filter(({ reasons }) => reasons.length > 0).length;
    lines.push(
      `${converted.length - differing} converted exactly, ${differing} with differences, ${rules.length - converted.length} left out`,
    );
    environment.err(lines.map((line) => `${escapeControls(line)}\n`).join(""));
  }
  if (converted.length < rules.length) throw new ProblemsFound();
}

function sourceOf(text: string): readonly [uid: string, type: "prometheus" | "loki"] {
  const [, uid, type] = /^(.+)=(\w+)$/.exec(text) ?? [];
  if (uid !== undefined && (type === "prometheus" || type === "loki")) return [uid, type];
  throw new UsageError(
    `-datasource must be UID=prometheus or UID=loki, not ${JSON.stringify(text)}`,
  );
}

/** Writes nothing if that would replace a file. */
function writeRuleFiles(directory: string, files: readonly { file: string; text: string }[]): void {
  const texts = new Map<string, string>();
  for (const { file, text } of files.filter((one) => one.text !== "")) {
    const path = join(directory, `${parse(file).name}.yml`);
    if (texts.has(path)) throw new Error(`two files would become ${path}; rename one of them`);
    if (existsSync(path))
      throw new Error(`${path} already exists; remove it, or use another directory for -out`);
    texts.set(path, text);
  }
  fileCall(directory, () => mkdirSync(directory, { recursive: true }));
  for (const [path, text] of texts) fileCall(path, () => writeFileSync(path, text, { flag: "wx" }));
}

/** Converts a file of provisioned Grafana alert rules to a rule file. */

import { formatTickDuration, parsePrometheusDuration, SECOND } from "#lib/duration.ts";
import { listAt, textAt } from "#lib/formats/json-access.ts";
import { LineError, parseYamlTrees, type YamlTree } from "#lib/formats/yaml-tree.ts";
import { RuleDocument } from "../prometheus/rule-document.ts";
import { loadPromParser } from "../promql/syntax.ts";
import { Inconvertible, type Language, type QueryContext } from "./grafana-query.ts";
import { type ConvertedRule, convertRule } from "./grafana-rule.ts";

export interface RuleOutcome {
  readonly title: string;
  readonly isConverted: boolean;
  /** Why the rule was left out, or how it differs. Empty for an exact conversion. */
  readonly reasons: readonly string[];
}

export interface ConvertedFile {
  /** Empty if no rule was converted. */
  readonly text: string;
  readonly outcomes: readonly RuleOutcome[];
}

interface Attempt {
  readonly group: unknown;
  readonly title: string;
  /** A string is the reason for leaving the rule out. */
  readonly result: ConvertedRule | string;
}

export interface GrafanaFile {
  readonly path: string;
  readonly text: string;
}

/** Converts files together, because they share their data sources. Throws `Error` for another format. */
export async function convertGrafanaFiles(
  files: readonly GrafanaFile[],
  sources: ReadonlyMap<string, Language>,
): Promise<readonly ConvertedFile[]> {
  const context = { sources, parse: await loadPromParser() };
  const attempts = files.map((file) => attemptsOf(file, context));
  const uids = { prometheus: new Set<string>(), loki: new Set<string>() };
  for (const { result } of attempts.flat())
    if (typeof result !== "string") uids[result.query.language].add(result.query.sourceUid);
  const unambiguous = (attempt: Attempt): Attempt => {
    if (typeof attempt.result === "string") return attempt;
    const { language, sourceUid } = attempt.result.query;
    if (uids[language].size === 1 || sources.has(sourceUid)) return attempt;
    const result = `a rule file queries only the default server, and the rules use several; if that is ${sourceUid}, use -datasource ${sourceUid}=${language}`;
    return { ...attempt, result };
  };
  return attempts.map((some) => fileOf(some.map(unambiguous)));
}

function attemptsOf(file: GrafanaFile, context: QueryContext): readonly Attempt[] {
  const rules = documentsOf(file)
    .flatMap((document) => listAt(document, "groups"))
    .flatMap((group) => listAt(group, "rules").map((rule) => ({ group, rule })));
  if (!rules.some(({ rule }) => listAt(rule, "data").length > 0))
    throw new Error(
      `${file.path} has no Grafana alert rules; export them from Grafana's Alerting page as YAML or JSON`,
    );
  return rules.map(({ group, rule }) => {
    const title = textAt(rule, "title") || textAt(rule, "uid");
    try {
      if (!parsePrometheusDuration(textAt(group, "interval")) || textAt(group, "name") === "")
        throw new Inconvertible("its group lacks a name or a valid interval");
      return { group, title, result: convertRule(rule, textAt(group, "folder"), context) };
    } catch (error) {
      if (!(error instanceof Inconvertible)) throw error;
      return { group, title, result: error.message };
    }
  });
}

function documentsOf({ path, text }: GrafanaFile): readonly unknown[] {
  try {
    return parseYamlTrees(text).map(plainOf);
  } catch (error) {
    throw error instanceof LineError ? new Error(`${path}:${error.line}: ${error.message}`) : error;
  }
}

/** Scalars stay strings, so that numbers and labels are written as they were. */
function plainOf(tree: YamlTree): unknown {
  if (tree.kind === "text") return tree.text;
  if (tree.kind === "list") return tree.items.map(plainOf);
  return Object.fromEntries([...tree.members].map(([key, value]) => [key, plainOf(value)]));
}

/** Grafana's groups are split by language and offset, which a rule file sets for a whole group. */
function fileOf(attempts: readonly Attempt[]): ConvertedFile {
  const document = new RuleDocument("");
  const names = new Map<string, string>();
  const taken = new Set<string>();
  for (const { group, result } of attempts) {
    if (typeof result === "string") continue;
    const { language, offsetSeconds } = result.query;
    const wanted = textAt(group, "name");
    const settings = {
      ...(language === "loki" && { type: language }),
      interval: textAt(group, "interval"),
      ...(offsetSeconds > 0 && { query_offset: formatTickDuration(offsetSeconds * SECOND) }),
    };
    const key = JSON.stringify([textAt(group, "folder"), wanted, settings]);
    let name = names.get(key) ?? wanted;
    for (let i = 2; !names.has(key) && taken.has(name); i++) name = `${wanted}-${i}`;
    names.set(key, name);
    taken.add(name);
    for (const keys of result.rules) document.add({ group: { name, ...settings }, keys });
  }
  const outcomes = attempts.map(({ result, title }) =>
    typeof result === "string"
      ? { title, isConverted: false, reasons: [result] }
      : { title, isConverted: true, reasons: result.differences },
  );
  return { text: names.size === 0 ? "" : document.toString(), outcomes };
}

/** Computes and formats the changes that make a server match a directory. */

import { diffLines } from "#lib/diff-lines.ts";
import { FileNames } from "#lib/formats/definition-names.ts";
import { compareBytes } from "#lib/formats/json.ts";
import { areEqual, type Definition, FOLDERS, isRuleTask, KINDS, type Kind } from "./definition.ts";
import type { DesiredDefinition } from "./desired.ts";
import type { JsonRecord } from "./json.ts";
import { inDependencyOrder } from "./oncall.ts";

export interface Change {
  readonly kind: Kind;
  readonly key: string;
  readonly name: string;
  /** The relative path without extension. */
  readonly path: string;
  readonly before: Definition | undefined;
  /** `undefined` for a deletion. */
  readonly after: Definition | undefined;
  /** Generated from a rule file. */
  readonly isRule?: boolean;
}

export interface PlanOptions {
  /** Delete definitions that have no file, for the kinds that have a folder. */
  readonly prune: boolean;
}

/** Returns the changes in execution order: dependencies first, deletions last. */
export function makePlan(
  {
    desired,
    kinds,
    hasRules,
  }: {
    readonly desired: readonly DesiredDefinition[];
    readonly kinds: ReadonlySet<Kind>;
    readonly hasRules?: boolean;
  },
  actual: readonly Definition[],
  { prune }: PlanOptions,
): readonly Change[] {
  const existing = byKey(actual, ({ texts }) => texts[".yaml"] ?? "");
  const declared = byKey(desired, (one) => one.complete(undefined).texts[".yaml"] ?? "");
  const changes = [...declared].flatMap(([key, one]): readonly Change[] => {
    const before = existing.get(key);
    const after = one.complete(before);
    if (areEqual(before, after)) return [];
    const { kind, path, isRule = false } = one;
    return [{ kind, key: one.key, name: after.name, path, before, after, isRule }];
  });
  const names = filePaths(actual);
  const deletions = [...existing].flatMap(([key, before]): readonly Change[] => {
    const isOfFolder = kinds.has(before.kind) || (hasRules === true && isRuleTask(before));
    if (!prune || declared.has(key) || !isOfFolder) return [];
    const { kind, name } = before;
    return [
      { kind, key: before.key, name, path: names.get(before) ?? "", before, after: undefined },
    ];
  });
  const order = (change: Change): number => KINDS.indexOf(change.kind);
  return [
    ...sortRotasByDependency(changes.toSorted((a, b) => order(a) - order(b))),
    ...sortRotasByDependency(deletions.toSorted((a, b) => order(a) - order(b))).toReversed(),
  ];
}

/** Reorders the rotas, which are adjacent in `changes`. */
function sortRotasByDependency(changes: readonly Change[]): readonly Change[] {
  const rotas = changes.flatMap((change) => {
    const { key, kind, after, before } = change;
    return kind === "rota" ? [{ key, change, body: (after ?? before)?.body ?? {} }] : [];
  });
  const ordered = inDependencyOrder(rotas).map(({ change }) => change);
  const at = changes.findIndex(({ kind }) => kind === "rota");
  return at === -1 ? changes : changes.toSpliced(at, ordered.length, ...ordered);
}

/**
 * Silences can share a key. Duplicates are sorted by their text, so that both sides pair them up
 * the same way.
 */
function byKey<T extends Pick<DesiredDefinition, "kind" | "key">>(
  all: readonly T[],
  textOf: (one: T) => string,
): ReadonlyMap<string, T> {
  const found = new Map<string, T>();
  const silences = all.filter(({ kind }) => kind === "silence");
  const sorted = silences.toSorted((a, b) => compareBytes(textOf(a), textOf(b)));
  for (const one of [...all.filter(({ kind }) => kind !== "silence"), ...sorted]) {
    let key = JSON.stringify([one.kind, one.key]);
    while (found.has(key)) key += "+";
    found.set(key, one);
  }
  return found;
}

/** The relative path, without extension, to which `export` writes each definition. */
export function filePaths(
  definitions: readonly Definition[],
  /** Paths that other definitions have. */
  taken: readonly string[] = [],
): ReadonlyMap<Definition, string> {
  const paths = new Map<Definition, string>();
  for (const kind of KINDS) {
    const folder = `${FOLDERS[kind]}/`;
    const names = new FileNames(
      taken.filter((path) => path.startsWith(folder)).map((path) => path.slice(folder.length)),
    );
    for (const definition of definitions.filter((one) => one.kind === kind)) {
      const { key, id = key, body } = definition;
      const name =
        kind === "handler"
          ? names.ofHandler(String(body["topic"]), String(body["id"]))
          : names.ofId(kind === "silence" ? id : key);
      paths.set(definition, `${FOLDERS[kind]}/${name}`);
    }
  }
  return paths;
}

export function planJson(plan: readonly Change[]): JsonRecord {
  const changes = plan.map((change) => {
    const { kind, name, path } = change;
    return { kind, name, path, change: verbOf(change) };
  });
  return { changes };
}

export function verbOf({ before, after }: Change): "create" | "change" | "delete" {
  if (after === undefined) return "delete";
  return before === undefined ? "create" : "change";
}

type Colour = "cyan" | "green" | "red";

export interface FormattedPlan {
  readonly lines: readonly string[];
  /** Colours of lines, by their index. */
  readonly colours: ReadonlyMap<number, Colour>;
}

/** A line diff for each file. */
export function formatPlan(plan: readonly Change[]): FormattedPlan {
  const lines: string[] = [];
  const colours = new Map<number, Colour>();
  const add = (line: string, colour?: Colour): void => {
    if (colour !== undefined) colours.set(lines.length, colour);
    lines.push(line);
  };
  for (const change of plan) {
    for (const [path, before, after] of changedFiles(change)) {
      const label = before === undefined ? "new" : after === undefined ? "removed" : "changed";
      add(`${path} (${label})`, "cyan");
      for (const line of diffLines(before ?? "", after ?? ""))
        add(line, line.startsWith("+") ? "green" : line.startsWith("-") ? "red" : undefined);
    }
  }
  add(summaryOf(plan));
  return { lines, colours };
}

/** Yields the path and the old and new content of each file that differs. */
function* changedFiles({ path, before, after }: Change) {
  const endings = new Set([
    ...Object.keys(before?.texts ?? {}),
    ...Object.keys(after?.texts ?? {}),
  ]);
  for (const ending of endings) {
    const [old, now] = [before?.texts[ending], after?.texts[ending]];
    if (old !== now) yield [path + ending, old, now] as const;
  }
}

export function summaryOf(plan: readonly Change[]): string {
  if (plan.length === 0) return "no differences";
  const counts = (["create", "change", "delete"] as const).flatMap((verb) => {
    const count = plan.filter((change) => verbOf(change) === verb).length;
    return count === 0 ? [] : [`${count} to ${verb}`];
  });
  return counts.join(", ");
}

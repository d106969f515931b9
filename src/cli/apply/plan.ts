/** Finds the changes that give a server the definitions of a directory, and describes them. */

import { diffLines } from "#lib/diff-lines.ts";
import { FileNames } from "#lib/formats/definition-names.ts";
import { compareBytes } from "#lib/formats/json.ts";
import type { JsonRecord } from "../api-client/api.ts";
import type { Colour } from "../output/messages.ts";
import { areEqual, type Definition, isOfRule, KINDS, type Kind } from "./definition.ts";
import { FOLDERS, type ReadDirectory, type Wanted } from "./from-files.ts";
import { inOrderOfNeed } from "./oncall.ts";

export interface Change {
  readonly kind: Kind;
  readonly key: string;
  readonly name: string;
  /** Below the directory, without the ending. */
  readonly path: string;
  readonly before: Definition | undefined;
  /** `undefined`: it is to be deleted. */
  readonly after: Definition | undefined;
  /** A rule file says it. */
  readonly isRule?: boolean;
}

export interface PlanOptions {
  /** Delete what the directory does not have, of the kinds that it has a folder for. */
  readonly prune: boolean;
}

/** In the order in which they are carried out: what others need first, and what nobody needs any more last. */
export function makePlan(
  { wanted, kinds, hasRules }: ReadDirectory,
  actual: readonly Definition[],
  { prune }: PlanOptions,
): readonly Change[] {
  const there = byKey(actual, ({ texts }) => texts[".yaml"] ?? "");
  const asked = byKey(wanted, (one) => one.complete(undefined).texts[".yaml"] ?? "");
  const changes = [...asked].flatMap(([key, one]): readonly Change[] => {
    const before = there.get(key);
    const after = one.complete(before);
    if (areEqual(before, after)) return [];
    const { kind, path, isRule = false } = one;
    return [{ kind, key: one.key, name: after.name, path, before, after, isRule }];
  });
  const names = filePaths(actual);
  const gone = [...there].flatMap(([key, before]): readonly Change[] => {
    const isOfFolder = kinds.has(before.kind) || (hasRules === true && isOfRule(before));
    if (!prune || asked.has(key) || !isOfFolder) return [];
    const { kind, name } = before;
    return [
      { kind, key: before.key, name, path: names.get(before) ?? "", before, after: undefined },
    ];
  });
  const order = (change: Change): number => KINDS.indexOf(change.kind);
  return [
    ...byNeed(changes.toSorted((a, b) => order(a) - order(b))),
    ...byNeed(gone.toSorted((a, b) => order(a) - order(b))).toReversed(),
  ];
}

/** Rotas stand together; some need others. */
function byNeed(changes: readonly Change[]): readonly Change[] {
  const rotas = changes.flatMap((change) => {
    const { key, kind, after, before } = change;
    return kind === "rota" ? [{ key, change, body: (after ?? before)?.body ?? {} }] : [];
  });
  const ordered = inOrderOfNeed(rotas).map(({ change }) => change);
  const at = changes.findIndex(({ kind }) => kind === "rota");
  return at === -1 ? changes : changes.toSpliced(at, ordered.length, ...ordered);
}

/** Silences may be alike: the first in the order of their texts is the first of the other side, too. */
function byKey<T extends Pick<Wanted, "kind" | "key">>(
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

/** The paths to which `export` writes the definitions of a server: below the directory, without endings. */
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

export interface ShownPlan {
  readonly lines: readonly string[];
  /** Colours of lines, by their index. */
  readonly marks: ReadonlyMap<number, Colour>;
}

/** File by file, with the lines that differ. */
export function showPlan(plan: readonly Change[]): ShownPlan {
  const lines: string[] = [];
  const marks = new Map<number, Colour>();
  const add = (line: string, colour?: Colour): void => {
    if (colour !== undefined) marks.set(lines.length, colour);
    lines.push(line);
  };
  for (const change of plan) {
    for (const [path, before, after] of textsOf(change)) {
      const word = before === undefined ? "new" : after === undefined ? "removed" : "changed";
      add(`${path} (${word})`, "cyan");
      for (const line of diffLines(before ?? "", after ?? ""))
        add(line, line.startsWith("+") ? "green" : line.startsWith("-") ? "red" : undefined);
    }
  }
  add(summaryOf(plan));
  return { lines, marks };
}

/** Files that differ: where, and what they hold before and after. */
function* textsOf({ path, before, after }: Change) {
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
  if (plan.length === 0) return "no difference";
  const counts = (["create", "change", "delete"] as const).flatMap((verb) => {
    const count = plan.filter((change) => verbOf(change) === verb).length;
    return count === 0 ? [] : [`${count} to ${verb}`];
  });
  return counts.join(", ");
}

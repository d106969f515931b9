/**
 * Parses YAML into a tree with line numbers, for precise error messages.
 *
 * All scalars stay strings, so the caller decides what `010` or `yes` means. Aliases and `<<` merge
 * keys are resolved.
 */

import type { Alias, Document, Node, ParsedNode, Scalar } from "yaml";
import { YAML_DEPTH_MAX, YAML_NODES_MAX } from "../limits.ts";
import { tooDeep, yamlLibrary, yamlMessage } from "./yaml.ts";

export type YamlTree =
  | { readonly kind: "text"; readonly text: string; readonly line: number }
  | { readonly kind: "list"; readonly items: readonly YamlTree[]; readonly line: number }
  | {
      readonly kind: "map";
      readonly members: ReadonlyMap<string, YamlTree>;
      /** The line of each key, except merged ones. A nested value starts on a later line. */
      readonly keyLines?: ReadonlyMap<string, number>;
      readonly line: number;
    };

export interface YamlFile {
  /** The first document, or `undefined` if the file is empty. */
  readonly tree: YamlTree | undefined;
  /** The line of a second document, if there is one. */
  readonly more: number | undefined;
}

/** An error at a specific line of a file. */
export class LineError extends Error {
  override name = "LineError";
  readonly line: number;
  /** The position of a syntax error in the text. */
  readonly offset: number | undefined;

  constructor(line: number, message: string, offset?: number) {
    super(message);
    this.line = line;
    this.offset = offset;
  }
}

/** Throws `LineError`. */
export function parseYamlTree(text: string): YamlFile {
  const { isAlias, isScalar, LineCounter, parseAllDocuments } = yamlLibrary();
  const lines = new LineCounter();
  const documents = parseAllDocuments<ParsedNode>(text, { schema: "failsafe", lineCounter: lines });
  if (!Array.isArray(documents)) return { tree: undefined, more: undefined };
  const [first, second] = documents;
  const [error] = first?.errors ?? [];
  if (error !== undefined) {
    const message = yamlMessage(error).replace(/ at line \d+, column \d+$/, "");
    throw new LineError(lines.linePos(error.pos[0]).line, message, error.pos[0]);
  }
  if (first === undefined) return { tree: undefined, more: undefined };
  const more = second === undefined ? undefined : lines.linePos(second.range?.[0] ?? 0).line;
  const { contents } = first;
  const isEmpty = contents === null || (isScalar(contents) && contents.source === "");
  if (isEmpty) return { tree: undefined, more };
  const lineOf = (node: Node): number => lines.linePos(node.range?.[0] ?? 0).line;
  const targets = aliasesOf(first);
  const resolve = (node: Node): Node | undefined => (isAlias(node) ? targets.get(node) : node);
  return { tree: new TreeMaker(lineOf, resolve).make(contents), more };
}

/** Resolves all aliases in one pass, because the library scans the whole document for each one. */
function aliasesOf(document: Document.Parsed<ParsedNode>): ReadonlyMap<Alias, Node | undefined> {
  const { isAlias, visit } = yamlLibrary();
  const anchors = new Map<string, Node>();
  const targets = new Map<Alias, Node | undefined>();
  visit(document, {
    Node: (_key, node) => {
      if (isAlias(node)) targets.set(node, anchors.get(node.source));
      else if (node.anchor !== undefined) anchors.set(node.anchor, node);
    },
  });
  return targets;
}

class TreeMaker {
  readonly #yaml = yamlLibrary();
  readonly #lineOf: (node: Node) => number;
  readonly #resolve: (node: Node) => Node | undefined;
  /** Remaining node budget. Nested aliases can expand a small file exponentially. */
  #left = YAML_NODES_MAX;
  #depth = 0;

  constructor(lineOf: (node: Node) => number, resolve: (node: Node) => Node | undefined) {
    this.#lineOf = lineOf;
    this.#resolve = resolve;
  }

  make(given: Node): YamlTree {
    const line = this.#lineOf(given);
    if (this.#left-- <= 0) throw new LineError(line, `more than ${YAML_NODES_MAX} values`);
    if (this.#depth >= YAML_DEPTH_MAX) throw new LineError(line, tooDeep());
    this.#depth++;
    const tree = this.#read(given, line);
    this.#depth--;
    return tree;
  }

  #read(given: Node, line: number): YamlTree {
    const node = this.#resolve(given);
    if (this.#yaml.isScalar(node)) return { kind: "text", text: textOf(node), line };
    if (this.#yaml.isSeq<Node | null>(node)) {
      return { kind: "list", items: node.items.map((item) => this.#child(item, line)), line };
    }
    if (!this.#yaml.isMap<Node, Node | null>(node))
      throw new LineError(line, "an alias of nothing");
    const own = new Map<string, YamlTree>();
    const merged = new Map<string, YamlTree>();
    const keyLines = new Map<string, number>();
    for (const { key, value } of node.items) {
      const name = this.make(key);
      if (name.kind !== "text") throw new LineError(name.line, "a key must be a text");
      const child = this.#child(value, name.line);
      keyLines.set(name.text, name.line);
      if (name.text === "<<") this.#merge(child, merged);
      else own.set(name.text, child);
    }
    for (const [name, child] of merged) if (!own.has(name)) own.set(name, child);
    return { kind: "map", members: own, keyLines, line };
  }

  #child(node: Node | null, line: number): YamlTree {
    return node === null ? { kind: "text", text: "", line } : this.make(node);
  }

  /** If several maps have the same key, the first wins. */
  #merge(from: YamlTree, into: Map<string, YamlTree>): void {
    if (from.kind === "text") throw new LineError(from.line, "<< needs a map");
    if (from.kind === "list") for (const one of from.items) this.#merge(one, into);
    else {
      for (const [name, child] of from.members) if (!into.has(name)) into.set(name, child);
    }
  }
}

/** An unquoted `null` becomes an empty string. */
function textOf(scalar: Scalar): string {
  const text = String(scalar.value ?? "");
  const isNull = scalar.type === "PLAIN" && /^(~|null|Null|NULL)$/.test(text);
  return isNull ? "" : text;
}

/**
 * The nodes of a running task without what was said about them: names, types, and who feeds whom.
 *
 * That is all that is asked for while a task runs, and tasks of one form have it in common, whatever their vars and
 * constants are.
 */

import type { NodeDefinition, NodeType, PropertyCall, TickValue } from "#tick/environment.ts";
import { SHARED_VALUES_MAX } from "../../limits.ts";
import { SharedValues } from "../../shared-values.ts";

const NO_VALUES: readonly TickValue[] = [];
const NO_CALLS: PropertyCall[] = [];

/** By the type of the source, which each environment has its own of; then by form. */
const outlines = new WeakMap<NodeType, SharedValues<readonly NodeDefinition[]>>();

/** The same nodes in the same order. Of their calls only `quiet` is left. */
export function outlineOf(nodes: readonly NodeDefinition[]): readonly NodeDefinition[] {
  const [source] = nodes;
  if (source === undefined) return nodes;
  let known = outlines.get(source.type);
  if (known === undefined) {
    known = new SharedValues(SHARED_VALUES_MAX);
    outlines.set(source.type, known);
  }
  return known.of(nodes.map(formOf).join(" "), () => makeOutline(nodes));
}

function formOf({ name, type, parents, calls }: NodeDefinition): string {
  const feeds = parents.map(({ id }) => id).join(",");
  return `${name}:${type.goType}:${type.method}:${feeds}${calls.some(isQuiet) ? "q" : ""}`;
}

function makeOutline(nodes: readonly NodeDefinition[]): readonly NodeDefinition[] {
  const made = new Map<NodeDefinition, NodeDefinition>();
  return nodes.map((node) => {
    const parents = node.parents.map((parent) => made.get(parent) ?? parent);
    const quiet = node.calls.filter(isQuiet);
    const calls = quiet.length === 0 ? NO_CALLS : quiet;
    const short = { ...node, parents, args: NO_VALUES, calls, position: undefined };
    made.set(node, short);
    return short;
  });
}

function isQuiet({ name }: PropertyCall): boolean {
  return name === "quiet";
}

/**
 * `"team" == "infra"`: double quotes name a tag or a field here, and mean a text in most other languages. The comparison may
 * be meant, so it is no fault; but who meant the text is never notified.
 */

import type { Position } from "../environment.ts";
import type { Expression } from "../syntax/ast.ts";
import { children } from "../syntax/inspect.ts";

export interface MistakenQuotes {
  /** The name that may be meant as a text. */
  readonly name: string;
  readonly position: Position;
  readonly message: string;
}

/** Every `==` and `!=` between two references. */
export function* mistakenQuotes(node: Expression): Iterable<MistakenQuotes> {
  for (const child of children(node)) yield* mistakenQuotes(child);
  if (node.kind !== "binary" || (node.operator !== "==" && node.operator !== "!=")) return;
  const { operator, left, right, position } = node;
  if (left.kind !== "reference" || right.kind !== "reference") return;
  const message = `"${left.name}" ${operator} "${right.name}" compares two tags or fields; for a text write '${right.name}'`;
  yield { name: right.name, position, message };
}

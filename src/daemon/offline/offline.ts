/**
 * The nodes and properties that scripts may use, for tools that read scripts without a running daemon.
 *
 * The tables are the same as a daemon's, with the texts of the default configuration: every node, and the property of
 * every handler kind, whether it is enabled somewhere or not.
 */

import { HandlerKinds } from "#alert/handler-kinds.ts";
import type { UdfInfo } from "#engine/io-ports.ts";
import { defineUdf } from "#engine/points/udf-node.ts";
import { makeTickEnvironment } from "#engine/tick-environment.ts";
import { HANDLER_KINDS } from "#handlers/kinds/registry.ts";
import type { NodeType, TickEnvironment } from "#tick/environment.ts";

/** A user-defined function of which only the name is known, and perhaps what it gives. */
export interface NamedUdf {
  readonly name: string;
  /** `same`: what it gets. */
  readonly provides: "stream" | "batch" | "same";
}

/** A daemon's description of a user-defined function. */
export type KnownUdf = UdfInfo & { readonly name: string };

/** Built anew on each call. */
export function offlineEnvironment(
  named: readonly NamedUdf[] = [],
  known: readonly KnownUdf[] = [],
): TickEnvironment {
  const handlers = new HandlerKinds(HANDLER_KINDS).properties();
  const udfs = new Map(known.map((udf) => [udf.name, defineUdf(udf.name, udf)]));
  const environment = makeTickEnvironment({ handlers, udfs });
  const dynamic = new Map(environment.dynamic);
  for (const udf of named) dynamic.set(udf.name, namedType(udf));
  return { ...environment, dynamic };
}

function namedType({ name, provides }: NamedUdf): NodeType {
  return {
    method: `@${name}`,
    desc: name,
    goType: "*pipeline.UDFNode",
    params: [],
    properties: [],
    isOpen: true,
    wants: "either",
    provides,
    doc: "A function of the configuration.",
  };
}

/** Validates every definition of a directory, without planning changes. */

import type { Kind } from "#definitions/definition.ts";
import type { DesiredDefinition } from "#definitions/desired.ts";
import { type JsonRecord, text } from "#definitions/json.ts";
import { errorMessage } from "#lib/errors.ts";
import { definitionErrors, type ValidationDeps } from "./validate.ts";

export interface InvalidDefinition {
  readonly definition: DesiredDefinition;
  readonly error: string;
}

/**
 * `kinds` are the kinds that have a folder. Templates and people without a folder are assumed to be
 * on the server.
 */
export async function invalidDefinitions(
  desired: readonly DesiredDefinition[],
  kinds: ReadonlySet<Kind>,
  server: ValidationDeps,
): Promise<readonly InvalidDefinition[]> {
  const invalid: InvalidDefinition[] = [];
  const templates = new Map<string, string>();
  const defaults = { author: "vet", isShared: false, templates };
  const completed: { definition: DesiredDefinition; body: JsonRecord }[] = [];
  for (const definition of desired) {
    try {
      const { body } = definition.complete(undefined, defaults);
      if (definition.kind === "template") templates.set(definition.key, text(body, "script"));
      if (kinds.has("template") || text(body, "template-id") === "")
        completed.push({ definition, body });
    } catch (error) {
      invalid.push({ definition, error: errorMessage(error) });
    }
  }
  const of = (kind: Kind) => completed.filter(({ definition }) => definition.kind === kind);
  // `definitionErrors` checks the shape of each body.
  const bodies = (kind: Kind) => of(kind).map(({ body }) => body as never);
  const set = {
    templates: bodies("template"),
    tasks: of("task").map(({ body }) => ({ ...body, cluster: false })),
    handlers: bodies("handler"),
    silences: bodies("silence"),
    plans: bodies("plan"),
    people: [...bodies("person"), ...(kinds.has("person") ? [] : peopleIn(bodies("rota")))],
    rotas: bodies("rota"),
  };
  for (const { kind, id, error } of await definitionErrors(set, server)) {
    const found = of(kind).find(({ body }, index) => id === idOf(kind, body, index));
    if (found !== undefined) invalid.push({ definition: found.definition, error });
  }
  return invalid;
}

/** The ID by which `definitionErrors` reports a definition. */
function idOf(kind: Kind, body: JsonRecord, index: number): string {
  if (kind === "silence") return String(index);
  return kind === "handler" ? `${text(body, "topic")}/${text(body, "id")}` : text(body, "id");
}

/** Stand-ins for the people that rotas and their swaps refer to. */
function peopleIn(rotas: readonly JsonRecord[]) {
  const ids = rotas.flatMap(({ people = [], swaps = [] }) => [
    people,
    ...[swaps].flat().map((swap): unknown => Object(swap).who),
  ]);
  const ways = [{ kind: "log", options: { path: "/dev/null" } }];
  return [...new Set(ids.flat())].map((id) => ({ id: String(id), zone: "UTC", ways }));
}

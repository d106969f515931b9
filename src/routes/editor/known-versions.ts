/**
 * Remembers which route files were applied or exported, so that `export` can replace them although
 * they differ from the directory's own record, or the directory has none.
 */

import { Type } from "@sinclair/typebox";
import type { DefinitionFeature } from "#apply/feature.ts";
import { versionOf } from "#definitions/exported-routes.ts";
import { routesKeyOf } from "#definitions/kinds/alertmanager.ts";
import { errorMessage } from "#lib/errors.ts";
import type { Runtime } from "#lib/runtime.ts";
import { sharedRecord } from "#lib/shared-records.ts";

interface KnownVersions {
  readonly routes: string;
  readonly versions: readonly string[];
  /** When the list began. A stored record may lack it, and its last edit then stands in. */
  readonly sinceMs?: number;
}

export const knownVersions = sharedRecord<KnownVersions>({
  name: "route-versions",
  idOf: ({ routes }) => routes,
  schema: Type.Object({
    routes: Type.String(),
    versions: Type.Array(Type.String()),
    sinceMs: Type.Optional(Type.Number()),
  }),
});

const VERSIONS_KEPT = 200;

/** Returns the whole list. Never rejects, because the routes themselves are not affected. */
export async function rememberVersions(
  team: string | undefined,
  texts: readonly string[],
  { transactions }: Runtime & DefinitionFeature,
): Promise<Required<KnownVersions>> {
  const { clock, log, records } = transactions.services;
  const [table, routes] = [records.of(knownVersions), routesKeyOf(team)];
  const stored = table.get(routes);
  const sinceMs =
    stored === undefined ? clock.now().ms : (stored.sinceMs ?? table.editedMs(routes));
  const known = stored?.versions ?? [];
  const current = texts.map(versionOf);
  if (current.every((one) => known.includes(one))) return { routes, versions: known, sinceMs };
  const versions = [...new Set([...current, ...known])].slice(0, VERSIONS_KEPT);
  await table.put({ routes, versions, sinceMs }).catch((error: unknown) => {
    log.warn("failed to record the version of the routes", { err: errorMessage(error) });
  });
  return { routes, versions, sinceMs };
}

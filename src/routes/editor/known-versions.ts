/**
 * Remembers which route files were applied or exported. Any other file has changes that the server
 * has never seen, so `export` keeps it.
 */

import { Type } from "@sinclair/typebox";
import type { DefinitionFeature } from "#apply/feature.ts";
import { versionOf } from "#definitions/exported-routes.ts";
import { routesKeyOf } from "#definitions/kinds/alertmanager.ts";
import { errorMessage } from "#lib/errors.ts";
import type { Runtime } from "#lib/runtime.ts";
import { sharedRecord } from "#lib/shared-records.ts";

const knownVersions = sharedRecord<{ readonly routes: string; readonly versions: string[] }>({
  name: "route-versions",
  idOf: ({ routes }) => routes,
  schema: Type.Object({ routes: Type.String(), versions: Type.Array(Type.String()) }),
});

const VERSIONS_KEPT = 200;

/** Returns all known versions. Never rejects, because a forgotten version only keeps a file. */
export async function rememberVersions(
  team: string | undefined,
  texts: readonly string[],
  { transactions }: Runtime & DefinitionFeature,
): Promise<readonly string[]> {
  const { log, records } = transactions.services;
  const [table, routes] = [records.of(knownVersions), routesKeyOf(team)];
  const known = table.get(routes)?.versions ?? [];
  const current = texts.map(versionOf);
  if (current.every((one) => known.includes(one))) return known;
  const versions = [...new Set([...current, ...known])].slice(0, VERSIONS_KEPT);
  await table.put({ routes, versions }).catch((error: unknown) => {
    log.warn("failed to record the version of the routes", { err: errorMessage(error) });
  });
  return versions;
}

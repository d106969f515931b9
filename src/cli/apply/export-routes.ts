/** Finds the files that `export` writes for the routes. */

import { existsSync, readFileSync, statSync } from "node:fs";
import { basename, isAbsolute, join } from "node:path";
import { originsOf, versionOf, withOrigin, withoutOrigin } from "#definitions/exported-routes.ts";
import { ALERTMANAGER_FILES } from "#definitions/kinds/alertmanager.ts";
import { readUserText } from "#lib/formats/user-text.ts";
import { type ApiClient, ApiError } from "../api-client/api.ts";
import { fileCall } from "../environment.ts";

export interface RouteFiles {
  /** The files to write, by relative path. */
  readonly texts: ReadonlyMap<string, string>;
  /** The contents of the files that `texts` replaces, by a name that is unique to each. */
  readonly copies: ReadonlyMap<string, string>;
  /** Files with changes that the server has never seen. If there are any, nothing is written. */
  readonly unapplied: readonly string[];
  /** True if the server wants `export` to fail in that case. */
  readonly failsIfSkipped: boolean;
}

/**
 * Returns `undefined` if there are no routes to export. With `isNamed`, the user has asked for the
 * routes themselves, so they replace any file and can be applied to any cluster.
 */
export async function routeFiles(
  directory: string,
  api: ApiClient,
  {
    isNamed,
    nowMs,
    team,
  }: { readonly team: string | undefined; readonly isNamed: boolean; readonly nowMs: number },
): Promise<RouteFiles | undefined> {
  const found = await api
    .find("GET /alerts/routes/export", { query: team === undefined ? {} : { team } })
    .catch((error: unknown) => {
      // Read-only users can export the other definitions.
      if (!(error instanceof ApiError) || error.status !== 403) throw error;
    });
  if (found === undefined) return undefined;
  const local = (name: string): string | undefined => {
    const path = join(directory, name);
    return existsSync(path)
      ? fileCall(path, () => readUserText(readFileSync(path), name))
      : undefined;
  };
  const name = ALERTMANAGER_FILES.find(local) ?? ALERTMANAGER_FILES[0];
  const {
    digest,
    known,
    "known-for-ms": knownForMs = Number.POSITIVE_INFINITY,
    "known-origins": knownOrigins,
    "fail-skipped": failsIfSkipped = false,
    origin,
    templates,
    text,
  } = found;
  const own = local(name) ?? "";
  // A file that has the server's secrets itself is up to date.
  const isCurrent =
    Bun.SHA256.hash(own, "hex") === digest || (!isNamed && withoutOrigin(own) === text);
  const isInside = (path: string): boolean => !isAbsolute(path) && !/(^|[/\\])\.|\\/.test(path);
  const differing = [
    ...templates.filter((one) => isInside(one.name)),
    ...(isCurrent ? [] : [{ name, text: origin && !isNamed ? withOrigin(text, origin) : text }]),
  ]
    .map((one) => ({ ...one, old: local(one.name) }))
    .filter((one) => one.old !== one.text);
  const replaced = differing.flatMap(({ name, old }) => (old ? { name, old } : []));
  // The server has no version to compare a file with if another cluster has exported the file, or
  // if the file is older than the server's list.
  const origins = originsOf(own);
  const isForeign =
    origins.length > 0 && origins.every((id) => knownOrigins?.includes(id) === false);
  const isComparable = (name: string): boolean =>
    !isForeign && Math.floor(statSync(join(directory, name)).mtimeMs) >= nowMs - knownForMs;
  const unapplied = replaced
    .filter(
      ({ name, old }) =>
        !isNamed && known?.includes(versionOf(old)) === false && isComparable(name),
    )
    .map((one) => one.name);
  if (unapplied.length > 0)
    return { texts: new Map(), copies: new Map(), unapplied, failsIfSkipped };
  return {
    texts: new Map(differing.map((one) => [one.name, one.text])),
    copies: new Map(
      replaced.map((one) => [`${basename(one.name)}.${versionOf(one.old)}`, one.old]),
    ),
    unapplied,
    failsIfSkipped,
  };
}

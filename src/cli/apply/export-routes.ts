/** Finds the files that `export` writes for the routes. */

import { existsSync, readFileSync, statSync } from "node:fs";
import { basename, isAbsolute, join } from "node:path";
import { versionOf, withOrigin, withoutOrigin } from "#definitions/exported-routes.ts";
import { ALERTMANAGER_FILES } from "#definitions/kinds/alertmanager.ts";
import { readUserText } from "#lib/formats/user-text.ts";
import { type ApiClient, ApiError } from "../api-client/api.ts";
import { fileCall } from "../environment.ts";
import { readRecord, recordedVersionOf } from "./export-record.ts";

export interface RouteFiles {
  /** The files to write, by relative path. */
  readonly texts: ReadonlyMap<string, string>;
  /** The route files as they are after the export, for its record. */
  readonly current: ReadonlyMap<string, string>;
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
  const exported = origin && !isNamed ? withOrigin(text, origin) : text;
  const files = [
    ...templates.filter((one) => isInside(one.name)),
    { name, text: isCurrent ? own : exported },
  ].map((one) => ({ ...one, old: local(one.name) }));
  const differing = files.filter((one) => one.old !== one.text);
  const replaced = differing.flatMap(({ name, old }) => (old ? { name, old } : []));
  const record = readRecord(directory);
  const isEdited = ({ name, old }: { readonly name: string; readonly old: string }): boolean => {
    if (record?.get(name)?.version === recordedVersionOf(old)) return false;
    // A file that was applied has no changes to lose.
    if (known?.includes(versionOf(old)) !== false) return false;
    // Release 1.4.0 kept neither a record nor a list, so nothing is known about its files.
    return (
      record !== undefined ||
      Math.floor(statSync(join(directory, name)).mtimeMs) >= nowMs - knownForMs
    );
  };
  const unapplied = isNamed ? [] : replaced.filter(isEdited).map((one) => one.name);
  if (unapplied.length > 0)
    return { texts: new Map(), current: new Map(), copies: new Map(), unapplied, failsIfSkipped };
  return {
    texts: new Map(differing.map((one) => [one.name, one.text])),
    current: new Map(files.map((one) => [one.name, one.text])),
    copies: new Map(
      replaced.map((one) => [`${basename(one.name)}.${versionOf(one.old)}`, one.old]),
    ),
    unapplied,
    failsIfSkipped,
  };
}

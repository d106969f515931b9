/**
 * The differences between InfluxDB 1, 2 and 3: their names for what 1.x calls a database with a retention policy, and the
 * addresses for writing points.
 *
 * All three answer InfluxQL at `/query`. Sources: the pages "Database and retention policy mapping" and "/api/v2/write"
 * of https://docs.influxdata.com/influxdb/v2/, and "InfluxQL DBRP naming convention", "/api/v3/write_lp" and "/ping" of
 * https://docs.influxdata.com/influxdb3/core/.
 */

import type { Dbrp } from "#model/dbrp.ts";

export type Generation = 1 | 2 | 3;

/** Read from the answer of `/ping`; `undefined`: this is no InfluxDB. InfluxDB Cloud, which wants a token, names no version. */
export function generationOf(
  { status, headers }: Pick<Response, "status" | "headers">,
  hasToken: boolean,
): Generation | undefined {
  const version = headers.get("X-Influxdb-Version") ?? "";
  if (status === 200) return /^v?3\./.test(version) ? 3 : undefined;
  if (status !== 204) return undefined;
  return /^v?2\./.test(version) || (version === "" && hasToken) ? 2 : 1;
}

const isUsual = (rp: string): boolean => ["", "autogen", "default"].includes(rp.toLowerCase());

/** A database of InfluxDB 3. */
export function databaseOf({ db, rp }: Dbrp): string {
  return isUsual(rp) ? db : `${db}/${rp}`;
}

/** Buckets of InfluxDB 2 that may stand for it, the likeliest first: an upgrade from 1.x names them with the policy. */
export function bucketsOf({ db, rp }: Dbrp): readonly string[] {
  if (rp === "") return [db, `${db}/autogen`];
  return isUsual(rp) ? [db, `${db}/${rp}`] : [`${db}/${rp}`];
}

const PRECISIONS: Readonly<Record<string, readonly [v2: string, v3: string]>> = {
  ns: ["ns", "nanosecond"],
  u: ["us", "microsecond"],
  ms: ["ms", "millisecond"],
  s: ["s", "second"],
};

export interface WritePlace {
  readonly path: string;
  readonly params: Readonly<Record<string, string>>;
}

/** `undefined` where only the way of 1.x knows the precision, which all generations offer. */
export function placeInBucket(
  bucket: string,
  organization: string,
  precision: string,
): WritePlace | undefined {
  const [name] = PRECISIONS[precision] ?? [];
  if (name === undefined) return undefined;
  return { path: "/api/v2/write", params: { org: organization, bucket, precision: name } };
}

export function placeInDatabase(database: string, precision: string): WritePlace | undefined {
  const [, name] = PRECISIONS[precision] ?? [];
  if (name === undefined) return undefined;
  return { path: "/api/v3/write_lp", params: { db: database, precision: name } };
}

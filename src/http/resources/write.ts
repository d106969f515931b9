/**
 * `/write` and `/api/v2/write`: line protocol.
 *
 * A body with any invalid line is rejected as a whole. The response is sent once all tasks have
 * processed the points and the resulting alerts are durable. If the engine's backlog is full or too
 * many writes are in flight, the status is 503 and nothing is written.
 *
 * `/api/v2/write` is an extension for InfluxDB 2 clients. Its bucket is `db/rp` or `db`, and its
 * errors have that API's format.
 */

import type { Precision } from "#engine/ports.ts";
import { ZERO_TIME } from "#lib/time.ts";
import { LineProtocolReader } from "#model/line-protocol/line-protocol.ts";
import { SeriesTable } from "#model/series-table.ts";
import { type ApiError, asCoded, asText, badRequest } from "../errors.ts";
import { handleWrite, type WriteTarget } from "../middleware/write-handler.ts";
import { defineResource } from "../route.ts";

const PRECISIONS: ReadonlyMap<string, Precision> = new Map([
  ["n", "ns"],
  ["ns", "ns"],
  ["u", "u"],
  ["ms", "ms"],
  ["s", "s"],
  ["m", "m"],
  ["h", "h"],
]);

/** Units of the 2.x API. */
const UNITS: ReadonlyMap<string, Precision> = new Map([
  ["", "ns"],
  ["ns", "ns"],
  ["us", "u"],
  ["ms", "ms"],
  ["s", "s"],
]);

export const write = defineResource({
  name: "write",
  doc: "Points in line protocol.",
  routes: [
    {
      method: "POST",
      path: "/write",
      summary: "Writes line protocol, optionally gzipped.",
      query: {
        db: "Database; required.",
        rp: "Retention policy. Default: the configured default.",
        precision: "Unit of timestamps: n, ns (default), u, ms, s, m or h.",
        consistency: "Accepted and ignored.",
      },
      responses: {
        204: "written",
        400: "text: one message per bad line; nothing was written",
        401: "text: the user may not write to this database",
        413: "text: the body is too large",
        503: "text: the server is overloaded; nothing was written",
      },
      handler: (call, services) =>
        handleWrite(call, services, { target: targetFromDatabase, formatError: asText }),
    },
    {
      method: "POST",
      path: "/api/v2/write",
      summary: "Writes line protocol, for InfluxDB 2 clients.",
      query: {
        bucket:
          "`database/retention-policy`, or `database` for the default retention policy; required.",
        precision: "Unit of timestamps: ns (default), us, ms or s.",
        org: "Accepted and ignored.",
        orgID: "Accepted and ignored.",
      },
      responses: {
        204: "written",
        400: "code `invalid`: one message per bad line; nothing was written",
        401: "code `unauthorized`: the user may not write to this database",
        413: "code `request too large`",
        503: "code `unavailable`: the server is overloaded; nothing was written",
      },
      handler: (call, services) =>
        handleWrite(call, services, { target: targetFromBucket, formatError: asCoded }),
    },
  ],
});

const targetFromDatabase: WriteTarget = ({ query }, { settings }, body) => {
  const db = query.get("db") ?? "";
  if (db === "") throw withoutDatabase(body);
  return {
    db,
    rp: query.get("rp") || settings.defaultRetentionPolicy,
    precision: PRECISIONS.get(query.get("precision") ?? "") ?? "ns",
  };
};

const targetFromBucket: WriteTarget = ({ query }, { settings }) => {
  const bucket = query.get("bucket") ?? "";
  const slash = bucket.indexOf("/");
  const db = slash < 0 ? bucket : bucket.slice(0, slash);
  if (db === "")
    throw badRequest('bucket is required, as "database/retention-policy" or "database"');
  const precision = UNITS.get(query.get("precision") ?? "");
  if (precision === undefined) {
    throw badRequest("invalid precision; valid precision units are ns, us, ms, and s");
  }
  const rp = slash < 0 ? "" : bucket.slice(slash + 1);
  return { db, rp: rp || settings.defaultRetentionPolicy, precision };
};

/** As in upstream, parse errors take precedence over the missing database. */
function withoutDatabase(body: Uint8Array): ApiError {
  const reader = new LineProtocolReader(new SeriesTable());
  const options = { db: "", rp: "", precision: "ns" as const, now: ZERO_TIME, wants: () => false };
  const { errors } = reader.read(body, options, () => {});
  return badRequest(errors.length > 0 ? errors.join("\n") : "database is required");
}

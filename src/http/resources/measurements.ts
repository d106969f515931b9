/**
 * `/measurements`: the measurements that this member has received, to help with writing scripts. An
 * extension.
 */

import { compareBytes } from "#lib/formats/json.ts";
import { jsonResponse } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

export const measurements = defineResource({
  name: "measurements",
  doc: "Received measurements.",
  routes: [
    {
      method: "GET",
      path: "/measurements",
      summary: "Lists the measurements that this member has received, with their fields and tags.",
      responses: {
        200: '{"measurements": [{"db", "rp", "measurement", "points", "fields": {"<name>": "<type>"}, "tags", "tag-values": {"<tag>": <count>}}]}',
      },
      handler: list,
    },
  ],
});

function list(_call: RouteRequest, { engine }: HttpServices): Response {
  const rows = engine
    .measurements()
    .map(({ db, rp, measurement, points, fields, tags, ...more }) => ({
      db,
      rp,
      measurement,
      points,
      fields,
      tags,
      "tag-values": more["tag-values"],
    }));
  const ordered = rows.toSorted(
    (a, b) =>
      compareBytes(a.db, b.db) ||
      compareBytes(a.rp, b.rp) ||
      compareBytes(a.measurement, b.measurement),
  );
  return jsonResponse({ measurements: ordered });
}

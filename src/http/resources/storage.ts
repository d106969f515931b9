/** `/storage`: backups, and upstream's list of stores. */

import { Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import { badRequest, unknown } from "../errors.ts";
import { readJson } from "../middleware/body.ts";
import { jsonResponse, link, noContent } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

/** Upstream's store names. Here they are all in one database file. */
const STORES: readonly string[] = [
  "overrides",
  "load",
  "handler-specs",
  "topic-states",
  "tasks",
  "recordings",
  "replays",
];

const ActionBody = Type.Object({ action: Type.String({ description: "rebuild" }) });

export const storage = defineResource({
  name: "storage",
  doc: "Storage and backups.",
  routes: [
    {
      method: "GET",
      path: "/storage/backup",
      summary: "Downloads a consistent copy of the database.",
      responses: { 200: "application/octet-stream" },
      handler: backup,
    },
    {
      method: "GET",
      path: "/storage/stores",
      summary: "Lists the stores.",
      responses: { 200: '{"link", "storage": […]}' },
      handler: listStores,
    },
    {
      method: "POST",
      path: "/storage/stores/*",
      summary: "Accepted for compatibility. Indexes never need rebuilding, so this does nothing.",
      body: ActionBody,
      responses: { 204: "done", 400: "error", 404: "error" },
      handler: rebuild,
    },
  ],
});

async function backup(_call: RouteRequest, services: HttpServices): Promise<Response> {
  const copy = await services.store.backup();
  return new Response(copy, {
    headers: {
      "Content-Type": "application/octet-stream",
      "Content-Disposition": 'attachment; filename="kapacitor.db"',
      "Content-Length": String(copy.size),
    },
  });
}

function listStores(): Response {
  return jsonResponse({
    link: link("/storage/stores"),
    storage: STORES.map((name) => ({ link: link(`/storage/stores/${name}`), name })),
  });
}

async function rebuild(call: RouteRequest): Promise<Response> {
  const name = call.params["*"] ?? "";
  const body = await readJson(call.request, ActionBody);
  if (!STORES.includes(name)) throw unknown(`unknown storage "${name}"`);
  if (!body.ok) throw badRequest(`failed to unmarshal storage action ${body.error}`);
  const action = Value.Check(ActionBody, body.value) ? body.value.action : "";
  if (action !== "rebuild") {
    throw badRequest(`failed to unmarshal storage action unknown StorageAction ${action}`);
  }
  return noContent();
}

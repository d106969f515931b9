/** `/loglevel`: sets the log level until the next restart. */

import { Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import type { LogLevel } from "#lib/log.ts";
import { badRequest } from "../errors.ts";
import { readJson } from "../middleware/body.ts";
import { noContent } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

const LevelBody = Type.Object({
  level: Type.String({ description: "debug, info or error, in any case." }),
});

const LEVELS: readonly LogLevel[] = ["debug", "info", "error"];

export const loglevel = defineResource({
  name: "loglevel",
  doc: "The log level.",
  routes: [
    {
      method: "POST",
      path: "/loglevel",
      summary: "Sets the log level until the next restart.",
      body: LevelBody,
      responses: { 204: "set", 400: "error" },
      handler: setLevel,
    },
  ],
});

const INVALID = "invalid log level";

async function setLevel(call: RouteRequest, services: HttpServices): Promise<Response> {
  const body = await readJson(call.request, LevelBody);
  if (!body.ok) throw badRequest(`invalid json: ${body.error}`);
  if (!Value.Check(LevelBody, body.value)) throw badRequest(INVALID);
  const wanted = body.value.level.toLowerCase();
  const level = LEVELS.find((known) => known === wanted);
  if (level === undefined) throw badRequest(INVALID);
  services.logs.setLevel(level);
  return noContent();
}

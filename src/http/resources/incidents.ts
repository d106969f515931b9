/** `/alerts/incident` and `/oncall/incidents`: incidents and their notes. An extension. */

import { alertDigest } from "#alert/history/firings.ts";
import { authorOf } from "#auth/author.ts";
import { presentTimeline } from "#incidents/present.ts";
import { readFiring, readRecentFirings } from "#incidents/read-incident.ts";
import { openIncidents } from "#oncall/open-incidents.ts";
import { badRequest, unknown } from "../errors.ts";
import { bodyOf } from "../middleware/validate.ts";
import { plainJsonResponse } from "../response.ts";
import { routesUsing } from "../route.ts";
import type { Services } from "../services.ts";
import { markJson } from "./marks.ts";

const route = routesUsing<Services<"alerts" | "history" | "incidents" | "oncall" | "routes">>();

export const incidents = [
  route("GET /alerts/incident", async ({ query }, services) =>
    plainJsonResponse(await services.incidents.read(query, services)),
  ),
  route("GET /alerts/timeline", async ({ query }, services) =>
    presentTimeline(await readRecentFirings(query, services), services),
  ),
  route(
    "POST /alerts/incident/notes",
    async ({ body, user }, services) => {
      const { topic, id, beganMs: atMs } = await readFiring(body, services);
      const edit = await services.marks.create({
        text: body.text,
        time: services.clock.now(),
        isNow: true,
        user: services.settings.authEnabled ? authorOf(user, services) : (body.user ?? ""),
        about: { alert: alertDigest({ topic, id }), atMs },
      });
      if (edit.kind !== "done") throw badRequest(`invalid note: ${edit.error}`);
      return markJson(edit.mark);
    },
    bodyOf("note"),
  ),
  route("GET /oncall/incidents", async ({ query: { rota = "" } }, services) => {
    if (!services.oncall.directory.has(rota))
      throw unknown(`there is no rota ${rota}`, "unknown-rota");
    return { incidents: await openIncidents(rota, services) };
  }),
];

/** `/rotas`: on-call schedules. An extension. */

import type { CalendarAddress } from "#api/oncall.ts";
import { CALENDAR_END, CALENDAR_PATH } from "#domain/http/ack-path.ts";
import { SharedRecordError } from "#lib/shared-records.ts";
import type { Rota } from "#oncall/rota.ts";
import { authorizeOwner, mayEdit, teamOf } from "#teams/access.ts";
import { ApiError, badRequest, unknown } from "../errors.ts";
import { definitionBody } from "../middleware/validate.ts";
import { type Call, routesUsing, type WithParams } from "../route.ts";
import type { Services } from "../services.ts";
import { redacted, shiftJson, spanOf } from "./oncall.ts";
import { definitionOf, unwrapEdit } from "./people.ts";

type Uses = Services<"definitions" | "oncall">;
const route = routesUsing<Uses>();

export const rotas = [
  route("GET /rotas", ({ query, user }, services) => ({
    rotas: (query.export ? services.oncall.exportedRotas() : services.oncall.rotas()).map((rota) =>
      redacted(user, rota, services),
    ),
  })),
  route("GET /rotas/:id", (call, services) => {
    const rota = rotaOf(call, services);
    const exported = call.query.export ? services.oncall.exportedRotas() : [];
    return redacted(call.user, exported.find(({ id }) => id === rota.id) ?? rota, services);
  }),
  route(
    "PUT /rotas/:id",
    async (call, { oncall }) => unwrapEdit(await oncall.saveRota(definitionOf(call))),
    definitionBody("rota"),
  ),
  route(
    "POST /rotas/preview",
    async (call, { oncall, clock }) => {
      const turns = oncall.preview(call.body, spanOf(call.query, clock.now().ms));
      if (!turns.ok) throw badRequest(turns.error);
      return { turns: turns.value.map(shiftJson) };
    },
    definitionBody("rota"),
  ),
  route("POST /rotas/:id/rehearse", async ({ params, user }, services) => {
    authorizeOwner(user, { kind: "rota", key: params.id }, services);
    const result = await services.oncall.sendTestNotifications(params.id, (kind, key) => {
      const team = teamOf({ kind, key }, services);
      return team === undefined || mayEdit(user, team);
    });
    if (result === undefined) throw unknown(`there is no rota ${params.id}`, "unknown-rota");
    return result;
  }),
  route("GET /rotas/:id/calendar", (call, services) => {
    const { id } = rotaOf(call, services);
    return calendarJson(services, services.oncall.calendars.tokenOf(id));
  }),
  route("POST /rotas/:id/calendar", async (call, services) =>
    calendarJson(services, await renewCalendarToken(call, services)),
  ),
  route("DELETE /rotas/:id/calendar", async (call, services) => {
    await services.oncall.calendars.end(rotaOf(call, services).id);
  }),
  route("DELETE /rotas/:id", async ({ params }, { oncall }) => {
    unwrapEdit(await oncall.deleteRota(params.id));
  }),
];

function rotaOf({ params }: WithParams<"id">, { oncall }: Uses): Rota {
  const rota = oncall.rotas().find(({ id }) => id === params.id);
  if (rota === undefined) throw unknown(`there is no rota ${params.id}`, "unknown-rota");
  return rota;
}

async function renewCalendarToken(
  call: Call<"POST /rotas/:id/calendar">,
  services: Uses,
): Promise<string> {
  const { id } = rotaOf(call, services);
  const user = services.settings.authEnabled ? call.user.name : undefined;
  try {
    return await services.oncall.calendars.renew(id, user);
  } catch (error) {
    if (error instanceof SharedRecordError) throw new ApiError(503, error.message);
    throw error;
  }
}

function calendarJson({ settings }: Uses, token: string | undefined): CalendarAddress {
  if (token === undefined) return { path: null };
  const path = `${CALENDAR_PATH}${token}${CALENDAR_END}`;
  const { publicUrl } = settings;
  if (publicUrl === "") return { path };
  return { path, url: `${publicUrl.replace(/\/+$/, "")}${path}` };
}

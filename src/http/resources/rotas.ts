/** `/rotas`: on-call schedules. An extension. */

import { canSeeSecrets } from "#auth/permissions.ts";
import { CALENDAR_END, CALENDAR_PATH } from "#lib/http/ack-path.ts";
import { SharedRecordError } from "#lib/shared-records.ts";
import type { Rota } from "#oncall/rota.ts";
import { ApiError, badRequest, unknown } from "../errors.ts";
import { readJson } from "../middleware/body.ts";
import { jsonResponse, noContent } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";
import { shiftJson, spanOf } from "./oncall.ts";
import { definitionOf, unwrapEdit } from "./people.ts";

const WINDOW = {
  from: "RFC 3339; from now on when not named.",
  until: "RFC 3339; four weeks later when not named.",
} as const;

const CALENDAR_RESPONSES = {
  200: '{"path", "url"}; path is null where there is none; url: with [http] public-url',
  404: "error",
} as const;

export const rotas = defineResource({
  name: "rotas",
  doc: "Rotas: people who take turns in being on call.",
  routes: [
    {
      method: "GET",
      path: "/rotas",
      summary: "Lists rotas by ID.",
      responses: { 200: '{"rotas": […]}' },
      handler: (_, { oncall }) => jsonResponse({ rotas: oncall.rotas() }),
    },
    {
      method: "GET",
      path: "/rotas/:id",
      summary: "Shows a rota.",
      responses: { 200: "the rota", 404: "error" },
      handler: (call, services) => jsonResponse(rotaOf(call, services)),
    },
    {
      method: "PUT",
      path: "/rotas/:id",
      summary:
        "Creates or replaces a rota: zone, people in their order, turn; optional hours, and rest, the rota for the other hours. The current person keeps the turn.",
      responses: { 200: "the rota", 400: "error", 503: "there are too many" },
      handler: async (call, { oncall }) =>
        jsonResponse(unwrapEdit(await oncall.saveRota(await definitionOf(call, "rota")))),
    },
    {
      method: "POST",
      path: "/rotas/preview",
      summary: "Shows the turns that a rota would have. Nothing is stored.",
      query: WINDOW,
      responses: { 200: '{"turns": […]}', 400: "error" },
      handler: preview,
    },
    {
      method: "POST",
      path: "/rotas/:id/rehearse",
      summary:
        "Sends a test to all people of a rota in all their ways, and answers within some seconds, when the receivers have answered.",
      responses: {
        200:
          '{"sent": [{"who", "way", "kind", "error"}]}; way counts from 1, and is 0 for who has none; error: why the receiver did not ' +
          "accept it",
        404: "error",
      },
      handler: rehearse,
    },
    {
      method: "GET",
      path: "/rotas/:id/calendar",
      summary: "Gives the address of a rota's calendar.",
      responses: { ...CALENDAR_RESPONSES, 403: "the user may only read" },
      handler: showCalendar,
    },
    {
      method: "POST",
      path: "/rotas/:id/calendar",
      summary:
        "Makes the address of a rota's calendar, or replaces it. The calendar has names and times, and needs no login.",
      responses: { ...CALENDAR_RESPONSES, 503: "there are too many" },
      handler: async (call, services) =>
        calendarResponse(services, await renewCalendarToken(call, services)),
    },
    {
      method: "DELETE",
      path: "/rotas/:id/calendar",
      summary: "Ends the address of a rota's calendar.",
      responses: { 204: "gone", 404: "error" },
      async handler(call, services) {
        await services.oncall.calendars.end(rotaOf(call, services).id);
        return noContent();
      },
    },
    {
      method: "DELETE",
      path: "/rotas/:id",
      summary: "Deletes a rota.",
      responses: { 204: "gone", 404: "error", 409: "another rota leaves its other hours to it" },
      handler: async ({ params }, { oncall }) => {
        unwrapEdit(await oncall.deleteRota(params["id"] ?? ""));
        return noContent();
      },
    },
  ],
});

function rotaOf({ params }: RouteRequest, { oncall }: HttpServices): Rota {
  const rota = oncall.rotas().find(({ id }) => id === params["id"]);
  if (rota === undefined) throw unknown(`there is no rota ${params["id"]}`);
  return rota;
}

function showCalendar(call: RouteRequest, services: HttpServices): Response {
  const { id } = rotaOf(call, services);
  if (!canSeeSecrets(call.user)) {
    throw new ApiError(403, 'the calendar link is a secret: it needs the "api" permission');
  }
  return calendarResponse(services, services.oncall.calendars.tokenOf(id));
}

async function renewCalendarToken(call: RouteRequest, services: HttpServices): Promise<string> {
  const { id } = rotaOf(call, services);
  const user = services.settings.authEnabled ? call.user.name : undefined;
  try {
    return await services.oncall.calendars.renew(id, user);
  } catch (error) {
    if (error instanceof SharedRecordError) throw new ApiError(503, error.message);
    throw error;
  }
}

function calendarResponse({ settings }: HttpServices, token: string | undefined): Response {
  if (token === undefined) return jsonResponse({ path: null });
  const path = `${CALENDAR_PATH}${token}${CALENDAR_END}`;
  const { publicUrl } = settings;
  if (publicUrl === "") return jsonResponse({ path });
  return jsonResponse({ path, url: `${publicUrl.replace(/\/+$/, "")}${path}` });
}

async function rehearse({ params }: RouteRequest, { oncall }: HttpServices): Promise<Response> {
  const sent = await oncall.rehearse(params["id"] ?? "");
  if (sent === undefined) throw unknown(`there is no rota ${params["id"]}`);
  return jsonResponse({ sent });
}

async function preview(call: RouteRequest, { oncall, clock }: HttpServices): Promise<Response> {
  const body = await readJson(call.request);
  if (!body.ok) throw badRequest(`invalid rota json: ${body.error}`);
  const turns = oncall.preview(body.value, spanOf(call.query, clock.now().ms));
  if (!turns.ok) throw badRequest(turns.error);
  return jsonResponse({ turns: turns.value.map(shiftJson) });
}

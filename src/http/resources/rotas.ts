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
  from: "RFC 3339. Default: now.",
  until: "RFC 3339. Default: four weeks after from.",
} as const;

const CALENDAR_RESPONSES = {
  200: '{"path", "url"}. path is null if the rota has no calendar URL. url is present if [http] public-url is set',
  404: "error",
} as const;

export const rotas = defineResource({
  name: "rotas",
  doc: "Rotas: on-call schedules.",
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
        "Creates or replaces a rota: zone (time zone), people (in rotation order) and turn (handoff time), and optionally hours and rest (the off-hours rota). The person on call keeps the current shift.",
      responses: { 200: "the rota", 400: "error", 503: "the limit has been reached" },
      handler: async (call, { oncall }) =>
        jsonResponse(unwrapEdit(await oncall.saveRota(await definitionOf(call, "rota")))),
    },
    {
      method: "POST",
      path: "/rotas/preview",
      summary: "Previews the shifts of a rota without storing it.",
      query: WINDOW,
      responses: { 200: '{"turns": […]}', 400: "error" },
      handler: preview,
    },
    {
      method: "POST",
      path: "/rotas/:id/rehearse",
      summary:
        "Sends a test notification to every contact method of everyone in the rota, and responds with the results after a few seconds.",
      responses: {
        200:
          '{"sent": [{"who", "way", "kind", "error"}]}. way is the number of the contact method, ' +
          "starting at 1, or 0 if the person has none. error is present if the test failed",
        404: "error",
      },
      handler: rehearse,
    },
    {
      method: "GET",
      path: "/rotas/:id/calendar",
      summary: "Returns the URL of a rota's calendar.",
      responses: { ...CALENDAR_RESPONSES, 403: "the user has read-only access" },
      handler: showCalendar,
    },
    {
      method: "POST",
      path: "/rotas/:id/calendar",
      summary:
        "Creates or replaces the URL of a rota's calendar. Anyone with the URL can see names and times without logging in.",
      responses: { ...CALENDAR_RESPONSES, 503: "the limit has been reached" },
      handler: async (call, services) =>
        calendarResponse(services, await renewCalendarToken(call, services)),
    },
    {
      method: "DELETE",
      path: "/rotas/:id/calendar",
      summary: "Revokes the URL of a rota's calendar.",
      responses: { 204: "deleted", 404: "error" },
      async handler(call, services) {
        await services.oncall.calendars.end(rotaOf(call, services).id);
        return noContent();
      },
    },
    {
      method: "DELETE",
      path: "/rotas/:id",
      summary: "Deletes a rota.",
      responses: {
        204: "deleted",
        404: "error",
        409: "the rota is the off-hours rota of another rota",
      },
      handler: async ({ params }, { oncall }) => {
        unwrapEdit(await oncall.deleteRota(params["id"] ?? ""));
        return noContent();
      },
    },
  ],
});

function rotaOf({ params }: RouteRequest, { oncall }: HttpServices): Rota {
  const rota = oncall.rotas().find(({ id }) => id === params["id"]);
  if (rota === undefined) throw unknown(`there is no rota ${params["id"]}`, "unknown-rota");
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
  const sent = await oncall.sendTestNotifications(params["id"] ?? "");
  if (sent === undefined) throw unknown(`there is no rota ${params["id"]}`, "unknown-rota");
  return jsonResponse({ sent });
}

async function preview(call: RouteRequest, { oncall, clock }: HttpServices): Promise<Response> {
  const body = await readJson(call.request);
  if (!body.ok) throw badRequest(`invalid rota json: ${body.error}`);
  const turns = oncall.preview(body.value, spanOf(call.query, clock.now().ms));
  if (!turns.ok) throw badRequest(turns.error);
  return jsonResponse({ turns: turns.value.map(shiftJson) });
}

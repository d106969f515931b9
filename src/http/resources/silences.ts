/** `/alerts/silences`: mutes the notifications of matching alerts for a period. An extension. */

import { type Static, Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import type { SilenceEdit } from "#alert/ports.ts";
import { recurringSilenceOf } from "#alert/silences/recurring-silence.ts";
import { type Silence, type SilenceDraft, silenceStatus } from "#alert/silences/silence.ts";
import { parseInfluxDuration } from "#lib/duration.ts";
import { schemaError } from "#lib/formats/schema-error.ts";
import { addDuration, formatTime, parseTime, type Time } from "#lib/time.ts";
import { ApiError, badRequest, unknown } from "../errors.ts";
import { readJson } from "../middleware/body.ts";
import { choice } from "../middleware/list-params.ts";
import { NOT_MODIFIED } from "../middleware/response-cache.ts";
import { jsonResponse, link, noContent } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

const maybeText = Type.Optional(Type.Union([Type.String(), Type.Null()]));
const maybeFlag = Type.Optional(Type.Union([Type.Boolean(), Type.Null()]));

export const SilenceBody = Type.Object({
  matchers: Type.Array(
    Type.Object({
      name: Type.String({ description: "topic, id, level or tag:<key>." }),
      value: Type.String({
        description: "A string, or a regular expression that must match the whole value.",
      }),
      isRegex: maybeFlag,
      isEqual: maybeFlag,
    }),
  ),
  starts: maybeText,
  ends: maybeText,
  duration: maybeText,
  author: maybeText,
  comment: maybeText,
});

export const silences = defineResource({
  name: "silences",
  doc: "Silences: mute the notifications of matching alerts for a period.",
  routes: [
    {
      method: "GET",
      path: "/alerts/silences",
      summary: "Lists silences in order of creation.",
      query: { status: "all (default), active, pending or expired." },
      responses: { 200: '{"link", "silences": […]}', ...NOT_MODIFIED, 400: "error" },
      isCacheable: true,
      handler: listSilences,
    },
    {
      method: "POST",
      path: "/alerts/silences",
      summary: "Creates a silence with an end time or a duration. It starts now by default.",
      body: SilenceBody,
      responses: { 200: "the silence", 400: "error", 503: "the limit has been reached" },
      handler: createSilence,
    },
    {
      method: "GET",
      path: "/alerts/silences/:id",
      summary: "Shows a silence.",
      responses: { 200: "the silence", 404: "error" },
      handler: getSilence,
    },
    {
      method: "DELETE",
      path: "/alerts/silences/:id",
      summary: "Expires a silence. It stays in the list with the status expired.",
      responses: { 204: "expired", 404: "error" },
      handler: expireSilence,
    },
  ],
});

function listSilences(call: RouteRequest, services: HttpServices): Response {
  const wanted = choice(call.query, "status", ["all", "active", "pending", "expired"]);
  const now = services.clock.now();
  const found = services.silences
    .list()
    .filter((silence) => wanted === "all" || silenceStatus(silence, now) === wanted);
  return jsonResponse({
    link: { rel: "self", href: call.uri },
    silences: found.map((silence) => silenceJson(silence, now)),
  });
}

async function createSilence(call: RouteRequest, services: HttpServices): Promise<Response> {
  const definitions = services.silences;
  const body = await readJson(call.request);
  if (!body.ok) throw badRequest(`invalid silence json: ${body.error}`);
  if (!Value.Check(SilenceBody, body.value)) {
    throw badRequest(`invalid silence json: ${schemaError(SilenceBody, body.value)}`);
  }
  const now = services.clock.now();
  const { authEnabled } = services.settings;
  // The author defaults to the authenticated user.
  const author = body.value.author || (authEnabled ? call.user.name : "");
  const silence = edited(await definitions.create(draftOf({ ...body.value, author }, now)));
  return jsonResponse(silenceJson(silence, now));
}

function getSilence(call: RouteRequest, services: HttpServices): Response {
  const id = call.params["id"] ?? "";
  const silence = services.silences.get(id);
  if (silence === undefined) throw unknown(`unknown silence: "${id}"`);
  return jsonResponse(silenceJson(silence, services.clock.now()));
}

async function expireSilence(call: RouteRequest, services: HttpServices): Promise<Response> {
  edited(await services.silences.expire(call.params["id"] ?? ""));
  return noContent();
}

function edited(edit: SilenceEdit): Silence {
  if (edit.kind === "done") return edit.silence;
  switch (edit.reason) {
    case "invalid":
      throw badRequest(`invalid silence: ${edit.error}`);
    case "unknown":
      throw unknown(edit.error);
    case "full":
      throw new ApiError(503, edit.error);
  }
}

export function draftOf(body: Static<typeof SilenceBody>, now: Time): SilenceDraft {
  const given = timeOf("starts", body.starts);
  const starts = given ?? now;
  const isFor = given === undefined && (body.ends ?? "") === "";
  return {
    matchers: body.matchers.map(({ name, value, isRegex, isEqual }) => ({
      name,
      value,
      isRegex: isRegex ?? false,
      isEqual: isEqual ?? true,
    })),
    starts,
    ends: endOf(body, starts),
    ...(given === undefined ? { startsNow: true } : {}),
    ...(isFor ? { endsByClock: true } : {}),
    author: body.author ?? "",
    comment: body.comment ?? "",
  };
}

function endOf(body: Static<typeof SilenceBody>, starts: Time): Time {
  const ends = timeOf("ends", body.ends);
  const duration = body.duration ?? "";
  if ((ends === undefined) === (duration === "")) {
    throw badRequest("invalid silence: set either ends or duration", "silence-end");
  }
  if (ends !== undefined) return ends;
  const length = parseInfluxDuration(duration);
  if (length === undefined)
    throw badRequest(
      `invalid silence: invalid duration ${quoted(duration)}; expected a value such as 4h`,
    );
  return addDuration(starts.ms, starts.ns, length);
}

function timeOf(key: string, given: string | null | undefined): Time | undefined {
  if (given === undefined || given === null || given === "") return undefined;
  const time = parseTime(given);
  if (time === undefined)
    throw badRequest(`invalid silence: ${key} ${quoted(given)} is not a valid time`);
  return time;
}

function quoted(text: string): string {
  return JSON.stringify(text);
}

function silenceJson(silence: Silence, now: Time): unknown {
  const { id, matchers, starts, ends, author, comment } = silence;
  const plan = recurringSilenceOf(id);
  return {
    link: link(`/alerts/silences/${id}`),
    id,
    status: silenceStatus(silence, now),
    matchers: matchers.map(({ name, value, isRegex, isEqual }) => ({
      name,
      value,
      isRegex,
      isEqual,
    })),
    starts: formatTime(starts.ms, starts.ns),
    ends: formatTime(ends.ms, ends.ns),
    author,
    comment,
    ...(plan === undefined ? {} : { plan }),
  };
}

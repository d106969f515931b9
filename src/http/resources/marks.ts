/** `/alerts/marks`: annotations in the alert history. An extension. */

import { Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import type { Mark } from "#alert/history/mark.ts";
import type { MarkEdit } from "#alert/history/ports.ts";
import { schemaError } from "#lib/formats/schema-error.ts";
import { formatTime, parseTime, type Time } from "#lib/time.ts";
import { badRequest, unknown } from "../errors.ts";
import { readJson } from "../middleware/body.ts";
import { RANGE_QUERY, readTimeRange } from "../middleware/time-range.ts";
import { jsonResponse, noContent } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

const maybeText = Type.Optional(Type.Union([Type.String(), Type.Null()]));

const MarkBody = Type.Object({
  text: Type.String({ description: "Text of the mark." }),
  time: maybeText,
  user: maybeText,
});

export const marks = defineResource({
  name: "marks",
  doc: "Marks: annotations in the alert history.",
  routes: [
    {
      method: "GET",
      path: "/alerts/marks",
      summary: "Lists marks, newest first.",
      query: RANGE_QUERY,
      responses: { 200: '{"marks": [{"id", "time", "text", "user"}]}', 400: "error" },
      handler: listMarks,
    },
    {
      method: "POST",
      path: "/alerts/marks",
      summary:
        "Creates a mark, by default at the current time. With authentication, the user is the authenticated user.",
      body: MarkBody,
      responses: { 200: "the mark", 400: "error" },
      handler: createMark,
    },
    {
      method: "DELETE",
      path: "/alerts/marks/:id",
      summary: "Removes a mark.",
      responses: { 204: "removed", 404: "error" },
      handler: removeMark,
    },
  ],
});

function listMarks({ query }: RouteRequest, services: HttpServices): Response {
  const { sinceMs, untilMs } = readTimeRange(query, services.clock.now());
  const found = services.marks.list().filter(({ time }) => time.ms >= sinceMs && time.ms < untilMs);
  return jsonResponse({ marks: found.map(markJson) });
}

async function createMark(call: RouteRequest, services: HttpServices): Promise<Response> {
  const definitions = services.marks;
  const body = await readJson(call.request);
  if (!body.ok) throw badRequest(`invalid mark json: ${body.error}`);
  if (!Value.Check(MarkBody, body.value)) {
    throw badRequest(`invalid mark json: ${schemaError(MarkBody, body.value)}`);
  }
  const { text, time, user } = body.value;
  const given = timeOf(time ?? "");
  const edit = await definitions.create({
    text,
    ...(given === undefined ? { time: services.clock.now(), isNow: true } : { time: given }),
    user: services.settings.authEnabled ? call.user.name : (user ?? ""),
  });
  return jsonResponse(markJson(edited(edit)));
}

async function removeMark(call: RouteRequest, services: HttpServices): Promise<Response> {
  edited(await services.marks.remove(call.params["id"] ?? ""));
  return noContent();
}

function edited(edit: MarkEdit): Mark {
  if (edit.kind === "done") return edit.mark;
  throw edit.reason === "unknown" ? unknown(edit.error) : badRequest(`invalid mark: ${edit.error}`);
}

function timeOf(given: string): Time | undefined {
  if (given === "") return undefined;
  const time = parseTime(given);
  if (time === undefined) {
    throw badRequest(`invalid mark: invalid time ${JSON.stringify(given)}; expected RFC 3339`);
  }
  return time;
}

export function markJson({ id, time, text, user }: Mark): unknown {
  return { id, time: formatTime(time.ms, time.ns), text, user };
}

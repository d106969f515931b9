/** `/people`: the people who can be on call, and their contact methods. An extension. */

import type { Principal } from "#auth/permissions.ts";
import type { EditResult } from "#lib/edits.ts";
import { encodeJson } from "#lib/formats/json.ts";
import { isRecord } from "#lib/is-record.ts";
import type { PersonDefinition } from "#oncall/person.ts";
import { ApiError, badRequest, unknown } from "../errors.ts";
import { readJson } from "../middleware/body.ts";
import { optionsFor } from "../middleware/redact.ts";
import { jsonResponse, noContent, sortedDeep } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

export const people = defineResource({
  name: "people",
  doc: "People who can be on call.",
  routes: [
    {
      method: "GET",
      path: "/people",
      summary: "Lists people by ID.",
      responses: { 200: '{"people": […]}' },
      handler: ({ user }, { oncall }) =>
        jsonResponse({ people: oncall.people().map((person) => personJson(user, person)) }),
    },
    {
      method: "GET",
      path: "/people/:id",
      summary: "Shows a person.",
      responses: { 200: "the person", 404: "error" },
      handler: getPerson,
    },
    {
      method: "PUT",
      path: "/people/:id",
      summary:
        "Creates or replaces a person: name, zone (time zone), ways (contact methods, each a " +
        "handler kind with options and an optional delay, in the order in which they are tried) " +
        "and away (time off, such as 2027-04-02/2027-04-09).",
      responses: { 200: "the person", 400: "error", 503: "the limit has been reached" },
      handler: putPerson,
    },
    {
      method: "DELETE",
      path: "/people/:id",
      summary: "Deletes a person who is not in any rota.",
      responses: { 204: "deleted", 404: "error", 409: "the person is in a rota" },
      handler: async ({ params }, { oncall }) => {
        unwrapEdit(await oncall.deletePerson(params["id"] ?? ""));
        return noContent();
      },
    },
  ],
});

function getPerson({ user, params }: RouteRequest, { oncall }: HttpServices): Response {
  const person = oncall.people().find(({ id }) => id === params["id"]);
  if (person === undefined) throw unknown(`there is no person ${params["id"]}`);
  return jsonResponse(personJson(user, person));
}

async function putPerson(call: RouteRequest, { oncall }: HttpServices): Promise<Response> {
  const person = unwrapEdit(await oncall.savePerson(await definitionOf(call, "person")));
  return jsonResponse(personJson(call.user, person));
}

/** Reads the body and adds the ID from the path. */
export async function definitionOf(
  { request, params }: RouteRequest,
  noun: string,
): Promise<unknown> {
  const body = await readJson(request);
  if (!body.ok) throw badRequest(`invalid ${noun} json: ${body.error}`);
  const { value } = body;
  if (!isRecord(value)) return value;
  const given: Readonly<Record<string, unknown>> = { ...value };
  const { id = params["id"] } = given;
  if (id === params["id"]) return { ...given, id };
  throw badRequest(`id: ${encodeJson(id)} does not match the ID in the path, ${params["id"]}`);
}

export function unwrapEdit<T>(edit: EditResult<T>): T {
  if (edit.kind === "done") return edit.value;
  switch (edit.reason) {
    case "invalid":
      throw badRequest(edit.error);
    case "unknown":
      throw unknown(edit.error);
    case "in use":
      throw new ApiError(409, edit.error);
    case "full":
      throw new ApiError(503, edit.error);
  }
}

function personJson(user: Principal, { id, name, zone, ways, away }: PersonDefinition): object {
  const shown = ways.map(({ kind, after, options }) => ({
    kind,
    ...(after === undefined ? {} : { after }),
    ...(options === undefined ? {} : { options: sortedDeep(optionsFor(user, kind, options)) }),
  }));
  return { id, name, zone, ways: shown, away };
}

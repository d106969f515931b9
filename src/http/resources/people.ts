/** `/people`: who can be on call, and how these people are reached. Ours. */

import type { Principal } from "#auth/permissions.ts";
import type { EditResult } from "#lib/edits.ts";
import { encodeJson } from "#lib/formats/json.ts";
import { isRecord } from "#lib/is-record.ts";
import type { PersonDefinition } from "#oncall/person.ts";
import { ApiError, badRequest, unknown } from "../errors.ts";
import { readJson } from "../middleware/body.ts";
import { optionsFor } from "../middleware/redact.ts";
import { answerJson, answerNothing, sortedDeep } from "../response.ts";
import { type Call, defineResource } from "../route.ts";
import type { HttpServices } from "../services.ts";

export const people = defineResource({
  name: "people",
  doc: "People who can be on call.",
  routes: [
    {
      method: "GET",
      path: "/people",
      summary: "Lists people by ID.",
      answers: { 200: '{"people": […]}' },
      answer: ({ user }, { oncall }) =>
        answerJson({ people: oncall.people().map((person) => personJson(user, person)) }),
    },
    {
      method: "GET",
      path: "/people/:id",
      summary: "Shows a person.",
      answers: { 200: "the person", 404: "error" },
      answer: getPerson,
    },
    {
      method: "PUT",
      path: "/people/:id",
      summary:
        "Creates or replaces a person: name, zone, ways (kinds of handlers with their options, in the order in which they are " +
        "tried, each after a while), and away (days as 2027-04-02/2027-04-09).",
      answers: { 200: "the person", 400: "error", 503: "there are too many" },
      answer: putPerson,
    },
    {
      method: "DELETE",
      path: "/people/:id",
      summary: "Deletes a person who takes turns in no rota.",
      answers: { 204: "gone", 404: "error", 409: "a rota has that person" },
      answer: async ({ params }, { oncall }) => {
        done(await oncall.deletePerson(params["id"] ?? ""));
        return answerNothing();
      },
    },
  ],
});

function getPerson({ user, params }: Call, { oncall }: HttpServices): Response {
  const person = oncall.people().find(({ id }) => id === params["id"]);
  if (person === undefined) throw unknown(`there is no person ${params["id"]}`);
  return answerJson(personJson(user, person));
}

async function putPerson(call: Call, { oncall }: HttpServices): Promise<Response> {
  const person = done(await oncall.savePerson(await definitionOf(call, "person")));
  return answerJson(personJson(call.user, person));
}

/** The body, with the ID that the path says. */
export async function definitionOf({ request, params }: Call, noun: string): Promise<unknown> {
  const body = await readJson(request);
  if (!body.ok) throw badRequest(`invalid ${noun} json: ${body.error}`);
  const { value } = body;
  if (!isRecord(value)) return value;
  const given: Readonly<Record<string, unknown>> = { ...value };
  const { id = params["id"] } = given;
  if (id === params["id"]) return { ...given, id };
  throw badRequest(`id: ${encodeJson(id)} is not the one of the path, ${params["id"]}`);
}

export function done<T>(edit: EditResult<T>): T {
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

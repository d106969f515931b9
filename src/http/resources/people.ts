/** `/people`: the people who can be on call, and their contact methods. An extension. */

import type { ContactMethod, Person, PersonChange } from "#api/oncall.ts";
import { effectsOnPeople } from "#apply/effects/people.ts";
import { authorOf, hasUser } from "#auth/author.ts";
import type { Principal } from "#auth/permissions.ts";
import type { EditResult } from "#lib/edits.ts";
import { encodeJson } from "#lib/formats/json.ts";
import { parsePhoneNumber } from "#lib/input/phone-number.ts";
import type { PersonDefinition } from "#oncall/person.ts";
import { asViewerOf, mayEdit, teamOf } from "#teams/access.ts";
import { ApiError, badRequest, unknown } from "../errors.ts";
import { optionsFor } from "../middleware/redact.ts";
import { bodyOf, definitionBody } from "../middleware/validate.ts";
import { type Sent, sortedDeep } from "../response.ts";
import { routesUsing, type WithParams } from "../route.ts";
import type { Services } from "../services.ts";

type Uses = Services<"definitions" | "oncall" | "users">;
const route = routesUsing<Uses>();

export const people = [
  route("GET /people", ({ user }, services) => ({
    people: services.oncall.people().map((person) => personJson(user, person, services)),
  })),
  route("GET /people/:id", ({ user, params }, services) => {
    const person = services.oncall.people().find(({ id }) => id === params.id);
    if (person === undefined) throw unknown(`there is no person ${params.id}`);
    return personJson(user, person, services);
  }),
  route(
    "PUT /people/:id",
    async (call, services) =>
      personJson(
        call.user,
        unwrapEdit(await services.oncall.savePerson(definitionOf(call))),
        services,
      ),
    definitionBody("person"),
  ),
  route(
    "PATCH /people/:id",
    async ({ body, params: { id }, user }, services) => {
      if (
        !mayEdit(user, teamOf({ kind: "person", key: id }, services)) &&
        authorOf(user, services) !== id
      )
        throw new ApiError(
          403,
          `user ${user.name} can change only their own time off and phone numbers`,
        );
      const person = services.oncall.people().find((one) => one.id === id);
      if (person === undefined) throw unknown(`there is no person ${id}`);
      return personJson(
        user,
        unwrapEdit(await services.oncall.savePerson(changed(person, body))),
        services,
      );
    },
    bodyOf("person"),
  ),
  route("DELETE /people/:id", async ({ params, warn }, services) => {
    const { clock, oncall } = services;
    const deps = { clock, oncall, hasUser: (id: string) => hasUser(id, services) };
    warn(...effectsOnPeople([{ kind: "person", key: params.id, after: undefined }], deps));
    unwrapEdit(await oncall.deletePerson(params.id));
  }),
];

/** Only dates and digits are taken from the request, so it cannot name a program or a URL. */
function changed(person: PersonDefinition, { away, phones }: PersonChange): PersonDefinition {
  if (away == null && phones == null)
    throw badRequest("set away or phones; other changes need PUT and the api permission");
  const ways = [...person.ways];
  for (const { way, number } of phones ?? []) {
    const method = ways[way - 1];
    if (method?.kind !== "twilio") throw badRequest(`contact method ${way} is not a phone`);
    const read = parsePhoneNumber(number);
    if (!read.ok) throw badRequest(`invalid phone number ${encodeJson(number)}: ${read.error}`);
    const key = method.options?.["call"] ? "call" : "text";
    ways[way - 1] = { ...method, options: { ...method.options, [key]: read.value } };
  }
  return { ...person, ways, away: away ?? person.away };
}

/** The body with the ID from the path. */
export function definitionOf({ body, params }: WithParams<"id"> & { body: { id?: string } }) {
  const { id = params.id } = body;
  if (id === params.id) return { ...body, id };
  throw badRequest(`id: ${encodeJson(id)} does not match the ID in the path, ${params.id}`);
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

function personJson(user: Principal, person: PersonDefinition, services: Uses): Sent<Person> {
  const { id, name, zone, ways, away } = person;
  const viewer = asViewerOf(teamOf({ kind: "person", key: id }, services), user);
  const shown = ways.map(
    ({ kind, after, levels, options }): Sent<ContactMethod> => ({
      kind,
      after,
      levels,
      options: options && sortedDeep(optionsFor(viewer, kind, options)),
    }),
  );
  return { id, name, zone, ways: shown, away };
}

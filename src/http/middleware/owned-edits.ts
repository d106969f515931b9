/** Warns when a request edits a definition that has an owner, and keeps the owners up to date. */

import type { EndpointKey } from "#api/endpoints.ts";
import { readCurrent, selectionOf } from "#apply/current.ts";
import type { DefinitionServices } from "#apply/ports.ts";
import { routesKeyOf } from "#definitions/kinds/alertmanager.ts";
import type { Kind } from "#definitions/kinds/registry.ts";
import { isRecord } from "#lib/is-record.ts";

/** `PATCH /people/:id` is absent, because files do not undo time off and phone numbers. */
const EDITS: Readonly<Record<Kind, readonly EndpointKey[]>> = {
  task: ["POST /tasks", "PATCH /tasks/:id", "DELETE /tasks/:id"],
  template: ["POST /templates", "PATCH /templates/:id", "DELETE /templates/:id"],
  handler: [
    "POST /alerts/topics/:topic/handlers",
    "PUT /alerts/topics/:topic/handlers/:id",
    "PATCH /alerts/topics/:topic/handlers/:id",
    "DELETE /alerts/topics/:topic/handlers/:id",
  ],
  person: ["PUT /people/:id", "DELETE /people/:id"],
  rota: ["PUT /rotas/:id", "DELETE /rotas/:id"],
  plan: ["PUT /silences/plans/:id", "DELETE /silences/plans/:id"],
  silence: ["DELETE /alerts/silences/:id", "DELETE /api/v2/silence/:id"],
  alertmanager: ["DELETE /alerts/routes"],
  // One request can delete several instances, and most jobs are not definitions.
  "check-in": [],
  "alert-source": [],
};

export function kindEditedBy(endpoint: EndpointKey): Kind | undefined {
  return (Object.keys(EDITS) as Kind[]).find((kind) => EDITS[kind].includes(endpoint));
}

/** Browsers send this header with every request that can change something. */
export const isFromBrowser = ({ headers }: Request): boolean => headers.has("origin");

interface EditCall {
  readonly params: Readonly<Record<string, string>>;
  readonly body: unknown;
  readonly request: Request;
  readonly user: { readonly name: string };
  warn(warning: string): void;
}

/** Runs `edit`, which can create, change, rename or delete a definition. */
export async function editOwned<T>(
  kind: Kind,
  { body, params, request, user, warn }: EditCall,
  services: DefinitionServices,
  edit: () => Promise<T>,
): Promise<T> {
  const { owners } = services;
  const named = (id: unknown) => {
    if (kind === "alertmanager") return { kind, key: routesKeyOf(undefined) };
    return { kind, key: kind === "handler" ? JSON.stringify([params["topic"], id]) : String(id) };
  };
  const read = async (one: ReturnType<typeof named>) =>
    (await readCurrent(services, selectionOf([one])))[0];
  const newId = (isRecord(body) && body["id"]) || params["id"];
  const [from, to] = [named(params["id"] ?? newId), named(newId)];
  // A silence is a response to an alert, and not an edit.
  const isFromUi = isFromBrowser(request) && kind !== "silence";
  const owner = owners.teamOf(from) ?? owners.teamOf(to) ?? owners.fileOf(from);
  if (owner === undefined && !isFromUi) return edit();

  const before = await read(from);
  // The stored owner of a deleted definition must not get the next one with that name.
  if ((await read(to)) === undefined) await owners.assign(to, undefined);
  warn((before && owners.undoWarning(before)) ?? "");
  const result = await edit();
  for (const one of [to, from]) await owners.assign(one, (await read(one)) && before?.team);
  if (isFromUi)
    await owners.uiEdits.record({ before, after: await read(from) }, user.name, services);
  return result;
}

/** Reads the definitions of a server through its API. */

import { definitionOf, definitionsOf } from "#definitions/actual.ts";
import type { Definition } from "#definitions/definition.ts";
import { text } from "#definitions/json.ts";
import { MASK } from "#lib/http/redact-url.ts";
import type { ApiClient } from "../api-client/api.ts";

const TASK_FIELDS = ["template-id", "script", "dbrps", "vars", "status"];

/** Fetches every kind of definition that files can hold. */
export async function readServer(api: ApiClient, nowMs: number): Promise<readonly Definition[]> {
  const raw = { "script-format": "raw" } as const;
  const templates = await api.list("templates", { ...raw, fields: ["script"] });
  const tasks = await api.list("tasks", { ...raw, fields: TASK_FIELDS });
  const handlers = await api.find("GET /alerts/handlers", {});
  if (handlers === undefined)
    throw new Error("the server is too old for this command: it cannot list all handlers");
  const silences = await api.call("GET /alerts/silences");
  // Older servers do not have these routes.
  const people = await api.find("GET /people", {});
  const rotas = await api.find("GET /rotas", { query: { export: true } });
  const plans = await api.find("GET /silences/plans", {});
  const found = definitionsOf(
    {
      templates,
      tasks,
      handlers: handlers.handlers,
      silences: silences.silences,
      plans: plans?.plans ?? [],
      people: people?.people ?? [],
      rotas: rotas?.rotas ?? [],
    },
    nowMs,
  );
  if (JSON.stringify(found.map(({ texts }) => texts)).includes(MASK))
    await requireSecretAccess(api);
  return found;
}

/** Read-only users get redacted secrets, which would end up in exported files. */
async function requireSecretAccess(api: ApiClient): Promise<void> {
  const user = await api.find("GET /sessions", {});
  if (user?.type !== "normal" || user.permissions.some((one) => one === "api" || one === "all"))
    return;
  const { name } = user;
  throw new Error(
    `${name} has read-only access and cannot see the secrets of receivers. To allow that, run: kapacitor user grant ${name} api`,
  );
}

/** Fetches the current version of one definition. Silences are looked up by `id`. */
export async function readOne(
  api: ApiClient,
  definition: Definition,
  nowMs: number,
): Promise<Definition | undefined> {
  const { kind, body } = definition;
  if (kind === "alertmanager") return undefined;
  const query =
    kind === "template" || kind === "task"
      ? { "script-format": "raw" }
      : kind === "rota"
        ? { export: true }
        : {};
  const found = await api.find(`GET ${ROUTES[kind]}`, { params: paramsOf(definition), query });
  if (found === undefined) return undefined;
  const row = kind === "handler" ? { ...found, topic: body["topic"] } : found;
  return definitionOf(kind, row, nowMs);
}

/** The route of one definition of each kind. */
export const ROUTES = {
  template: "/templates/:id",
  task: "/tasks/:id",
  handler: "/alerts/topics/:topic/handlers/:id",
  silence: "/alerts/silences/:id",
  plan: "/silences/plans/:id",
  person: "/people/:id",
  rota: "/rotas/:id",
} as const;

export function paramsOf({ kind, id = "", body }: Definition) {
  return { topic: text(body, "topic"), id: kind === "silence" ? id : text(body, "id") };
}

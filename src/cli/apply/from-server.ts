/** Reads the definitions of a server through its API. */

import {
  type Definition,
  handlerOf,
  sortedDeep,
  taskOf,
  templateOf,
} from "#definitions/definition.ts";
import type { JsonRecord } from "#definitions/json.ts";
import { record, text } from "#definitions/json.ts";
import { oncallOf } from "#definitions/oncall.ts";
import { planDefinition } from "#definitions/silence-plans.ts";
import { silenceOf } from "#definitions/silences.ts";
import { MASK } from "#lib/http/redact-url.ts";
import type { Dbrp } from "#model/dbrp.ts";
import { parseScript } from "#tick/syntax/parser.ts";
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
  const rotas = await api.find("GET /rotas", {});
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

/** Definitions as the API returns them. */
export interface ApiDefinitions
  extends Readonly<
    Record<"templates" | "tasks" | "handlers" | "plans" | "people" | "rotas", readonly JsonRecord[]>
  > {
  readonly silences?: readonly JsonRecord[];
}

export function definitionsOf(shown: ApiDefinitions, nowMs: number): readonly Definition[] {
  return [
    ...shown.templates.map(templateFrom),
    ...shown.tasks.map(taskFrom),
    ...shown.handlers.map(handlerOf),
    ...(shown.silences ?? []).flatMap((one) => silenceFrom(one, nowMs)),
    ...shown.plans.map((one) => planDefinition(one)),
    ...shown.people.map((one) => oncallOf("person", one)),
    ...shown.rotas.map((one) => oncallOf("rota", one)),
  ];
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
  const query = kind === "template" || kind === "task" ? { "script-format": "raw" } : {};
  const found = await api.find(`GET ${ROUTES[kind]}`, { params: paramsOf(definition), query });
  if (found === undefined) return undefined;
  switch (kind) {
    case "template":
      return templateFrom(found);
    case "task":
      return taskFrom(found);
    case "handler":
      return handlerOf({ ...found, topic: body["topic"] });
    case "silence":
      return silenceFrom(found, nowMs)[0];
    case "plan":
      return planDefinition(found);
    case "person":
    case "rota":
      return oncallOf(kind, found);
  }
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

function templateFrom(row: JsonRecord): Definition {
  return templateOf(text(row, "id"), text(row, "script"));
}

function taskFrom(row: JsonRecord): Definition {
  const script = text(row, "script");
  return taskOf({
    id: text(row, "id"),
    templateId: text(row, "template-id"),
    script,
    scriptDbrps: scriptDbrps(script),
    dbrps: dbrpsOf(row),
    vars: record(sortedDeep(row["vars"] ?? {})),
    status: text(row, "status") === "disabled" ? "disabled" : "enabled",
    isShared: row["cluster"] === true,
  });
}

function silenceFrom(row: JsonRecord, nowMs: number): readonly Definition[] {
  // Silences generated by a recurring silence are managed through it.
  const isLeftOut = text(row, "status") === "expired" || "plan" in row;
  const silence = isLeftOut ? undefined : silenceOf(row, nowMs);
  return silence === undefined ? [] : [silence];
}

export function dbrpsOf(row: JsonRecord): readonly Dbrp[] {
  const dbrps = row["dbrps"] ?? [];
  if (!Array.isArray(dbrps)) throw new Error("dbrps must be a list");
  return dbrps.map(record).map((one) => ({ db: text(one, "db"), rp: text(one, "rp") }));
}

/** The dbrps that a script declares; none if the script does not parse. */
export function scriptDbrps(script: string): readonly Dbrp[] {
  if (!/\bdbrp\b/.test(script)) return [];
  try {
    return parseScript(script).statements.filter((one) => one.kind === "dbrp");
  } catch {
    return [];
  }
}

/** Reads the definitions of a server through its API. */

import { MASK } from "#lib/http/redact-url.ts";
import type { Dbrp } from "#model/dbrp.ts";
import { parseScript } from "#tick/syntax/parser.ts";
import {
  type ApiClient,
  type JsonRecord,
  pathPart,
  record,
  records,
  text,
} from "../api-client/api.ts";
import {
  type Definition,
  handlerOf,
  type Kind,
  sortedDeep,
  taskOf,
  templateOf,
} from "./definition.ts";
import { oncallOf } from "./oncall.ts";
import { planDefinition } from "./silence-plans.ts";
import { silenceOf } from "./silences.ts";

const TASK_FIELDS = ["template-id", "script", "dbrps", "vars", "status"];

/** Fetches every kind of definition that files can hold. */
export async function readServer(api: ApiClient, nowMs: number): Promise<readonly Definition[]> {
  const raw = { "script-format": "raw" };
  const templates = await api.list("/templates", "templates", { ...raw, fields: ["script"] });
  const tasks = await api.list("/tasks", "tasks", { ...raw, fields: TASK_FIELDS });
  const handlers = await api.find("/alerts/handlers");
  if (handlers === undefined)
    throw new Error("the server is too old for this command: it cannot list all handlers");
  const silences = await api.get("/alerts/silences");
  // Older servers do not have these routes.
  const people = (await api.find("/people")) ?? {};
  const rotas = (await api.find("/rotas")) ?? {};
  const plans = (await api.find("/silences/plans")) ?? {};
  const found = definitionsOf(
    {
      templates,
      tasks,
      handlers: records(handlers, "handlers"),
      silences: records(silences, "silences"),
      plans: records(plans, "plans"),
      people: records(people, "people"),
      rotas: records(rotas, "rotas"),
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
  const user = (await api.find("/sessions")) ?? {};
  const { permissions, type } = user;
  const granted: readonly unknown[] = Array.isArray(permissions) ? permissions : [];
  if (type !== "normal" || granted.includes("api") || granted.includes("all")) return;
  const name = text(user, "name");
  throw new Error(
    `${name} has read-only access and cannot see the secrets of receivers. To allow that, run: kapacitor user grant ${name} api`,
  );
}

/** Fetches the current version of one definition. Silences are looked up by `id`. */
export async function readOne(
  api: ApiClient,
  { kind, key, body, id }: Definition,
  nowMs: number,
): Promise<Definition | undefined> {
  const found = await api.find(
    pathOf(kind, key, id),
    kind === "template" || kind === "task" ? { "script-format": "raw" } : {},
  );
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

/** The path of a definition in the API. */
export function pathOf(kind: Kind, key: string, id = ""): string {
  switch (kind) {
    case "template":
      return `/templates/${pathPart(key)}`;
    case "task":
      return `/tasks/${pathPart(key)}`;
    case "handler": {
      const [topic = "", handler = ""]: readonly string[] = JSON.parse(key);
      return `/alerts/topics/${pathPart(topic)}/handlers/${pathPart(handler)}`;
    }
    case "silence":
      return `/alerts/silences/${pathPart(id)}`;
    case "plan":
      return `/silences/plans/${pathPart(key)}`;
    case "person":
      return `/people/${pathPart(key)}`;
    case "rota":
      return `/rotas/${pathPart(key)}`;
  }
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
  return records(row, "dbrps").map((one) => ({ db: text(one, "db"), rp: text(one, "rp") }));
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

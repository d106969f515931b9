/**
 * `-dry-run`: commands run as always, but requests that would change something are described instead of sent.
 *
 * So no command can change anything by mistake. The server still checks definitions, and names of objects to change must exist.
 */

import { encodeJson } from "#lib/formats/json.ts";
import { visible } from "../output/escape-controls.ts";
import type { OutputForm } from "../output/output-form.ts";
import {
  type ApiClient,
  ApiFailure,
  type JsonRecord,
  pathPart,
  record,
  records,
  text,
} from "./api.ts";

/** The steps that the command would have carried out, in order. */
export class DryRun {
  readonly #steps: string[] = [];

  get steps(): readonly string[] {
    return this.#steps;
  }

  would(step: string): void {
    const stop = this.#steps.indexOf(step.replace(/^enable /, "disable "));
    // Stopped and started again.
    if (step.startsWith("enable ") && stop >= 0)
      this.#steps[stop] = step.replace(/^enable /, "restart ");
    else this.#steps.push(step);
  }
}

/** A line for each step, or JSON. */
export function shownSteps({ steps }: DryRun, output: OutputForm): string {
  if (output === "json") return steps.length === 0 ? "" : `${encodeJson({ would: steps }, 2)}\n`;
  return steps.map((step) => `would ${visible(step)}\n`).join("");
}

/** Changes nothing, and is asked before anything is changed. */
export const CHECK = "/definitions/check";

/** A stand-in for answers to changes, with the fields that commands read. */
const ANSWER = { id: "", status: "finished", success: true, link: { href: "" } };

/** A client that reads and does not write. */
export function readingOnly(api: ApiClient, run: DryRun): ApiClient {
  const change =
    (method: string) =>
    async (path: string, body: unknown = {}): Promise<unknown> => {
      if (path === CHECK) return api.post(path, body);
      const [plain = "", query = ""] = path.replace(/^\/kapacitor\/v1/, "").split("?");
      const names = plain.split("/").slice(1).map(decodeURIComponent);
      const request = { method, path: plain, names, query, body: record(body ?? {}) };
      run.would(await stepOf(request, api));
      return ANSWER;
    };
  return new Proxy(api, {
    get(target, name) {
      switch (name) {
        // Commands that wait look whether it is done.
        case "get":
          return (path: string, ...more: unknown[]): unknown =>
            path === ANSWER.link.href ? ANSWER : Reflect.apply(target.get, target, [path, ...more]);
        case "post":
          return change("POST");
        case "patch":
          return change("PATCH");
        case "restart":
          return async (path: string, body: unknown): Promise<unknown> => {
            for (const one of [body, { status: "disabled" }, { status: "enabled" }])
              await change("PATCH")(path, one);
            return ANSWER;
          };
        case "put":
          return change("PUT");
        case "delete":
          return change("DELETE");
        default: {
          const member: unknown = Reflect.get(target, name, target);
          return typeof member === "function" ? member.bind(target) : member;
        }
      }
    },
  });
}

interface Request {
  readonly method: string;
  /** Below the API's root. */
  readonly path: string;
  /** Its parts, decoded. */
  readonly names: readonly string[];
  readonly query: string;
  readonly body: JsonRecord;
}

/** Describes the effect of a request. Throws `ApiFailure` if the server would refuse it, as far as this can be checked. */
async function stepOf(request: Request, api: ApiClient): Promise<string> {
  const { method, path, names, body } = request;
  const [kind = "", ...rest] = names[0] === "alerts" ? names.slice(1) : names;
  const id = rest.join("/");
  switch (kind) {
    case "tasks":
      return taskStep(request, api);
    case "templates":
      if (method !== "DELETE") await check(api, { templates: [{ ...body, id: id || body["id"] }] });
      return `${VERBS[method]} template ${id || text(body, "id")}`;
    case "topics": {
      const [topic = "", below, handler = text(body, "id")] = rest;
      if (below === undefined) return `delete topic ${topic}`;
      if (method !== "DELETE") await check(api, { handlers: [{ ...body, topic }] }, request.query);
      return `${VERBS[method]} handler ${topic}/${handler}`;
    }
    case "silences":
      if (rest[0] === "plans") return planStep(request, api);
      if (method === "POST") await check(api, { silences: [body] });
      else await api.get(path);
      return method === "POST" ? "make this silence" : `end silence ${id}`;
    case "marks":
      return method === "POST" ? `mark ${JSON.stringify(body["text"])}` : `remove mark ${id}`;
    case "ends": {
      const [alert] = records(body, "alerts");
      if (alert === undefined) return `end the alerts of task ${text(body, "task")}`;
      return `end alert ${text(alert, "topic")}/${text(alert, "event")}`;
    }
    case "rotas":
      return rotaStep(request, api);
    case "oncall":
      return swapStep(request, api);
    case "tests":
      await api.get(
        `/alerts/topics/${pathPart(text(body, "topic"))}/handlers/${pathPart(text(body, "handler"))}`,
      );
      return `send a test message through handler ${text(body, "topic")}/${text(body, "handler")}`;
    case "replays":
    case "recordings":
      return method === "DELETE"
        ? `delete ${kind.slice(0, -1)} ${id}`
        : workStep(kind, id, body, api);
    case "cluster":
      return clusterStep(request, api);
    case "users":
      if (method === "PATCH" || method === "DELETE") await api.get(path);
      return `${VERBS[method]} user ${id || text(body, "name")}`;
    case "config":
      return configStep(rest.filter((part) => part !== "").join("/"), body);
    case "loglevel":
      return `log from level ${text(body, "level")}`;
    case "service-tests":
      return `try service ${id}`;
    default:
      return `${method} ${path}`;
  }
}

const VERBS: Readonly<Record<string, string>> = {
  POST: "create",
  PATCH: "change",
  PUT: "change",
  DELETE: "delete",
};

async function planStep({ method, path, names, body }: Request, api: ApiClient): Promise<string> {
  const id = names[2] ?? "";
  if (method === "DELETE") await api.get(path);
  else await check(api, { plans: [{ ...body, id }] });
  return `${VERBS[method]} plan ${id}`;
}

async function rotaStep({ method, names }: Request, api: ApiClient): Promise<string> {
  const [, id = "", what] = names;
  await api.get(`/rotas/${pathPart(id)}`);
  if (what !== "calendar") return `send a marked test through all ways of the people of ${id}`;
  return `${method === "DELETE" ? "end" : "make"} the address of the calendar of ${id}`;
}

async function swapStep({ method, names, body }: Request, api: ApiClient): Promise<string> {
  const [, , id = ""] = names;
  if (method === "DELETE") return `end swap ${id}`;
  if (id !== "") return `accept swap ${id}`;
  const [rota, who] = [text(body, "rota"), text(body, "who")];
  await api.get(`/people/${pathPart(who)}`);
  return `give ${rota} to ${who}`;
}

/** Values may be secrets, and the server alone knows which. */
function configStep(place: string, { set, delete: reset, remove }: JsonRecord): string {
  if (Array.isArray(remove)) return `remove ${place}/${remove.join(", ")} from the configuration`;
  if (Array.isArray(reset)) return `reset ${reset.join(", ")} of ${place}`;
  return `set ${Object.keys(set ?? {}).join(", ")} of ${place}`;
}

async function taskStep({ method, path, names, body }: Request, api: ApiClient): Promise<string> {
  const id = names.slice(1).join("/") || text(body, "id");
  if (method === "DELETE") return `delete task ${id}`;
  if (method === "POST") {
    await check(api, { tasks: [body] });
    return `create task ${id}`;
  }
  const old = await api.get(path, { "script-format": "raw" });
  const status = text(body, "status");
  if (status !== "" && Object.keys(body).length === 1)
    return `${status.replace(/d$/, "")} task ${id}`;
  await check(api, { tasks: [changedTask(id, old, body)] });
  return `change task ${id}`;
}

/** The task after a change. Members that `body` lacks stay, except dbrps when the old or the new script declares them. */
function changedTask(id: string, old: JsonRecord, body: JsonRecord): JsonRecord {
  const templateId = text(body, "template-id") || text(old, "template-id");
  const script = text(body, "script") || text(old, "script");
  const wasNamed = NAMES_DBRP.test(text(old, "script"));
  const dbrps = body["dbrps"] ?? (wasNamed || NAMES_DBRP.test(script) ? undefined : old["dbrps"]);
  return {
    id,
    dbrps,
    vars: body["vars"] ?? old["vars"],
    ...(templateId === "" ? { script } : { "template-id": templateId }),
  };
}

const NAMES_DBRP = /^\s*dbrp\s+"/m;

async function workStep(
  kind: "replays" | "recordings",
  how: string,
  body: JsonRecord,
  api: ApiClient,
): Promise<string> {
  const [task, recording] = [text(body, "task"), text(body, "recording")];
  if (recording !== "") await api.get(`/recordings/${pathPart(recording)}`);
  if (task !== "") await api.get(`/tasks/${pathPart(task)}`);
  const what =
    recording === ""
      ? how === "query"
        ? "the answer to a query"
        : `what task ${task} asks for`
      : `recording ${recording}`;
  if (kind === "replays") return `replay ${what} to task ${task}`;
  return how === "stream" ? `record what task ${task} gets` : `record ${what}`;
}

async function clusterStep({ method, names, body }: Request, api: ApiClient): Promise<string> {
  const [, kind, id = ""] = names;
  if (kind === "tokens") return "make a token";
  if (method === "POST") return `add member ${text(body, "rpc-address")}`;
  const members = records(await api.get("/cluster"), "members");
  if (members.every((member) => text(member, "id") !== id))
    throw new ApiFailure(404, `unknown member ${id}`);
  return `remove member ${id}`;
}

/** Throws the first thing that the server would refuse. */
async function check(api: ApiClient, set: JsonRecord, query = ""): Promise<void> {
  let answer: unknown;
  try {
    answer = await api.post(`${CHECK}${query === "" ? "" : `?${query}`}`, set);
  } catch (error) {
    // An older server has no such check, so nothing is refused.
    if (error instanceof ApiFailure && error.status === 404) return;
    throw error;
  }
  const [problem] = records(record(answer), "problems");
  if (problem !== undefined) throw new ApiFailure(400, text(problem, "error"));
}

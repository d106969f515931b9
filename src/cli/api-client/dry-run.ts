/**
 * `-dry-run`: commands run normally, but mutating requests are described instead of sent.
 *
 * Because this wraps the API client, no command can change the server by accident. The server still
 * validates definitions, and the objects to change must exist.
 */

import { encodeJson } from "#lib/formats/json.ts";
import type { OutputFormat } from "../command.ts";
import { escapeControls } from "../output/escape-controls.ts";
import {
  type ApiClient,
  ApiError,
  type JsonRecord,
  pathPart,
  record,
  records,
  text,
} from "./api.ts";

interface StatusChange {
  readonly task: string;
  readonly status: string;
}

/** The steps that the command would have carried out, in order. */
export class DryRun {
  readonly #steps: string[] = [];
  /** The index of the step that disables each task. */
  readonly #disabledAt = new Map<string, number>();

  get steps(): readonly string[] {
    return this.#steps;
  }

  would(step: string | StatusChange): void {
    if (typeof step === "string") {
      this.#steps.push(step);
      return;
    }
    const { task, status } = step;
    const disabledAt = this.#disabledAt.get(task);
    // A disable followed by an enable is reported as a restart.
    if (status === "enabled" && disabledAt !== undefined) {
      this.#steps[disabledAt] = `restart task ${task}`;
      this.#disabledAt.delete(task);
      return;
    }
    if (status === "disabled") this.#disabledAt.set(task, this.#steps.length);
    this.#steps.push(`${status === "enabled" ? "enable" : "disable"} task ${task}`);
  }
}

/** One line per step, or JSON. */
export function formatSteps({ steps }: DryRun, output: OutputFormat): string {
  if (output === "json") return steps.length === 0 ? "" : `${encodeJson({ would: steps }, 2)}\n`;
  return steps.map((step) => `would ${escapeControls(step)}\n`).join("");
}

/** The route that validates definitions without storing them. */
export const CHECK_PATH = "/definitions/check";

/**
 * Returned in place of the response to a mutating request. It has the fields that commands read.
 */
const STUB_RESPONSE = { id: "", status: "finished", success: true, link: { href: "" } };

/** Wraps a client so that mutating requests are recorded in `run` instead of sent. */
export function readOnlyClient(api: ApiClient, run: DryRun): ApiClient {
  const change =
    (method: string) =>
    async (path: string, body: unknown = {}): Promise<unknown> => {
      if (path === CHECK_PATH) return api.post(path, body);
      const [plain = "", query = ""] = path.replace(/^\/kapacitor\/v1/, "").split("?");
      const segments = plain.split("/").slice(1).map(decodeURIComponent);
      const request = { method, path: plain, segments, query, body: record(body ?? {}) };
      run.would(await describeRequest(request, api));
      return STUB_RESPONSE;
    };
  return new Proxy(api, {
    get(target, name) {
      switch (name) {
        // Commands that wait for a job poll the link of the stub response.
        case "get":
          return (path: string, ...more: unknown[]): unknown =>
            path === STUB_RESPONSE.link.href
              ? STUB_RESPONSE
              : Reflect.apply(target.get, target, [path, ...more]);
        case "post":
          return change("POST");
        case "patch":
          return change("PATCH");
        case "restart":
          return async (path: string, body: unknown): Promise<unknown> => {
            for (const one of [body, { status: "disabled" }, { status: "enabled" }])
              await change("PATCH")(path, one);
            return STUB_RESPONSE;
          };
        case "put":
          return change("PUT");
        case "delete":
          return change("DELETE");
        default: {
          const property: unknown = Reflect.get(target, name, target);
          return typeof property === "function" ? property.bind(target) : property;
        }
      }
    },
  });
}

interface Request {
  readonly method: string;
  /** Relative to the API root. */
  readonly path: string;
  /** The decoded segments of `path`. */
  readonly segments: readonly string[];
  readonly query: string;
  readonly body: JsonRecord;
}

/**
 * Describes the effect of a request. Throws `ApiError` if validation shows that the server would
 * reject it.
 */
async function describeRequest(request: Request, api: ApiClient): Promise<string | StatusChange> {
  const { method, path, segments, body } = request;
  const [kind = "", ...rest] = segments[0] === "alerts" ? segments.slice(1) : segments;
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
      return method === "POST" ? "create this silence" : `expire silence ${id}`;
    case "marks":
      return method === "POST" ? `mark ${JSON.stringify(body["text"])}` : `remove mark ${id}`;
    case "ends": {
      const [alert] = records(body, "alerts");
      if (alert === undefined) return `resolve the alerts of task ${text(body, "task")}`;
      return `resolve alert ${text(alert, "topic")}/${text(alert, "event")}`;
    }
    case "rotas":
      return rotaStep(request, api);
    case "oncall":
      return swapStep(request, api);
    case "tests":
      await api.get(
        `/alerts/topics/${pathPart(text(body, "topic"))}/handlers/${pathPart(text(body, "handler"))}`,
      );
      return `send a test notification through handler ${text(body, "topic")}/${text(body, "handler")}`;
    case "replays":
    case "recordings":
      return method === "DELETE"
        ? `delete ${kind.slice(0, -1)} ${id}`
        : jobStep(kind, id, body, api);
    case "cluster":
      return clusterStep(request, api);
    case "users":
      if (method === "PATCH" || method === "DELETE") await api.get(path);
      return `${VERBS[method]} user ${id || text(body, "name")}`;
    case "config":
      return configStep(rest.filter((part) => part !== "").join("/"), body);
    case "loglevel":
      return `set the log level to ${text(body, "level")}`;
    case "service-tests":
      return `test service ${id}`;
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

async function planStep(
  { method, path, segments, body }: Request,
  api: ApiClient,
): Promise<string> {
  const id = segments[2] ?? "";
  if (method === "DELETE") await api.get(path);
  else await check(api, { plans: [{ ...body, id }] });
  return `${VERBS[method]} recurring silence ${id}`;
}

async function rotaStep({ method, segments }: Request, api: ApiClient): Promise<string> {
  const [, id = "", what] = segments;
  await api.get(`/rotas/${pathPart(id)}`);
  if (what !== "calendar")
    return `send test notifications to every contact method of the people in rota ${id}`;
  return `${method === "DELETE" ? "revoke" : "create"} the calendar URL of rota ${id}`;
}

async function swapStep({ method, segments, body }: Request, api: ApiClient): Promise<string> {
  const [, , id = ""] = segments;
  if (method === "DELETE") return `cancel swap ${id}`;
  if (id !== "") return `accept swap ${id}`;
  const [rota, who] = [text(body, "rota"), text(body, "who")];
  await api.get(`/people/${pathPart(who)}`);
  return `assign a shift of rota ${rota} to ${who}`;
}

/** Prints only option names: values may be secrets, and only the server knows which are. */
function configStep(element: string, { set, delete: reset, remove }: JsonRecord): string {
  if (Array.isArray(remove)) return `remove ${element}/${remove.join(", ")} from the configuration`;
  if (Array.isArray(reset)) return `reset ${reset.join(", ")} of ${element}`;
  return `set ${Object.keys(set ?? {}).join(", ")} of ${element}`;
}

async function taskStep(
  { method, path, segments, body }: Request,
  api: ApiClient,
): Promise<string | StatusChange> {
  const id = segments.slice(1).join("/") || text(body, "id");
  if (method === "DELETE") return `delete task ${id}`;
  if (method === "POST") {
    await check(api, { tasks: [body] });
    return `create task ${id}`;
  }
  const old = await api.get(path, { "script-format": "raw" });
  const status = text(body, "status");
  if (status !== "" && Object.keys(body).length === 1) return { task: id, status };
  await check(api, { tasks: [changedTask(id, old, body)] });
  return `change task ${id}`;
}

/**
 * Applies a PATCH body to a task. Omitted properties keep their values, except `dbrps` when the old
 * or new script declares them.
 */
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

async function jobStep(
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
        ? "the result of a query"
        : `the query results of task ${task}`
      : `recording ${recording}`;
  if (kind === "replays") return `replay ${what} to task ${task}`;
  return how === "stream" ? `record the input of task ${task}` : `record ${what}`;
}

async function clusterStep({ method, segments, body }: Request, api: ApiClient): Promise<string> {
  const [, kind, id = ""] = segments;
  if (kind === "tokens") return "create a join token";
  if (method === "POST") return `add member ${text(body, "rpc-address")}`;
  const members = records(await api.get("/cluster"), "members");
  if (members.every((property) => text(property, "id") !== id))
    throw new ApiError(404, `unknown member ${id}`);
  return `remove member ${id}`;
}

/** Validates definitions on the server and throws the first error. */
async function check(api: ApiClient, set: JsonRecord, query = ""): Promise<void> {
  let response: unknown;
  try {
    response = await api.post(`${CHECK_PATH}${query === "" ? "" : `?${query}`}`, set);
  } catch (error) {
    // Older servers do not have the validation route.
    if (error instanceof ApiError && error.status === 404) return;
    throw error;
  }
  const [problem] = records(record(response), "problems");
  if (problem !== undefined) throw new ApiError(400, text(problem, "error"));
}

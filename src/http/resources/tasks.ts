/**
 * `/tasks`: define, change, show, list and delete tasks, and read their httpOut endpoints.
 *
 * The rules for tasks are in `src/tasks/`. This file turns requests into changes, and tasks into JSON. The endpoints of running
 * tasks are below the path of the task, and are looked up first. The statistics and endpoints of a cluster task come from a
 * member that runs it.
 */

import type { Principal } from "#auth/permissions.ts";
import { isPlainNumber, sorted } from "#lib/formats/json.ts";
import type { ShownTask } from "#tasks/cluster/cluster-tasks.ts";
import type { StartCheck, TaskMember } from "#tasks/ports.ts";
import type { RunningReplay } from "#tasks/replays/replay-service.ts";
import { parseTaskChange, TaskBody } from "#tasks/task-change.ts";
import type { Inspection } from "#tasks/task-service.ts";
import type { StoredTask } from "#tasks/task-store.ts";
import { badRequest, unknown } from "../errors.ts";
import { jsonOf } from "../middleware/body.ts";
import { choice, LIST_QUERY, listItems, readListParams } from "../middleware/list-params.ts";
import { listResponse } from "../middleware/long-list.ts";
import { scriptFor, varsFor } from "../middleware/redact.ts";
import { NOT_MODIFIED } from "../middleware/response-cache.ts";
import {
  compactJsonResponse,
  jsonResponse,
  link,
  noContent,
  pathPart,
  plainJsonResponse,
  statsJson,
  textResponse,
} from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";
import { withWarnings } from "../warnings.ts";

const VIEW_QUERY = {
  "dot-view":
    "attributes (default) or labels: how statistics appear in the graph of a running task.",
  "script-format": "formatted (default) or raw.",
} as const;

const FORCE_QUERY = {
  force: "true: starts the task even if a service that its handlers use is not configured.",
} as const;

const errors = { 400: "error", 404: "error" } as const;

export const tasks = defineResource({
  name: "tasks",
  doc: "Tasks: a TICKscript with its databases, vars and status.",
  routes: [
    {
      method: "GET",
      path: "/tasks",
      summary: "Lists tasks by ID.",
      query: {
        ...LIST_QUERY,
        ...VIEW_QUERY,
        failed: "true: lists only tasks with an error.",
        counts: "true: adds `counts`, the total numbers of tasks, regardless of the pattern.",
      },
      responses: {
        200: '{"tasks": […]}; stats are those of this member',
        ...NOT_MODIFIED,
        400: "error",
      },
      isCacheable: true,
      handler: listTasks,
    },
    {
      method: "POST",
      path: "/tasks",
      summary: "Defines a task.",
      query: FORCE_QUERY,
      body: TaskBody,
      responses: { 200: "the task", 400: "error", 500: "the task was stored, but failed to start" },
      handler: createTask,
    },
    {
      method: "GET",
      path: "/tasks/*",
      summary: "Shows a task, or the data of one of its httpOut endpoints.",
      query: { ...VIEW_QUERY, "replay-id": "Shows the statistics of this running replay instead." },
      responses: {
        200: "the task. A cluster task also has `cluster`, and the `members` that run it",
        ...errors,
      },
      handler: getTask,
    },
    {
      method: "PATCH",
      path: "/tasks/*",
      summary: "Updates a task. Omitted or empty properties are left unchanged.",
      query: {
        ...FORCE_QUERY,
        restart:
          "`true`: restarts an enabled task with the change, and changes nothing if it cannot " +
          "start. By default, a new script takes effect at the next start.",
        "if-modified":
          "The `modified` time that the client last saw. If the task has changed since, the request fails with 409.",
      },
      body: TaskBody,
      responses: {
        200: "the task",
        ...errors,
        409: "the task was modified in the meantime",
        500: "the task was stored, but failed to start",
      },
      handler: updateTask,
    },
    {
      method: "DELETE",
      path: "/tasks/*",
      summary: "Stops and deletes a task.",
      responses: { 204: "deleted, or did not exist", 400: "error" },
      handler: deleteTask,
    },
  ],
});

interface View {
  readonly user: Principal;
  readonly dotView: "attributes" | "labels";
  readonly format: "formatted" | "raw";
  /** The replay whose statistics are shown instead of those of the task. */
  readonly replay?: RunningReplay | undefined;
  /** The task's state from the member that runs it, if this member does not. */
  readonly shown?: ShownTask | undefined;
}

function readView({ query, user }: Pick<RouteRequest, "query" | "user">): View {
  return {
    user,
    dotView: choice(query, "dot-view", ["attributes", "labels"]),
    format: choice(query, "script-format", ["formatted", "raw"]),
  };
}

function listTasks({ query, user }: RouteRequest, services: HttpServices): Promise<Response> {
  const { tasks, clock } = services;
  const params = readListParams(query);
  const view = readView({ query, user });
  const isFailed = choice(query, "failed", ["false", "true"]) === "true";
  const hasCounts = choice(query, "counts", ["false", "true"]) === "true";
  return listResponse({
    name: "tasks",
    slices: isFailed ? tasks.failed(params) : tasks.slices(params),
    item: (task) => {
      const row = new TaskRow(task, view, services);
      return listItems([row], params, { fields: FIELDS, always: ALWAYS })[0];
    },
    ...(hasCounts ? { more: { counts: tasks.counts() } } : {}),
    clock,
  });
}

async function createTask(call: RouteRequest, services: HttpServices): Promise<Response> {
  const change = await readChange(call, services);
  return savedResponse(call, await services.tasks.create(change, checkOf(call)), services);
}

async function updateTask(call: RouteRequest, services: HttpServices): Promise<Response> {
  const id = taskId(call);
  const ifModified = call.query.get("if-modified");
  const change = {
    ...(await readChange(call, services)),
    ...(ifModified === null ? {} : { ifModified }),
  };
  if (choice(call.query, "restart", ["false", "true"]) === "false")
    return savedResponse(call, await services.tasks.update(id, change, checkOf(call)), services);
  const task = await services.tasks.updateAndRestart(id, change, checkOf(call));
  const response = await savedResponse(call, task, services);
  // Without this header, clients assume an older server and restart the task themselves.
  response.headers.set("X-Kapacitor-Restarted", "true");
  return response;
}

async function savedResponse(
  { user }: RouteRequest,
  task: StoredTask,
  services: HttpServices,
): Promise<Response> {
  const view: View = { user, dotView: "attributes", format: "formatted" };
  const response = await clusterAwareResponse(task, services, view);
  const more = await services.advice(task);
  return withWarnings(response, services, { task: `main:${task.id}` }, more);
}

function checkOf({ query }: RouteRequest): StartCheck {
  return query.get("force") === "true" ? "as stored" : "checked";
}

async function deleteTask(call: RouteRequest, services: HttpServices): Promise<Response> {
  await services.tasks.delete(taskId(call));
  return noContent();
}

async function getTask(call: RouteRequest, services: HttpServices): Promise<Response> {
  const id = taskId(call);
  const slash = id.indexOf("/");
  if (slash > 0) {
    const [task, endpoint] = [id.slice(0, slash), id.slice(slash + 1)];
    const result =
      services.engine.endpoint(task, endpoint) ?? services.replays.endpoint(task, endpoint);
    if (result !== undefined) return compactJsonResponse(result);
    const elsewhere = await endpointElsewhere(task, endpoint, services);
    if (elsewhere !== undefined) return textResponse(elsewhere);
  }
  const view = readView(call);
  const replay = call.query.get("replay-id") ?? "";
  const running = services.replays.running(replay);
  if (replay !== "" && running === undefined) {
    throw badRequest(`no running replay with ID: ${replay}`);
  }
  const task = services.tasks.get(id);
  if (task === undefined) throw unknown("no task exists");
  if (running !== undefined && running.task !== id)
    throw badRequest(`replay ${replay} is not for task: ${id}`);
  return clusterAwareResponse(task, services, { ...view, replay: running });
}

async function endpointElsewhere(
  id: string,
  endpoint: string,
  { tasks, clusterTasks }: HttpServices,
): Promise<string | undefined> {
  if (tasks.get(id)?.cluster === undefined || tasks.isExecuting(id)) return undefined;
  return clusterTasks.endpointOf(id, endpoint);
}

function taskId(call: RouteRequest): string {
  const id = call.params["*"] ?? "";
  if (id === "") throw badRequest("must specify task id on path");
  return id;
}

async function readChange(call: RouteRequest, services: HttpServices) {
  return parseTaskChange(await jsonOf(call.request), services.language);
}

async function clusterAwareResponse(
  task: StoredTask,
  services: HttpServices,
  view: View,
): Promise<Response> {
  const isElsewhere =
    task.cluster !== undefined &&
    task.status === "enabled" &&
    !services.tasks.isExecuting(task.id) &&
    task.error === "";
  const shown = isElsewhere ? await services.clusterTasks.showOf(task.id, view.dotView) : undefined;
  return taskResponse(task, services, { ...view, shown });
}

function taskResponse(task: StoredTask, services: HttpServices, view: View): Response {
  const row = new TaskRow(task, view, services);
  const body: Record<string, unknown> = {};
  for (const field of OBJECT_ORDER) body[field] = FIELDS[field](row);
  body["template-id"] = task.templateId;
  body["stats"] ??= {};
  return Object.values(task.vars).every(isPlainVar) ? plainJsonResponse(body) : jsonResponse(body);
}

/** False for integers beyond 2^53 and negative zero, which need our own JSON encoder. */
function isPlainVar(variable: unknown): boolean {
  const value: unknown = Reflect.get(Object(variable), "value");
  return typeof value === "number" ? isPlainNumber(value) : typeof value !== "bigint";
}

/** A task with derived values that are computed at most once per response. */
class TaskRow {
  readonly task: StoredTask;
  readonly #view: View;
  readonly #services: HttpServices;
  #inspection: Inspection | undefined;

  constructor(task: StoredTask, view: View, services: HttpServices) {
    this.task = task;
    this.#view = view;
    this.#services = services;
  }

  inspect(): Inspection {
    const { dotView, replay, shown } = this.#view;
    const { id, error } = this.task;
    const dot = replay?.engine.dot(id, dotView);
    if (dot === undefined && shown !== undefined) return shown;
    this.#inspection ??=
      dot === undefined ? this.#services.tasks.inspect(this.task, dotView) : { dot, error };
    return this.#inspection;
  }

  script(): string {
    const { format, user } = this.#view;
    return scriptFor(user, this.#services.tasks.script(this.task, format));
  }

  vars(): Readonly<Record<string, unknown>> {
    return varsFor(this.#view.user, this.task.vars, this.task.script);
  }

  error(): string {
    return scriptFor(this.#view.user, this.inspect().error);
  }

  isExecuting(): boolean {
    const { replay } = this.#view;
    if (replay !== undefined) return replay.task === this.task.id;
    return this.#services.tasks.isExecuting(this.task.id) || this.#runsElsewhere();
  }

  #runsElsewhere(): boolean {
    return this.isShared() === true && (this.members()?.length ?? 0) > 0;
  }

  /** `undefined` if there is no cluster task with this ID. False if a local task shadows it. */
  isShared(): boolean | undefined {
    if (this.task.cluster !== undefined) return true;
    return this.members() === undefined ? undefined : false;
  }

  members(): readonly TaskMember[] | undefined {
    return this.#services.clusterTasks.members(this.task.id);
  }

  stats(): unknown {
    const { replay, shown } = this.#view;
    const source = replay?.engine ?? this.#services.tasks;
    const stats = source.stats(this.task.id) ?? shown?.stats ?? null;
    return stats === null ? null : statsJson(stats);
  }
}

const FIELDS = {
  link: (row: TaskRow) => link(`/tasks/${pathPart(row.task.id)}`),
  id: (row: TaskRow) => row.task.id,
  // Lists omit an empty template ID.
  "template-id": (row: TaskRow) => row.task.templateId || undefined,
  type: (row: TaskRow) => row.task.type,
  dbrps: (row: TaskRow) => row.task.dbrps,
  script: (row: TaskRow) => row.script(),
  vars: (row: TaskRow) => sorted(row.vars()),
  dot: (row: TaskRow) => row.inspect().dot,
  status: (row: TaskRow) => row.task.status,
  executing: (row: TaskRow) => row.isExecuting(),
  error: (row: TaskRow) => row.error(),
  stats: (row: TaskRow) => row.stats(),
  created: (row: TaskRow) => row.task.created,
  modified: (row: TaskRow) => row.task.modified,
  "last-enabled": (row: TaskRow) => row.task.lastEnabled,
  // Present only for cluster tasks.
  cluster: (row: TaskRow) => row.isShared(),
  members: (row: TaskRow) =>
    row.members()?.map(({ id, address }) => ({ id, "api-address": address })),
} as const;

const ALWAYS = ["id", "link", "cluster", "members"] as const;

/** The key order for a single task. Lists sort their keys. */
const OBJECT_ORDER = [
  "link",
  "id",
  "template-id",
  "type",
  "dbrps",
  "script",
  "vars",
  "dot",
  "status",
  "executing",
  "error",
  "stats",
  "created",
  "modified",
  "last-enabled",
  "cluster",
  "members",
] as const;

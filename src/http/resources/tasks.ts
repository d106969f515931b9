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
import { answerList } from "../middleware/long-list.ts";
import { scriptFor, varsFor } from "../middleware/redact.ts";
import { NOT_CHANGED } from "../middleware/response-cache.ts";
import {
  answerCompact,
  answerJson,
  answerNothing,
  answerPlain,
  answerText,
  link,
  pathPart,
  statsJson,
} from "../response.ts";
import { type Call, defineResource } from "../route.ts";
import type { HttpServices } from "../services.ts";
import { warned } from "../warnings.ts";

const VIEW_QUERY = {
  "dot-view": "attributes (default) or labels: how a running task's graph carries its numbers.",
  "script-format": "formatted (default) or raw.",
} as const;

const FORCE_QUERY = {
  force: "true: also when the configuration lacks what a handler of the script names.",
} as const;

const errors = { 400: "error", 404: "error" } as const;

export const tasks = defineResource({
  name: "tasks",
  doc: "Tasks: a TICKscript, the databases it reads, its vars and whether it runs.",
  routes: [
    {
      method: "GET",
      path: "/tasks",
      summary: "Lists tasks by ID.",
      query: {
        ...LIST_QUERY,
        ...VIEW_QUERY,
        failed: "true: only those with an error.",
        counts: "true: also how many tasks there are, as `counts`, whatever the pattern.",
      },
      answers: {
        200: '{"tasks": […]}; stats are those of this member',
        ...NOT_CHANGED,
        400: "error",
      },
      isShared: true,
      answer: listTasks,
    },
    {
      method: "POST",
      path: "/tasks",
      summary: "Defines a task.",
      query: FORCE_QUERY,
      body: TaskBody,
      answers: { 200: "the task", 400: "error", 500: "stored, but it does not start" },
      answer: createTask,
    },
    {
      method: "GET",
      path: "/tasks/*",
      summary: "Shows a task, or the data of one of its httpOut endpoints.",
      query: { ...VIEW_QUERY, "replay-id": "A running replay whose numbers to show." },
      answers: {
        200: "the task; one of the cluster also has `cluster` and the `members` that run it",
        ...errors,
      },
      answer: getTask,
    },
    {
      method: "PATCH",
      path: "/tasks/*",
      summary: "Changes a task; what is absent or empty stays.",
      query: {
        ...FORCE_QUERY,
        restart:
          "`true`: an enabled task runs with the change at once; where it cannot, nothing is changed. Without it a new script " +
          "waits for the next start.",
        "if-modified":
          "The `modified` of the task as you know it: when somebody has changed it since, nothing happens.",
      },
      body: TaskBody,
      answers: {
        200: "the task",
        ...errors,
        409: "somebody has changed it",
        500: "stored, but it does not start",
      },
      answer: updateTask,
    },
    {
      method: "DELETE",
      path: "/tasks/*",
      summary: "Stops and deletes a task.",
      answers: { 204: "gone, or was never there", 400: "error" },
      answer: deleteTask,
    },
  ],
});

interface View {
  readonly user: Principal;
  readonly dotView: "attributes" | "labels";
  readonly format: "formatted" | "raw";
  /** The replay whose statistics are shown instead of those of the task. */
  readonly replay?: RunningReplay | undefined;
  /** The task as a member shows it that runs it, where this one does not. */
  readonly shown?: ShownTask | undefined;
}

function readView({ query, user }: Pick<Call, "query" | "user">): View {
  return {
    user,
    dotView: choice(query, "dot-view", ["attributes", "labels"]),
    format: choice(query, "script-format", ["formatted", "raw"]),
  };
}

function listTasks({ query, user }: Call, services: HttpServices): Promise<Response> {
  const { tasks, clock } = services;
  const params = readListParams(query);
  const view = readView({ query, user });
  const isFailed = choice(query, "failed", ["false", "true"]) === "true";
  const hasCounts = choice(query, "counts", ["false", "true"]) === "true";
  return answerList({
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

async function createTask(call: Call, services: HttpServices): Promise<Response> {
  const change = await readChange(call, services);
  return answerChanged(call, await services.tasks.create(change, checkOf(call)), services);
}

async function updateTask(call: Call, services: HttpServices): Promise<Response> {
  const id = taskId(call);
  const ifModified = call.query.get("if-modified");
  const change = {
    ...(await readChange(call, services)),
    ...(ifModified === null ? {} : { ifModified }),
  };
  if (choice(call.query, "restart", ["false", "true"]) === "false")
    return answerChanged(call, await services.tasks.update(id, change, checkOf(call)), services);
  const task = await services.tasks.updateAndRestart(id, change, checkOf(call));
  const answer = await answerChanged(call, task, services);
  // Clients of servers that do not know `restart` have to do it themselves.
  answer.headers.set("X-Kapacitor-Restarted", "true");
  return answer;
}

async function answerChanged(
  { user }: Call,
  task: StoredTask,
  services: HttpServices,
): Promise<Response> {
  const view: View = { user, dotView: "attributes", format: "formatted" };
  const answer = await answerShown(task, services, view);
  const more = await services.advice(task);
  return warned(answer, services, { task: `main:${task.id}` }, more);
}

function checkOf({ query }: Call): StartCheck {
  return query.get("force") === "true" ? "as stored" : "checked";
}

async function deleteTask(call: Call, services: HttpServices): Promise<Response> {
  await services.tasks.delete(taskId(call));
  return answerNothing();
}

async function getTask(call: Call, services: HttpServices): Promise<Response> {
  const id = taskId(call);
  const slash = id.indexOf("/");
  if (slash > 0) {
    const [task, endpoint] = [id.slice(0, slash), id.slice(slash + 1)];
    const result =
      services.engine.endpoint(task, endpoint) ?? services.replays.endpoint(task, endpoint);
    if (result !== undefined) return answerCompact(result);
    const elsewhere = await endpointElsewhere(task, endpoint, services);
    if (elsewhere !== undefined) return answerText(elsewhere);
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
  return answerShown(task, services, { ...view, replay: running });
}

async function endpointElsewhere(
  id: string,
  endpoint: string,
  { tasks, clusterTasks }: HttpServices,
): Promise<string | undefined> {
  if (tasks.get(id)?.cluster === undefined || tasks.isExecuting(id)) return undefined;
  return clusterTasks.endpointOf(id, endpoint);
}

function taskId(call: Call): string {
  const id = call.params["*"] ?? "";
  if (id === "") throw badRequest("must specify task id on path");
  return id;
}

async function readChange(call: Call, services: HttpServices) {
  return parseTaskChange(await jsonOf(call.request), services.language);
}

async function answerShown(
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
  return answerTask(task, services, { ...view, shown });
}

function answerTask(task: StoredTask, services: HttpServices, view: View): Response {
  const row = new TaskRow(task, view, services);
  const body: Record<string, unknown> = {};
  for (const field of OBJECT_ORDER) body[field] = FIELDS[field](row);
  body["template-id"] = task.templateId;
  body["stats"] ??= {};
  return Object.values(task.vars).every(isPlainVar) ? answerPlain(body) : answerJson(body);
}

/** Integers beyond 2^53 and a negative zero are written by ourselves. */
function isPlainVar(variable: unknown): boolean {
  const value: unknown = Reflect.get(Object(variable), "value");
  return typeof value === "number" ? isPlainNumber(value) : typeof value !== "bigint";
}

/** One task with what is worked out for it at most once per answer. */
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

  /** `undefined` where the cluster has no task of this ID; false where one of this member stands before it. */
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
  // A list leaves the template out where there is none.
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
  // Only of cluster tasks.
  cluster: (row: TaskRow) => row.isShared(),
  members: (row: TaskRow) =>
    row.members()?.map(({ id, address }) => ({ id, "api-address": address })),
} as const;

const ALWAYS = ["id", "link", "cluster", "members"] as const;

/** Key order of a single task; that of a list is alphabetical. */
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

/**
 * Changes on a server, all or none: whatever was done is undone when a later step fails.
 *
 * Before the first step the server says what it would refuse. How a definition is put back is found by looking at it again,
 * because a refused change may have been made by half: a task can be stored and fail to start.
 */

import { errorMessage } from "#lib/errors.ts";
import { encodeJson } from "#lib/formats/json.ts";
import { type ApiClient, ApiFailure, record, records, text } from "../api-client/api.ts";
import { CHECK } from "../api-client/dry-run.ts";
import { areEqual, type Definition } from "./definition.ts";
import { pathOf, readOne } from "./from-server.ts";
import type { Change } from "./plan.ts";

/** Of one request that asks for a check, characters; the server takes 16 MiB. */
const CHECKED_LENGTH = 4_000_000;

/** Requests under way at one time. */
const TASKS_AT_ONCE = 16;

/** Throws `Error` that names everything that the server would refuse. Changes nothing. */
export async function checkChanges(api: ApiClient, plan: readonly Change[]): Promise<void> {
  const deleted = plan.filter(({ kind, after }) => kind === "task" && after === undefined);
  const templates = bodiesOf(plan, "template");
  const problems: string[] = [];
  for (const part of parts(plan.filter(({ kind }) => kind !== "template"))) {
    const silences = part.filter(({ kind, after }) => kind === "silence" && after !== undefined);
    const answer = await checked(api, {
      templates,
      tasks: bodiesOf(part, "task"),
      "deleted-tasks": deleted.map(({ key }) => key),
      handlers: bodiesOf(part, "handler"),
      // Rotas name people and each other.
      people: bodiesOf(plan, "person"),
      rotas: bodiesOf(plan, "rota"),
      plans: bodiesOf(plan, "plan"),
      silences: silences.map(({ after }) => after?.body),
    });
    for (const { kind, id, error } of records(answer, "problems")) {
      const name = kind === "silence" ? silences[Number(id)]?.name : id;
      problems.push(`${kind} ${name}: ${error}`);
    }
  }
  if (problems.length > 0) throw new Error([...new Set(problems)].join("\n"));
}

async function checked(api: ApiClient, body: unknown) {
  try {
    return record(await api.post(CHECK, body));
  } catch (error) {
    // An older member refuses what is wrong when it is changed.
    if (error instanceof ApiFailure && error.status === 404) return {};
    throw error;
  }
}

function bodiesOf(plan: readonly Change[], wanted: Change["kind"]): readonly unknown[] {
  return plan.flatMap(({ kind, after }) =>
    kind === wanted && after !== undefined ? [after.body] : [],
  );
}

/** At least one, for the templates alone. */
function parts(plan: readonly Change[]): readonly (readonly Change[])[] {
  const all: Change[][] = [[]];
  let length = 0;
  for (const change of plan) {
    length += encodeJson(change.after?.body).length;
    if (length > CHECKED_LENGTH) {
      all.push([]);
      length = 0;
    }
    all.at(-1)?.push(change);
  }
  return all;
}

/** Throws `Error` that says why, and whether everything is as it was. */
export async function carryOut(
  api: ApiClient,
  plan: readonly Change[],
  nowMs: number,
): Promise<void> {
  const done: Change[] = [];
  const isUsed = (template: string) => (change: Change) =>
    change.kind === "task" && change.before?.body["template-id"] === template;
  const actual = new Map(plan.map((change) => [change, change.before]));
  const made = new Map<Change, string>();
  const move = async (change: Change, to: Definition | undefined): Promise<void> => {
    if (!done.includes(change)) done.push(change);
    const id = await moved(api, actual.get(change), to);
    if (id !== undefined) made.set(change, id);
    actual.set(change, to);
  };
  const carry = async (change: Change): Promise<void> => {
    try {
      await move(change, change.after);
    } catch (error) {
      // Its tasks may fit the old template or the new one alone: those that change, too, are made anew.
      const tasks = change.kind === "template" ? plan.filter(isUsed(change.key)) : [];
      if (tasks.length === 0)
        throw new Error(`${change.kind} ${change.name}: ${errorMessage(error)}`, {
          cause: error,
        });
      for (const task of tasks) await move(task, undefined);
      await move(change, change.after);
    }
  };
  try {
    for (const some of together(plan)) {
      // When a change fails, those under way must end before they can be undone.
      const ends = await Promise.allSettled(some.map(carry));
      for (const end of ends) if (end.status === "rejected") throw end.reason;
    }
  } catch (error) {
    const left = await putBack(api, done, made, nowMs);
    const end =
      left.length === 0
        ? "nothing is changed: what had been done was undone"
        : `not everything could be put back:\n${left.join("\n")}`;
    throw new Error(`${errorMessage(error)}\n${end}`, { cause: error });
  }
}

/** Tasks do not depend on each other: the server stores several at once as fast as one. */
function together(plan: readonly Change[]): readonly (readonly Change[])[] {
  const all: Change[][] = [];
  for (const change of plan) {
    const last = all.at(-1);
    const joins = last?.[0]?.kind === "task" && change.kind === "task";
    if (joins && last.length < TASKS_AT_ONCE) last.push(change);
    else all.push([change]);
  }
  return all;
}

/** Gives what could not be put back, and why. */
async function putBack(
  api: ApiClient,
  done: readonly Change[],
  made: ReadonlyMap<Change, string>,
  nowMs: number,
): Promise<readonly string[]> {
  const left: string[] = [];
  for (const change of done.toReversed()) {
    const { before, after, kind, name } = change;
    try {
      const known = before ?? after;
      if (known === undefined) continue;
      const id = made.get(change) ?? known.id;
      const now = await readOne(api, { ...known, ...(id === undefined ? {} : { id }) }, nowMs);
      if (!areEqual(now, before) && (now ?? before) !== undefined) await moved(api, now, before);
    } catch (error) {
      left.push(`${kind} ${name}: ${errorMessage(error)}`);
    }
  }
  return left;
}

/** Makes one definition of another. Gives the ID of a silence that was made. */
async function moved(
  api: ApiClient,
  from: Definition | undefined,
  to: Definition | undefined,
): Promise<string | undefined> {
  if (to === undefined) {
    if (from !== undefined) await api.delete(pathOf(from.kind, from.key, from.id));
    return undefined;
  }
  const { kind, key, body } = to;
  switch (kind) {
    case "template":
      await (from === undefined
        ? api.post("/templates", body)
        : api.patch(pathOf(kind, key), body));
      return undefined;
    case "handler": {
      const all = pathOf(kind, JSON.stringify([body["topic"], ""])).replace(/\/$/, "");
      await (from === undefined ? api.post(all, body) : api.put(pathOf(kind, key), body));
      return undefined;
    }
    case "task":
      await moveTask(api, from, to);
      return undefined;
    case "silence": {
      // The new silence comes first, so that no notification is sent in between.
      const silence = record(await api.post("/alerts/silences", body));
      if (from !== undefined) await api.delete(pathOf(kind, key, from.id));
      return text(silence, "id");
    }
    case "plan":
    case "person":
    case "rota":
      await api.put(pathOf(kind, key), body);
      return undefined;
  }
}

async function moveTask(
  api: ApiClient,
  from: Definition | undefined,
  to: Definition,
): Promise<void> {
  if (from !== undefined && !canChange(from, to)) await api.delete(pathOf("task", from.key));
  if (from === undefined || !canChange(from, to)) {
    await api.post("/tasks", to.body);
    return;
  }
  const path = pathOf("task", to.key);
  const { id: _, status, ...changed } = to.body;
  const isSame = Bun.deepEquals({ ...from.body, status }, to.body);
  // A running task takes up what has changed when it starts again.
  if (!isSame) await api.patch(path, { ...changed, status: "disabled" });
  if (!isSame && status === "disabled") return;
  await api.patch(path, { status });
}

/** The API changes what a request gives; it cannot take away a template, vars, or the cluster. */
function canChange({ body: from }: Definition, { body: to }: Definition): boolean {
  return ["template-id", "vars", "cluster"].every((key) => !(key in from) || key in to);
}

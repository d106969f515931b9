/**
 * The rows of cluster tasks on this member, and what runs here of them.
 *
 * A change of a cluster task goes to the cluster's table and to the row in one commit; changes made elsewhere make the
 * row follow. Whether the task runs here is asked of the cluster each time anything changes. A *run* is named
 * by the definition: whoever enables a task gives it a new one, so that all members that run it start it anew.
 * Callers hold the task's lock.
 */

import { uuid4 } from "#lib/uuid.ts";
import { put, remove } from "#storage/store.ts";
import type { Spread, StartCheck, TaskServices } from "../ports.ts";
import { failed, invalid } from "../task-error.ts";
import {
  type StoredTask,
  type StoredTemplate,
  type TaskIndex,
  taskKind,
  templateKind,
} from "../task-store.ts";
import { type SharedTasks, taskKey, templateRow } from "./shared-tasks.ts";

/** A change that is stored; `spread` sends it to the other members. */
export interface TaskEdit {
  readonly task: StoredTask;
  /** The reason why the task does not start; "" when it does, or need not. */
  readonly error: string;
  readonly spread?: Spread;
}

export interface SharedTaskRowsParts {
  readonly services: TaskServices;
  /** Learns of tasks that go into the store with the cluster's own writes. */
  readonly index: Pick<TaskIndex, "written">;
  /** Starts a task that is stopped, and stores why it does not ("" = runs). */
  readonly start: (task: StoredTask, check: StartCheck) => Promise<string>;
  /** Forgets a task here with its topics. */
  readonly forget: (id: string) => Promise<void>;
  /** Stops one for good that has another ID now. */
  readonly leave: (task: StoredTask) => Promise<void>;
}

export class SharedTaskRows {
  readonly #parts: SharedTaskRowsParts;
  readonly #services: TaskServices;
  /** The run of each cluster task that was last started here, even if the start failed. */
  readonly #started = new Map<string, string>();
  /** Cluster tasks that others of the same ID stand before; reported once. */
  readonly #hidden = new Set<string>();

  constructor(parts: SharedTaskRowsParts) {
    this.#parts = parts;
    this.#services = parts.services;
  }

  /** Was it started here, and not stopped since? It may have failed. */
  isStarted(id: string): boolean {
    return this.#started.has(id);
  }

  noteStart(task: StoredTask): void {
    if (task.cluster !== undefined) this.#started.set(task.id, runOf(task));
  }

  /** Stops any task; one that is not running is fine. */
  async stop(id: string): Promise<void> {
    this.#started.delete(id);
    await this.#services.engine.stop(id);
  }

  /** Stores a cluster task for all members, and carries it out here. Throws `TaskError`, `StorageError`. */
  async save(
    old: StoredTask | undefined,
    task: StoredTask,
    { check, again }: { readonly check: StartCheck; readonly again: boolean },
  ): Promise<TaskEdit> {
    const shared = this.shared();
    const renamed = old !== undefined && old.id !== task.id;
    const wasShared = old?.cluster !== undefined;
    if (!wasShared || renamed) await shared.refuseTaken(task.id);
    const starts =
      task.status === "enabled" && (!wasShared || renamed || again || old.status === "disabled");
    const run = starts ? uuid4(this.#services.random) : (old?.cluster?.run ?? "");
    const next: StoredTask = { ...task, error: old?.error ?? "", cluster: { run } };
    if (isUnchanged(old, next)) return { task: next, error: "" };
    if (next.status === "enabled" || old?.script !== next.script || !wasShared) {
      shared.refuseUnknown(next.script);
    }
    const template = this.#templateToShare(next.templateId);
    const changed = [...(renamed ? [remove(taskKind, old.id)] : []), put(taskKind, next.id, next)];
    const templates = template === undefined ? [] : [template];
    const rows = templates.map((each) => put(templateKind, each.id, templateRow(each)));
    const spread = await shared.save(
      { tasks: [next], templates, deleted: renamed && wasShared ? [taskKey(old.id)] : [] },
      [...changed, ...rows],
    );
    this.#parts.index.written(changed);
    if (renamed) await this.#parts.leave(old);
    return { task: next, error: await this.#carryOut(next, check), spread };
  }

  /** Deletes a cluster task for all members, and here. */
  async delete(id: string): Promise<Spread> {
    const spread = await this.shared().save({ deleted: [taskKey(id)] }, []);
    await this.#parts.forget(id);
    return spread;
  }

  /** Makes the row what the cluster says. A task of this member's own stays, and the cluster's does not run here. */
  async follow(id: string): Promise<void> {
    const { store, shared, log } = this.#services;
    const row = store.table(taskKind).get(id);
    const task = shared?.task(id);
    if (row !== undefined && row.cluster === undefined) {
      if (task !== undefined) this.#reportHidden(id);
      return;
    }
    if (task === undefined) {
      if (row !== undefined) await this.#parts.forget(id);
      return;
    }
    const next = { ...task, ...this.#scriptOf(task), error: row?.error ?? "" };
    if (!Bun.deepEquals(row, next)) await store.commit([put(taskKind, id, next)]);
    const error = await this.#carryOut(next, "as stored");
    if (error !== "") log.error("failed to start cluster task", { task: id, err: error });
  }

  /** Throws a `failed` `TaskError` where there can be no cluster tasks. */
  shared(): SharedTasks {
    const { shared } = this.#services;
    if (shared === undefined) throw failed("cluster tasks are not available here");
    return shared;
  }

  /** The template that the cluster has to take along with a task; `undefined` when it has it, or there is none. */
  #templateToShare(id: string): StoredTemplate | undefined {
    const mine = this.#services.store.table(templateKind).get(id);
    if (mine === undefined) return undefined;
    const theirs = this.shared().template(id);
    if (theirs === undefined) return mine;
    if (mine.cluster === true || mine.script === theirs.script) return undefined;
    throw invalid(
      `template ${id} of this member differs from the cluster's; delete one of them or use another ID`,
    );
  }

  /** A template's word counts for all its tasks, as it is in force on this member. */
  #scriptOf({ templateId, script, type }: StoredTask): Pick<StoredTask, "script" | "type"> {
    if (templateId === "") return { script, type };
    const mine = this.#services.store.table(templateKind).get(templateId);
    const template = mine?.cluster === true ? mine : this.shared().template(templateId);
    return { script: template?.script ?? script, type: template?.type ?? type };
  }

  /** Starts, restarts or stops a cluster task here, as its status and place say. Returns why it does not start. */
  async #carryOut(task: StoredTask, check: StartCheck): Promise<string> {
    const { runners } = this.shared();
    const { engine, log } = this.#services;
    const isRunning = engine.isRunning(task.id);
    if (task.status === "disabled") {
      await this.stop(task.id);
      return "";
    }
    const decision = runners.decide(task.id);
    if (decision === "stop") {
      if (isRunning || this.isStarted(task.id)) await this.#moveAway(task);
      return "";
    }
    if (this.#started.get(task.id) === runOf(task)) return "";
    if (decision === "keep" && !isRunning) return "";
    await runners.refreshStates();
    await this.stop(task.id);
    const error = await this.#parts.start(task, check);
    if (error === "") log.info("cluster task started", { task: task.id });
    return error;
  }

  /** Others go on with it: what is remembered here will be out of date when it comes back. */
  async #moveAway(task: StoredTask): Promise<void> {
    await this.#stopForGood(task.id);
    if (task.error !== "") {
      await this.#services.store.commit([put(taskKind, task.id, { ...task, error: "" })]);
    }
    this.#services.log.info("cluster task moved to other members", { task: task.id });
  }

  async #stopForGood(id: string): Promise<void> {
    await this.stop(id);
    await this.#services.snapshots?.delete(id);
  }

  #reportHidden(id: string): void {
    if (this.#hidden.has(id)) return;
    this.#hidden.add(id);
    this.#services.log.warn("a task of this member replaces the cluster's task here", { task: id });
  }
}

/** Another text means: start it anew. A changed script alone waits for that, a changed template does not. */
function runOf({ cluster, templateId, script }: StoredTask): string {
  return `${cluster?.run} ${templateId === "" ? "" : script}`;
}

function isUnchanged(old: StoredTask | undefined, next: StoredTask): boolean {
  return old !== undefined && Bun.deepEquals({ ...old, modified: "" }, { ...next, modified: "" });
}

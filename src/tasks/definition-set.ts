/**
 * Validates a set of definitions before any is stored. A task may use a template from the same set,
 * and a changed template must still fit its unchanged tasks.
 */

import type { DefinitionSet } from "#api/scripts.ts";
import type { TaskBody, TemplateBody } from "#api/tasks.ts";
import { errorMessage } from "#lib/errors.ts";
import { checkScript, checkTemplateScript, dbrpsOfNew } from "./definition-check.ts";
import { checkId } from "./ids.ts";
import type { Language } from "./ports.ts";
import { taskChangeOf, templateChangeOf } from "./task-change.ts";
import { invalid } from "./task-error.ts";
import type { TaskService } from "./task-service.ts";
import type { TemplateService } from "./template-service.ts";

export interface DefinitionError {
  readonly kind: "template" | "task" | "handler" | "silence" | "plan" | "person" | "rota";
  readonly id: string;
  readonly error: string;
}

export interface SetDeps {
  readonly tasks: TaskService;
  readonly templates: TemplateService;
  readonly language: Language;
}

/**
 * Finds the definitions of a set that would be rejected, with the errors that they would get.
 * Changes nothing.
 */
export function taskSetErrors(set: DefinitionSet, services: SetDeps): readonly DefinitionError[] {
  const { templates = [], tasks = [], "deleted-tasks": deleted = [] } = set;
  const scripts = new Map(templates.map(({ id, script }) => [id ?? "", script ?? ""]));
  const moved = new Set([...deleted, ...tasks.map(({ id }) => id ?? "")]);
  return [
    ...templates.flatMap((template) =>
      errorOf("template", template.id, () => checkTemplate(template, moved, services)),
    ),
    ...tasks.flatMap((task) => errorOf("task", task.id, () => checkTask(task, scripts, services))),
  ];
}

export function errorOf(
  kind: DefinitionError["kind"],
  id: string | null | undefined,
  check: () => void,
): readonly DefinitionError[] {
  try {
    check();
    return [];
  } catch (error) {
    return [{ kind, id: id ?? "", error: errorMessage(error) }];
  }
}

function checkTemplate(
  body: TemplateBody,
  moved: ReadonlySet<string>,
  { templates, tasks, language }: SetDeps,
): void {
  const { id, script } = templateChangeOf(body);
  checkId("template", id);
  checkTemplateScript(language, script);
  const stored = templates.get(id);
  for (const task of stored === undefined ? [] : tasks.associated(stored)) {
    if (moved.has(task.id)) continue;
    try {
      language.evaluate(script, language.parseVars(task.vars));
    } catch (error) {
      throw invalid(`its task ${task.id}: ${errorMessage(error)}`);
    }
  }
}

function checkTask(
  body: TaskBody,
  scripts: ReadonlyMap<string, string>,
  { templates, language }: SetDeps,
): void {
  const change = taskChangeOf(body, language);
  checkId("task", change.id);
  const { templateId } = change;
  const script =
    templateId === ""
      ? change.script
      : (scripts.get(templateId) ?? templates.get(templateId)?.script);
  if (script === undefined) throw invalid(`unknown template ${templateId}`);
  dbrpsOfNew(checkScript(language, script, change.vars), change.dbrps);
}

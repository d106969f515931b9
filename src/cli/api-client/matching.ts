/** Resolves ID patterns from the command line. The server does the matching. */

import { nearestName } from "#lib/did-you-mean.ts";
import type { CommandContext } from "../command.ts";
import { escapeCell } from "../output/escape-controls.ts";
import { printWarning } from "../output/messages.ts";
import { type ApiClient, type JsonRecord, link, pathPart, records, text } from "./api.ts";

/** Links and IDs of tasks, templates, recordings or replays that match a glob. */
export async function matchingLinks(
  api: ApiClient,
  kind: "tasks" | "templates" | "recordings" | "replays",
  pattern: string,
): Promise<readonly { readonly id: string; readonly href: string }[]> {
  const rows = await api.list(`/${kind}`, kind, {
    ...LIST_DEFAULTS[kind],
    fields: "link",
    pattern,
  });
  return rows.map((row) => ({ id: text(row, "id"), href: link(row) }));
}

/**
 * A pattern without matches is only a warning, because scripts delete objects that may not exist.
 */
export async function warnNoMatch(
  { environment, output }: Pick<CommandContext, "environment" | "output">,
  what: string,
  pattern: string,
  nearest?: string,
): Promise<void> {
  // JSON output shows the empty list.
  if (output !== "table") return;
  const suggestion = nearest === undefined ? "" : `; did you mean ${escapeCell(nearest)}?`;
  await printWarning(environment, `no ${what} matches ${escapeCell(pattern)}${suggestion}`);
}

/** The most task IDs that are fetched to suggest a correction. */
const NEAR_TASKS_MAX = 10_000;

/** The task ID that is closest to a mistyped one. */
export async function nearestTask(api: ApiClient, id: string): Promise<string | undefined> {
  if (/[*?[]/.test(id)) return undefined;
  const query = { ...LIST_DEFAULTS.tasks, fields: "id", limit: String(NEAR_TASKS_MAX) };
  const tasks = records(await api.get("/tasks", query), "tasks");
  return nearestName(
    id,
    tasks.map((task) => text(task, "id")),
  );
}

/**
 * Throws the errors collected while processing a pattern, so that one failure does not stop the
 * rest.
 */
export function throwAll(failures: readonly Error[]): void {
  const [first, ...more] = failures;
  if (first === undefined) return;
  if (more.length === 0) throw first;
  throw new Error(failures.map(({ message }) => message).join("\n"), { cause: first });
}

/** The parameters that the client sends with every list request, as other clients of the server do. */
export const LIST_DEFAULTS = {
  tasks: { "dot-view": "attributes", "script-format": "formatted" },
  templates: { "script-format": "formatted" },
  recordings: {},
  replays: {},
} as const;

export async function topicsMatching(
  api: ApiClient,
  pattern: string,
): Promise<readonly JsonRecord[]> {
  return records(await api.get("/alerts/topics", { "min-level": "OK", pattern }), "topics");
}

export async function handlersMatching(
  api: ApiClient,
  topic: string,
  pattern: string,
): Promise<readonly JsonRecord[]> {
  const path = `/alerts/topics/${pathPart(topic)}/handlers`;
  return records(await api.get(path, { pattern }), "handlers");
}

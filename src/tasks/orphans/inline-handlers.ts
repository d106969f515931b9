/** The handlers of a script while its task does not run: they still have to send the ends of its alerts. */

import type { AlertService } from "#delivery/alert-service.ts";
import { readAlertOptions } from "#engine/alert-node/alert-options.ts";
import type { Language } from "../ports.ts";
import type { StoredTask } from "../task-store.ts";

export interface OwnHandlersParts {
  readonly alerts: Pick<AlertService, "closeInline" | "globals" | "handlers" | "openInline">;
  readonly language: Pick<Language, "evaluate" | "parseVars">;
}

/** Opens those that can be opened. The answer lets them go. */
export function openOwnHandlers(
  { id, script, vars }: StoredTask,
  { alerts, language }: OwnHandlersParts,
): () => void {
  const topics: string[] = [];
  try {
    const { nodes } = language.evaluate(script, language.parseVars(vars));
    for (const node of nodes) {
      if (node.type.method !== "alert") continue;
      const { handlers, topic } = readAlertOptions(node);
      if (handlers.length === 0 && alerts.globals(handlers).kinds.length === 0) continue;
      const own = `main:${id}:${node.name}`;
      alerts.handlers.leniently(() => alerts.openInline(own, handlers, topic));
      topics.push(own);
    }
  } catch {
    // A script that this version refuses has no handlers either.
  }
  return () => {
    for (const topic of topics) alerts.closeInline(topic);
  };
}

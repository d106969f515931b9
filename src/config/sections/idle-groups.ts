/** `[task] group-idle = "0s"` said that groups stay for ever before there was `forget-silent`: who has written it gets that. */

import type { ConfigDraft } from "../read-file.ts";

/** Changes the draft in place. */
export function keepSilentGroups(
  draft: ConfigDraft,
  isSaid: (section: string, key: string) => boolean,
): void {
  const task = draft.get("task");
  if (task === undefined || Array.isArray(task) || Number(task["group-idle"]) !== 0) return;
  if (isSaid("task", "group-idle") && !isSaid("task", "forget-silent"))
    task["forget-silent"] = false;
}

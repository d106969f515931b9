/** `reload`: stops tasks and starts them again. */

import { CHANGED_TASKS, setStatus } from "../api-client/task-status.ts";
import type { Command } from "../command.ts";
import { command } from "../command-tree.ts";
import { report } from "../output/output.ts";

export const reload: Command = command({
  name: "reload",
  summary: "Restart tasks.",
  help: `Usage: kapacitor reload [PATTERN]...

Restarts the tasks whose IDs match one of the patterns.

Examples:
  $ kapacitor reload cpu_alert`,
  json: CHANGED_TASKS,
  changes: true,
  flags: {},
  positionals: { each: ["tasks"], rest: "tasks" },
  async run({ rest }, context) {
    const tasks = await setStatus(context, rest, "disabled");
    if (tasks.length > 0) await setStatus(context, tasks, "enabled");
    report(context, { tasks }, []);
  },
});

/** `disable`: stops tasks. */

import { warnOfOrphansOfTasks } from "../alerts/ends.ts";
import { CHANGED_TASKS, setStatus } from "../api-client/task-status.ts";
import type { Command } from "../command.ts";
import { command } from "../command-tree.ts";
import { report } from "../output/output.ts";

export const disable: Command = command({
  name: "disable",
  summary: "Stop tasks.",
  help: `Usage: kapacitor disable [PATTERN]...

Stops the tasks whose IDs match one of the patterns.

Examples:
  $ kapacitor disable cpu_alert
  $ kapacitor disable '*_alert'`,
  json: CHANGED_TASKS,
  changes: true,
  flags: {},
  positionals: { each: ["tasks"], rest: "tasks" },
  async run({ rest }, context) {
    const tasks = await setStatus(context, rest, "disabled");
    report(context, { tasks }, []);
    // Warn only on a terminal: scripts usually disable a task in order to enable it again.
    if (context.environment.errIsTerminal) await warnOfOrphansOfTasks(context, tasks);
  },
});

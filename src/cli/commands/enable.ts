/** `enable`: starts tasks. */

import { CHANGED_TASKS, setStatus } from "../api-client/task-status.ts";
import type { Command } from "../command.ts";
import { command } from "../command-tree.ts";
import { report } from "../output/output.ts";

export const enable: Command = command({
  name: "enable",
  summary: "Start tasks.",
  help: `Usage: kapacitor enable [-force] [PATTERN]...

Starts the tasks whose IDs match one of the patterns.

Options:
  -force    Start the tasks even if a service that a script uses is disabled.

Examples:
  $ kapacitor enable cpu_alert
  $ kapacitor enable '*_alert'`,
  json: CHANGED_TASKS,
  changes: true,
  flags: { force: "boolean" },
  positionals: { each: ["tasks"], rest: "tasks" },
  async run({ rest, isSet }, context) {
    const query = isSet("force") ? "?force=true" : "";
    report(context, { tasks: await setStatus(context, rest, "enabled", query) }, []);
  },
});

/** `watch`: live logs of one task. */

import { pathPart } from "../api-client/api.ts";
import { streamLogs } from "../api-client/log-stream.ts";
import type { Command } from "../command.ts";
import { command } from "../command-tree.ts";
import { printMessage } from "../output/messages.ts";

export const watch: Command = command({
  name: "watch",
  summary: "Follow the log of one task.",
  help: `Usage: kapacitor watch TASK_ID [KEY=VALUE]...

Prints new log lines of a task until interrupted.

Examples:
  $ kapacitor watch cpu_alert
  $ kapacitor watch cpu_alert node=log2 lvl=info+`,
  json: "one JSON object per log line",
  flags: {},
  positionals: { each: ["tasks"], rest: "text" },
  async run({ rest }, context) {
    const [task, ...pairs] = rest;
    if (task === undefined) throw new Error("must provide task ID.");
    if ((await context.api.find(`/tasks/${pathPart(task)}`, { fields: "id" })) === undefined)
      await printMessage(
        context.environment,
        "warn",
        `warning: task ${task} does not exist on this server yet`,
      );
    await streamLogs([`task=${task}`, ...pairs], context);
  },
});

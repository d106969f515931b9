/** `replay`: feeds a recording to a task. */

import { missingOptionError, readReplayClock, runJob } from "../api-client/poll-job.ts";
import type { Flags } from "../arguments/flags.ts";
import { type Command, type CommandContext, UsageError } from "../command.ts";
import { command } from "../command-tree.ts";

const FLAGS = {
  recording: "text",
  task: "text",
  "replay-id": "text",
  "rec-time": "boolean",
  "real-clock": "boolean",
  "no-wait": "boolean",
} as const;

export const replay: Command = command({
  name: "replay",
  summary: "Replay a recording to a task.",
  help: `Usage: kapacitor replay -recording ID -task ID [options]

Replays a recording to a task, enabled or not, waits until the task has processed it, and prints the replay's ID.
The task sends real notifications and writes to its databases. Alerts that the replay leaves firing are resolved when it
ends. Alerts that were already firing are not affected.

Options:
  -replay-id ID     ID of the replay; default: random.
  -rec-time         Keep the recorded times. By default they are shifted to the present.
  -real-clock       Replay at the recorded speed. The default is as fast as possible.
  -no-wait          Print the ID without waiting.

Examples:
  $ kapacitor replay -recording e24db07d -task cpu_alert -rec-time`,
  json: "the replay, as returned by GET /kapacitor/v1/replays/ID",
  changes: true,
  flags: FLAGS,
  flagValues: { recording: "recordings", task: "tasks" },
  positionals: { each: [] },
  run: replayRecording,
});

async function replayRecording(flags: Flags, context: CommandContext): Promise<void> {
  const isEmpty = Object.keys(FLAGS).every((name) => flags.text(name) === undefined);
  if (isEmpty) throw new UsageError("must pass recording ID");
  const [recording = "", task = ""] = [flags.text("recording"), flags.text("task")];
  if (recording === "") throw missingOptionError("must pass recording ID", replay, context);
  if (task === "") throw missingOptionError("must pass task ID", replay, context);
  const body = { id: flags.text("replay-id") ?? "", task, recording, ...readReplayClock(flags) };
  const noWait = flags.isSet("no-wait");
  await runJob("/replays", body, { label: "Replay", noWait }, context);
}

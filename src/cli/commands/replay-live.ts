/** `replay-live`: feeds query results to a task without storing a recording. */

import { missingOptionError, readRange, readReplayClock, runJob } from "../api-client/poll-job.ts";
import type { Flags } from "../arguments/flags.ts";
import { NO_POSITIONALS } from "../arguments/positionals.ts";
import { type Command, type CommandContext, UsageError } from "../command.ts";
import { command } from "../command-tree.ts";

const COMMON = {
  task: "text",
  "replay-id": "text",
  "rec-time": "boolean",
  "real-clock": "boolean",
  "no-wait": "boolean",
} as const;
const BATCH_FLAGS = { ...COMMON, start: "text", past: "text", stop: "text" } as const;
const QUERY_FLAGS = { ...COMMON, query: "text", cluster: "text" } as const;

export const replayLive: Command = command({
  name: "replay-live",
  summary: "Replay query results to a task without recording them.",
  help: `Usage: kapacitor replay-live batch -task ID (-start TIME | -past DURATION) [-stop TIME] [options]
       kapacitor replay-live query -task ID -query TEXT [-cluster NAME] [options]

Combines record and replay without storing a recording. It accepts the options of both commands.

Examples:
  $ kapacitor replay-live batch -task mem_free -past 36h -rec-time`,
  json: "the replay, as returned by GET /kapacitor/v1/replays/ID",
  changes: true,
  flagValues: { task: "tasks" },
  verbs: {
    batch: { flags: BATCH_FLAGS, positionals: NO_POSITIONALS, run: replayBatch },
    query: { flags: QUERY_FLAGS, positionals: NO_POSITIONALS, run: replayQuery },
  },
  run: rejectKind,
});

function rejectKind({ rest: [kind] }: Flags): never {
  if (kind === undefined) throw new UsageError("Must specify 'batch' or 'query'");
  const shown = JSON.stringify(kind);
  throw new Error(`Unknown replay-live type ${shown}, expected 'batch' or 'query'`);
}

async function replayBatch(flags: Flags, context: CommandContext): Promise<void> {
  const task = flags.text("task") ?? "";
  if (task === "") throw missingOptionError("task is required", replayLive, context);
  const range = readRange(flags, context);
  const body = { id: flags.text("replay-id") ?? "", task, ...range, ...readReplayClock(flags) };
  await runJob("/replays/batch", body, jobOptions(flags.isSet("no-wait")), context);
}

async function replayQuery(flags: Flags, context: CommandContext): Promise<void> {
  const [query = "", task = ""] = [flags.text("query"), flags.text("task")];
  if (query === "" || task === "") {
    throw missingOptionError("both query and task are required", replayLive, context);
  }
  const [id = "", cluster = ""] = [flags.text("replay-id"), flags.text("cluster")];
  const body = { id, task, query, cluster, ...readReplayClock(flags) };
  await runJob("/replays/query", body, jobOptions(flags.isSet("no-wait")), context);
}

function jobOptions(noWait: boolean) {
  return { label: "Replay", noWait };
}

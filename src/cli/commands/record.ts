/** `record`: makes a recording of a stream, of a batch task's queries, or of one query. */

import { missingOptionError, readDeadline, readRange, runJob } from "../api-client/poll-job.ts";
import type { Flags } from "../arguments/flags.ts";
import { NO_POSITIONALS, TASK_TYPES } from "../arguments/positionals.ts";
import { type Command, type CommandContext, UsageError } from "../command.ts";
import { command } from "../command-tree.ts";

const COMMON = { task: "text", "recording-id": "text", "no-wait": "boolean" } as const;
const STREAM_FLAGS = { ...COMMON, duration: "text" } as const;
const BATCH_FLAGS = { ...COMMON, start: "text", past: "text", stop: "text" } as const;
const QUERY_FLAGS = {
  query: "text",
  type: "text",
  cluster: "text",
  "recording-id": "text",
  "no-wait": "boolean",
} as const;

export const recordCommand: Command = command({
  name: "record",
  summary: "Record stream data or query results, for replays and backtests.",
  help: `Usage: kapacitor record stream -task ID -duration DURATION [options]
       kapacitor record batch -task ID (-start TIME | -past DURATION) [-stop TIME] [options]
       kapacitor record query -query TEXT -type stream|batch [-cluster NAME] [options]

Creates a recording, waits until it is complete, and prints its ID.

stream   records a task's input from now on. It ends with the first point after the duration.
batch    records the query results of a batch task for a past time range.
query    records the result of one query, which must name the database and retention policy.

Options:
  -recording-id ID  ID of the recording; default: random.
  -no-wait          Print the ID without waiting.
  -start, -stop     Times, such as "2026-11-22 14:18" or RFC 3339; -stop defaults to now.
  -past DURATION    Length of the time range before -stop, such as 36h.

Examples:
  $ kapacitor record stream -task cpu_alert -duration 1m
  $ kapacitor record batch -task mem_free -past 36h
  $ kapacitor record query -query 'SELECT usage FROM telegraf.autogen.cpu' -type stream`,
  json: "the recording, as returned by GET /kapacitor/v1/recordings/ID",
  changes: true,
  flagValues: { task: "tasks", type: TASK_TYPES },
  verbs: {
    stream: { flags: STREAM_FLAGS, positionals: NO_POSITIONALS, run: recordStream },
    batch: { flags: BATCH_FLAGS, positionals: NO_POSITIONALS, run: recordBatch },
    query: { flags: QUERY_FLAGS, positionals: NO_POSITIONALS, run: recordQuery },
  },
  run: rejectKind,
});

function rejectKind({ rest: [kind] }: Flags): never {
  if (kind === undefined) throw new UsageError("Must specify 'stream', 'batch' or 'query'");
  const shown = JSON.stringify(kind);
  throw new Error(`Unknown record type ${shown}, expected 'stream', 'batch' or 'query'`);
}

async function recordStream(flags: Flags, context: CommandContext): Promise<void> {
  const [task = "", duration = ""] = [flags.text("task"), flags.text("duration")];
  if (task === "" || duration === "") {
    throw missingOptionError("both task and duration are required", recordCommand, context);
  }
  const stop = readDeadline(duration, context);
  const body = { id: flags.text("recording-id") ?? "", task, stop };
  await runJob("/recordings/stream", body, jobOptions(flags.isSet("no-wait")), context);
}

async function recordBatch(flags: Flags, context: CommandContext): Promise<void> {
  const task = flags.text("task") ?? "";
  if (task === "") throw missingOptionError("task is required", recordCommand, context);
  const range = readRange(flags, context);
  const body = { id: flags.text("recording-id") ?? "", task, ...range };
  await runJob("/recordings/batch", body, jobOptions(flags.isSet("no-wait")), context);
}

async function recordQuery(flags: Flags, context: CommandContext): Promise<void> {
  const [query = "", type = ""] = [flags.text("query"), flags.text("type")];
  if (query === "" || type === "") {
    throw missingOptionError("both query and type are required", recordCommand, context);
  }
  const id = flags.text("recording-id") ?? "";
  const body = { id, query, type, cluster: flags.text("cluster") ?? "" };
  await runJob("/recordings/query", body, jobOptions(flags.isSet("no-wait")), context);
}

function jobOptions(noWait: boolean) {
  return { label: "Recording", noWait };
}

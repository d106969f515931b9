/** `alert history`: level changes and marks, newest first. */

import { type JsonRecord, records, text } from "../api-client/api.ts";
import type { Parsed } from "../arguments/definitions.ts";
import { positional, string } from "../arguments/definitions.ts";
import { PERIOD_ARGS, readPastTime } from "../arguments/time-flag.ts";
import type { CommandContext } from "../command.ts";
import { UsageError } from "../errors.ts";
import { formatLocalTime, report } from "../output/output.ts";
import { tableLines } from "../output/table.ts";

export const HISTORY_ARGS = {
  topic: positional("[TOPIC_ID]", "topics"),
  event: positional("[EVENT_ID]"),
  ...PERIOD_ARGS,
  level: string("LEVEL", "Show only changes to these levels, separated by commas."),
  match: string(
    "EXPR",
    "Show only events that match a handler expression, such as level() >= WARNING.",
  ),
  text: string("TEXT", "Show only events whose message or ID contains this text."),
  limit: string("COUNT", "Maximum number of events. Default: 100."),
};

const PAGE = 1_000;
const LIMIT = 100;

export async function showHistory(
  args: Parsed<typeof HISTORY_ARGS>,
  context: CommandContext,
): Promise<void> {
  const [topic, id, ...more] = args.rest;
  if (more.length > 0) throw new UsageError(`unexpected argument ${more[0]}`);
  const limit = Number(args.limit ?? LIMIT);
  if (!Number.isInteger(limit) || limit < 1)
    throw new UsageError("-limit must be a positive integer");
  const { environment } = context;
  const times = Object.fromEntries(
    (["since", "until"] as const).flatMap((name) => {
      const given = args[name];
      return given === undefined ? [] : [[name, readPastTime(given, environment)]];
    }),
  );
  const searchText = args.text;
  const query = {
    ...times,
    ...(topic === undefined ? {} : { topic }),
    ...(id === undefined ? {} : { id }),
    level: (args.level ?? "").split(",").filter((one) => one !== ""),
    match: args.match ?? "",
    ...(searchText === undefined ? {} : { text: searchText }),
  };
  const { events, next } = await readEvents(context, query, limit);
  const marks = await readMarks(context, times, { events, isComplete: next === "" });
  const { timeZone } = environment;
  const rows = [...events.map(eventRow), ...marks.map(markRow)]
    .sort((a, b) => b.atMs - a.atMs)
    .map(({ time, cells }) => [formatLocalTime(time, timeZone, true), ...cells]);
  const headers = ["Time", "Level", "Topic", "Event", "Notified", "Message"];
  report(context, { events, marks, next }, tableLines(headers, rows));
}

async function readEvents(
  { api }: CommandContext,
  query: Readonly<Record<string, string | readonly string[]>>,
  limit: number,
): Promise<{ readonly events: readonly JsonRecord[]; readonly next: string }> {
  const events: JsonRecord[] = [];
  let next = "";
  do {
    const page = String(Math.min(PAGE, limit - events.length));
    const response = await api.get("/alerts/history", { ...query, limit: page, after: next });
    events.push(...records(response, "events"));
    next = text(response, "next");
  } while (next !== "" && events.length < limit);
  return { events, next };
}

/** Fetches the marks in the time range that the listed events cover. */
async function readMarks(
  { api }: CommandContext,
  times: Readonly<Record<string, string>>,
  shown: { readonly events: readonly JsonRecord[]; readonly isComplete: boolean },
): Promise<readonly JsonRecord[]> {
  const marks = records(await api.get("/alerts/marks", times), "marks");
  const first = shown.events.at(-1);
  if (shown.isComplete || first === undefined) return marks;
  return marks.filter((mark) => Date.parse(text(mark, "time")) >= Date.parse(text(first, "time")));
}

interface Row {
  readonly time: string;
  readonly atMs: number;
  readonly cells: readonly string[];
}

function eventRow(event: JsonRecord): Row {
  const time = text(event, "time");
  // Only the last outcome of a handler counts: its notification may have been sent after a silence.
  const last = new Map(records(event, "handlers").map((end) => [text(end, "handler"), end]));
  // Handlers that did not match the event appear only in its trace.
  const matched = [...last.values()].filter((end) => text(end, "outcome") !== "unwanted");
  const notified = last.size > 0 && matched.length === 0 ? ["nobody"] : matched.map(formatOutcome);
  const level = `${text(event, "previousLevel")}→${text(event, "level")}`;
  const names = [text(event, "topic"), text(event, "id")];
  const cells = [level, ...names, notified.join(", "), text(event, "message")];
  return { time, atMs: Date.parse(time), cells };
}

function markRow(mark: JsonRecord): Row {
  const time = text(mark, "time");
  const cells = ["mark", "", "", text(mark, "user"), text(mark, "text")];
  return { time, atMs: Date.parse(time), cells };
}

/** The handler's name, followed by the outcome or the error if it sent no notification. */
function formatOutcome(end: JsonRecord): string {
  const [handler, outcome, reason] = ["handler", "outcome", "reason"].map((key) => text(end, key));
  if (outcome === "told") return handler ?? "";
  return handler === "" ? `${outcome}` : `${handler} (${outcome === "failed" ? reason : outcome})`;
}

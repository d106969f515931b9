/** `alert mark`, `alert unmark` and `alert marks`: annotations in the alert history. */

import { pathPart, record, records, text } from "../api-client/api.ts";
import type { Flags } from "../arguments/flags.ts";
import { readPastTime } from "../arguments/time-flag.ts";
import { type CommandContext, UsageError } from "../command.ts";
import { formatLocalTime, report } from "../output/output.ts";
import { tableLines } from "../output/table.ts";
import { userName } from "../user-name.ts";

export const MARK_FLAGS = { at: "text", user: "text" } as const;
export const MARKS_FLAGS = { since: "text" } as const;

export async function addMark(flags: Flags, context: CommandContext): Promise<void> {
  const note = flags.rest.join(" ");
  if (note.trim() === "") throw new UsageError("Must provide the text of the mark.");
  const { environment, api } = context;
  const at = flags.text("at");
  const created = await api.post("/alerts/marks", {
    text: note,
    time: at === undefined ? undefined : readPastTime(at, environment),
    user: flags.text("user") ?? userName(environment),
  });
  report(context, record(created), [text(record(created), "id")]);
}

export async function unmark({ rest: ids }: Flags, { api }: CommandContext): Promise<void> {
  if (ids.length === 0) throw new UsageError("Must provide at least one mark ID.");
  for (const id of ids) await api.delete(`/alerts/marks/${pathPart(id)}`);
}

export async function listMarks(flags: Flags, context: CommandContext): Promise<void> {
  if (flags.rest.length > 0) throw new UsageError(`unexpected argument ${flags.rest[0]}`);
  const { environment, api } = context;
  const since = flags.text("since");
  const query = since === undefined ? {} : { since: readPastTime(since, environment) };
  const response = await api.get("/alerts/marks", query);
  const rows = records(response, "marks").map((mark) => [
    text(mark, "id"),
    formatLocalTime(text(mark, "time"), environment.timeZone),
    text(mark, "user"),
    text(mark, "text"),
  ]);
  report(context, response, tableLines(["ID", "Time", "User", "Text"], rows));
}

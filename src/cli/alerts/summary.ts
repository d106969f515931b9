/** `alert summary`: how many alerts a time had, how long they lasted, and who was the noisiest. */

import { records, text } from "../api-client/api.ts";
import type { Flags } from "../arguments/flags.ts";
import { readPastTime } from "../arguments/time-flag.ts";
import { type CommandContext, UsageError } from "../command.ts";
import { formatLocalTime, report } from "../output/output.ts";
import { tableLines } from "../output/table.ts";

export const SUMMARY_FLAGS = { since: "text", until: "text" } as const;

export async function showSummary(flags: Flags, context: CommandContext): Promise<void> {
  if (flags.rest.length > 0) throw new UsageError(`unexpected word ${flags.rest[0]}`);
  const { environment, api } = context;
  const query = {
    since: readPastTime(flags.text("since") ?? "7d", environment),
    until: readPastTime(flags.text("until") ?? "0s", environment),
  };
  const answer = await api.get("/alerts/history/summary", query);
  const [since, until] = [text(answer, "since"), text(answer, "until")].map((time) =>
    formatLocalTime(time, environment.timeZone),
  );
  const noise = (list: string, name: string, more: readonly string[]): readonly string[] => {
    const rows = records(answer, list).map((one) =>
      ["alerts", "trouble", "level", ...more].map((key) => text(one, key)),
    );
    const heads = ["Alerts", "Trouble", "Worst", ...more.map((_, i) => (i === 0 ? name : ""))];
    return rows.length === 0 ? [] : ["", ...tableLines(heads, rows)];
  };
  report(context, answer, [
    `From ${since} to ${until}`,
    `Alerts: ${text(answer, "alerts")}`,
    `Recoveries: ${text(answer, "recoveries")}`,
    `Mean time to recovery: ${text(answer, "meanTimeToRecovery") || "-"}`,
    ...noise("events", "Event", ["topic", "id"]),
    ...noise("tasks", "Task", ["task"]),
  ]);
}

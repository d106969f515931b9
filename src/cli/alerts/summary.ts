/**
 * `alert summary`: alert counts and durations for a time range, and the noisiest alerts and tasks.
 */

import { records, text } from "../api-client/api.ts";
import type { Parsed } from "../arguments/definitions.ts";
import { type PERIOD_ARGS, readPastTime } from "../arguments/time-flag.ts";
import type { CommandContext } from "../command.ts";
import { UsageError } from "../errors.ts";
import { formatLocalTime, report } from "../output/output.ts";
import { tableLines } from "../output/table.ts";

export async function showSummary(
  args: Parsed<typeof PERIOD_ARGS>,
  context: CommandContext,
): Promise<void> {
  if (args.rest.length > 0) throw new UsageError(`unexpected argument ${args.rest[0]}`);
  const { environment, api } = context;
  const query = {
    since: readPastTime(args.since ?? "7d", environment),
    until: readPastTime(args.until ?? "0s", environment),
  };
  const response = await api.get("/alerts/history/summary", query);
  const [since, until] = [text(response, "since"), text(response, "until")].map((time) =>
    formatLocalTime(time, environment.timeZone),
  );
  const noisiestTable = (
    list: string,
    name: string,
    more: readonly string[],
  ): readonly string[] => {
    const rows = records(response, list).map((one) =>
      ["alerts", "trouble", "level", ...more].map((key) => text(one, key)),
    );
    const headers = [
      "Alerts",
      "Time firing",
      "Max level",
      ...more.map((_, i) => (i === 0 ? name : "")),
    ];
    return rows.length === 0 ? [] : ["", ...tableLines(headers, rows)];
  };
  report(context, response, [
    `From ${since} to ${until}`,
    `Alerts: ${text(response, "alerts")}`,
    `Recoveries: ${text(response, "recoveries")}`,
    `Mean time to recovery: ${text(response, "meanTimeToRecovery") || "-"}`,
    ...noisiestTable("events", "Event", ["topic", "id"]),
    ...noisiestTable("tasks", "Task", ["task"]),
  ]);
}

/** `backtest`: shows the alerts that a script would have raised on past data. Not in upstream. */

import { basename } from "node:path";
import type { BacktestReport } from "#api/backtests.ts";
import type { Vars } from "#api/tasks.ts";
import { parseJson } from "#lib/formats/json.ts";

import { RANGE_ARGS, readRange } from "../api-client/poll-job.ts";
import { parseDbrp } from "../arguments/dbrp-flag.ts";
import type { Parsed } from "../arguments/definitions.ts";
import { boolean, positional, repeatable, string } from "../arguments/definitions.ts";
import type { Command, CommandContext } from "../command.ts";
import { command } from "../command.ts";
import { UsageError } from "../errors.ts";
import { report } from "../output/output.ts";
import { tableLines } from "../output/table.ts";

const ARGS = {
  script: positional("SCRIPT", "file"),
  recording: string("ID", "Use a recording stored on the server.", "recordings"),
  ...RANGE_ARGS,
  dbrp: repeatable("DB.RP", "Database and retention policy, unless the script declares them."),
  data: repeatable(
    "FILE",
    "Use a recording file. A batch task needs one for each query, in order.",
    "file",
  ),
  vars: string("FILE", "Values of the script's vars, as for define -vars.", "file"),
  case: boolean("Print a test case built from the data around the first alert."),
};

export const backtest: Command = command({
  name: "backtest",
  summary: "Show the alerts that a script would have raised on past data.",
  description: `Runs a script against past data and prints the alerts that it would have raised. It sends no notifications and writes
no data. The data comes from a recording, from the database for a time range, or from files. Files need no server.`,
  examples: [
    "kapacitor backtest cpu.tick -recording e24db07d",
    "kapacitor backtest cpu.tick -past 24h -dbrp telegraf.autogen",
    "kapacitor backtest cpu.tick -recording e24db07d -case > cpu.case",
  ],
  json: 'the response of POST /kapacitor/v1/backtests; with -case, {"case"}',
  args: ARGS,
  offline: true,
  run: runBacktestCommand,
});

async function runBacktestCommand(
  args: Parsed<typeof ARGS>,
  context: CommandContext,
): Promise<void> {
  const [path, extra] = args.rest;
  if (path === undefined) throw new UsageError("Must provide a script.");
  if (extra !== undefined) throw new UsageError(`unexpected argument ${JSON.stringify(extra)}`);
  const { environment } = context;
  const common = {
    script: path === "-" ? await environment.readInput() : environment.readFile(path),
    vars: readVars(args.vars, environment),
    dbrps: args.dbrp.map(parseDbrp),
  };
  const task = basename(path).replace(/\.tick$/, "");
  const offline = () => import("#daemon/offline/offline-backtest.ts");
  const run = { ...common, files: args.data, task };
  const body = () => ({ ...common, id: task, ...dataOf(args, context) });
  const isOffline = args.data.length > 0;
  if (args.case) {
    const found = isOffline
      ? { case: await (await offline()).caseOffline(run) }
      : await context.api.call("POST /backtests/case", { body: body() });
    return context.output === "json" ? report(context, found, []) : environment.out(found.case);
  }
  const found = isOffline
    ? await (await offline()).backtestOffline(run)
    : await context.api.call("POST /backtests", { body: body() });
  report(context, found, linesOf(found));
}

function dataOf(args: Parsed<typeof ARGS>, context: CommandContext) {
  const recording = args.recording;
  if (recording !== undefined) return { recording };
  if (args.past === undefined && args.start === undefined) {
    throw new UsageError("Must select the data with -recording, -past, -start or -data.");
  }
  return readRange(args, context);
}

export function readVars(
  path: string | undefined,
  environment: CommandContext["environment"],
): Vars | null {
  if (path === undefined) return null;
  const parsed = parseJson(environment.readFile(path));
  if (!parsed.ok) throw new Error(`${path}: ${parsed.error}`);
  return parsed.value as Vars;
}

const HEADERS = ["Level", "Time", "Event", "Message"] as const;

function linesOf(found: BacktestReport): readonly string[] {
  const lines: string[] = [];
  for (const alert of found.alerts) {
    const { counts } = alert;
    const total = Object.values(counts).reduce((sum, count) => sum + count, 0);
    const raised = total - (counts.OK ?? 0);
    const levelCounts = Object.entries(counts).map(([level, count]) => `${count} ${level}`);
    const more = total === 0 ? "" : `: ${levelCounts.join(", ")}`;
    lines.push(
      `${alert.node} would have alerted ${raised === 1 ? "once" : `${raised} times`}${more}`,
    );
    const rows = alert.events.map((event) => [event.level, event.time, event.id, event.message]);
    if (rows.length === 0) continue;
    lines.push(...tableLines(HEADERS, rows));
    if (total > rows.length) lines.push(`and ${total - rows.length} more`);
  }
  for (const error of found.errors) {
    lines.push(`${error.node}: ${error.error}`);
  }
  return lines;
}

/** `oncall report`: what woke whom, when somebody had it, and what would have let people sleep. */

import { parseInfluxDuration } from "#lib/duration.ts";
import { record, text } from "../api-client/api.ts";
import type { Flags } from "../arguments/flags.ts";
import { type CommandContext, UsageError } from "../command.ts";
import { report } from "../output/output.ts";

export const REPORT_FLAGS = { past: "text" } as const;

export async function showOncallReport(flags: Flags, context: CommandContext): Promise<void> {
  const [rota, ...more] = flags.rest;
  if (more.length > 0) throw new UsageError(`unexpected word ${more[0]}`);
  const past = flags.text("past") ?? "1d";
  if (Number(parseInfluxDuration(past) ?? 0n) <= 0) {
    throw new UsageError(`-past ${past}: write how long, as 1d or 12h`);
  }
  const query = { from: past, tried: "true", ...(rota === undefined ? {} : { rota }) };
  const answer = record(await context.api.get("/oncall/report", query));
  report(context, answer, text(answer, "text").split("\n"));
}

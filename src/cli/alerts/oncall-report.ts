/** `oncall report`: which alerts notified whom, and which rule changes would reduce the noise. */

import { parseInfluxDuration } from "#lib/duration.ts";
import { record, text } from "../api-client/api.ts";
import type { Flags } from "../arguments/flags.ts";
import { type CommandContext, UsageError } from "../command.ts";
import { report } from "../output/output.ts";

export const REPORT_FLAGS = { past: "text" } as const;

export async function showOncallReport(flags: Flags, context: CommandContext): Promise<void> {
  const [rota, ...more] = flags.rest;
  if (more.length > 0) throw new UsageError(`unexpected argument ${more[0]}`);
  const past = flags.text("past") ?? "1d";
  if (Number(parseInfluxDuration(past) ?? 0n) <= 0) {
    throw new UsageError(`invalid -past ${past}: expected a duration such as 1d or 12h`);
  }
  const query = { from: past, tried: "true", ...(rota === undefined ? {} : { rota }) };
  const response = record(await context.api.get("/oncall/report", query));
  report(context, response, text(response, "text").split("\n"));
}

/** `oncall report`: which alerts notified whom, and which rule changes would reduce the noise. */

import { parseInfluxDuration } from "#lib/duration.ts";
import type { Parsed } from "../arguments/definitions.ts";
import { positional, string } from "../arguments/definitions.ts";
import type { CommandContext } from "../command.ts";
import { UsageError } from "../errors.ts";
import { report } from "../output/output.ts";

export const REPORT_ARGS = {
  rota: positional("[ROTA]", "rotas"),
  past: string("DURATION", "Period that the report covers. Default: 1d."),
};

export async function showOncallReport(
  args: Parsed<typeof REPORT_ARGS>,
  context: CommandContext,
): Promise<void> {
  const [rota, ...more] = args.rest;
  if (more.length > 0) throw new UsageError(`unexpected argument ${more[0]}`);
  const past = args.past ?? "1d";
  if (Number(parseInfluxDuration(past) ?? 0n) <= 0) {
    throw new UsageError(`invalid -past ${past}: expected a duration such as 1d or 12h`);
  }
  const query = { from: past, tried: true, rota };
  const response = await context.api.call("GET /oncall/report", { query });
  report(context, response, response.text.split("\n"));
}

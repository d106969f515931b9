/** `ping`: a health check that reports through its exit code. Not in upstream. */

import type { Command } from "../command.ts";
import { command } from "../command.ts";
import { report } from "../output/output.ts";

export const ping: Command = command({
  name: "ping",
  summary: "Check that the server is reachable.",
  description: `Exit codes: 0 the server is reachable, 3 it is not. This command needs no credentials.`,
  json: '{"answers": true}',
  requestTimeoutMs: 5_000,
  async run(_args, context) {
    await context.api.bytes("/ping");
    report(context, { answers: true }, ["The server is reachable."]);
  },
});

/** `ping`: a health check that reports through its exit code. Not in upstream. */

import { NO_POSITIONALS } from "../arguments/positionals.ts";
import type { Command } from "../command.ts";
import { command } from "../command-tree.ts";
import { report } from "../output/output.ts";

export const ping: Command = command({
  name: "ping",
  summary: "Check that the server is reachable.",
  help: `Usage: kapacitor ping

Exit codes: 0 the server is reachable, 3 it is not. This command needs no credentials.`,
  json: '{"answers": true}',
  flags: {},
  positionals: NO_POSITIONALS,
  requestTimeoutMs: 5_000,
  async run(_flags, context) {
    await context.api.bytes("/ping");
    report(context, { answers: true }, ["The server is reachable."]);
  },
});

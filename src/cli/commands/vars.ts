/** `vars`: prints the raw `/debug/vars` response. */

import { NO_POSITIONALS } from "../arguments/positionals.ts";
import type { Command } from "../command.ts";
import { command } from "../command-tree.ts";

export const vars: Command = command({
  name: "vars",
  summary: "Print the server's counters as JSON.",
  help: `Usage: kapacitor vars

Prints all counters of the server as JSON.`,
  json: "the same output",
  flags: {},
  positionals: NO_POSITIONALS,
  async run(_flags, { api, environment }) {
    const { bytes } = await api.bytes("/debug/vars");
    environment.out(new TextDecoder().decode(bytes));
  },
});

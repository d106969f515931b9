/** Generates the index of commands. Each command's help has its arguments and options. */

import type { CommandInfo } from "#cli/command.ts";
import { COMMANDS } from "#cli/commands/registry.ts";
import { CTL_COMMANDS } from "#cli/kapacitorctl.ts";
import { DAEMON_COMMANDS } from "#cli/kapacitord-commands.ts";
import { anchored, code, prose, table } from "./markdown.ts";

export function commandIndex(): string {
  return [
    "## kapacitor",
    commandTable(COMMANDS, (name) => anchored(name, code(name))),
    "## kapacitorctl",
    "`kapacitorctl` manages a cluster. To see the options of a command, run `kapacitorctl help member`, for example.",
    commandTable(CTL_COMMANDS, code),
    "## kapacitord",
    "`kapacitord` is the server. Each of its commands shows its options with `-help`.",
    commandTable(DAEMON_COMMANDS, code),
  ].join("\n\n");
}

function commandTable(
  commands: readonly Pick<CommandInfo, "name" | "summary" | "hidden" | "verbs">[],
  format: (name: string) => string,
): string {
  const rows = commands
    .filter(({ hidden }) => hidden !== true)
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, summary, verbs = {} }) => [
      format(name),
      prose(summary),
      Object.keys(verbs).map(code).join(", "),
    ]);
  return table(["Command", "Purpose", "Subcommands"], rows);
}

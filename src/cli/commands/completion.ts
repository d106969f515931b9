/**
 * `completion`: prints the shell completion script for kapacitor, kapacitorctl and kapacitord. Not
 * in upstream.
 */

import type { Flags } from "../arguments/flags.ts";
import { type Command, type CommandContext, UsageError } from "../command.ts";
import { command } from "../command-tree.ts";
import { bashCompletion } from "../completion/bash.ts";
import { fishCompletion } from "../completion/fish.ts";
import { completionPrograms } from "../completion/programs.ts";
import { zshCompletion } from "../completion/zsh.ts";

export const completion: Command = command({
  name: "completion",
  summary: "Print a shell completion script.",
  help: `Usage: kapacitor completion bash|zsh|fish

Prints a script that completes commands, options, files and IDs of kapacitor, kapacitorctl and kapacitord.

Examples:
  $ source <(kapacitor completion bash)
  $ kapacitor completion fish > ~/.config/fish/completions/kapacitor.fish`,
  flags: {},
  positionals: { each: [["bash", "zsh", "fish"]] },
  offline: true,
  run: printScript,
});

async function printScript({ rest }: Flags, { environment }: CommandContext) {
  const [shell, ...more] = rest;
  if (shell === undefined || more.length > 0) {
    throw new UsageError("Must specify one of bash, zsh, fish.");
  }
  // Imported lazily, because the registry imports this file.
  const { COMMANDS } = await import("./registry.ts");
  const programs = completionPrograms(COMMANDS);
  switch (shell) {
    case "bash":
      return environment.out(bashCompletion(programs));
    case "zsh":
      return environment.out(zshCompletion(programs));
    case "fish":
      return environment.out(fishCompletion(programs));
    default:
      throw new UsageError(`unknown shell ${shell}, must be one of bash, zsh, fish`);
  }
}

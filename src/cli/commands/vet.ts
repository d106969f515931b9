/** `vet`: checks scripts without a server. Not in upstream. */

import type { Command } from "../command.ts";
import { command } from "../command-tree.ts";

export const vet: Command = command({
  name: "vet",
  summary: "Find mistakes in TICKscripts.",
  help: `Usage: kapacitor vet FILE...

Prints all mistakes of scripts, with their place and a hint. FILE can be - for standard input. It needs no server
without -ask. The exit code is 1 when there is a mistake.

Options:
  -udf NAME         A user-defined function that the scripts call. NAME=stream or NAME=batch names its output, if that
                    differs from its input. Repeatable.
  -ask              Ask the server for its user-defined functions, and check their options.

Examples:
  $ kapacitor vet *.tick
  $ kapacitor vet -udf movingAverage cpu.tick`,
  json: '{"faults": [{"file", "line", "char", "message", "source", "hint"}]}; what is not known is left out',
  flags: { udf: "list", ask: "boolean" },
  positionals: { each: ["file"], rest: "file" },
  offline: true,
  // Imported lazily, so that other commands do not load the parser.
  async run(flags, context) {
    const { vetFiles } = await import("../scripts/vet-files.ts");
    await vetFiles(flags, context);
  },
});

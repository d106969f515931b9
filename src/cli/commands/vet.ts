/** `vet`: checks scripts without a server. Not in upstream. */

import type { Command } from "../command.ts";
import { command } from "../command-tree.ts";

export const vet: Command = command({
  name: "vet",
  summary: "Check TICKscripts for errors.",
  help: `Usage: kapacitor vet FILE...

Prints all errors in the scripts, each with its position and a hint. FILE can be - for standard input. No server is needed
except with -ask. The exit code is 1 if there is an error.

Options:
  -udf NAME         A user-defined function that the scripts call. NAME=stream or NAME=batch names its output, if that
                    differs from its input. Repeatable.
  -ask              Fetch the user-defined functions from the server, and check their options.

Examples:
  $ kapacitor vet *.tick
  $ kapacitor vet -udf movingAverage cpu.tick`,
  json: '{"faults": [{"file", "line", "char", "message", "source", "hint"}]}; unknown values are omitted',
  flags: { udf: "list", ask: "boolean" },
  positionals: { each: ["file"], rest: "file" },
  offline: true,
  // Imported lazily, so that other commands do not load the parser.
  async run(flags, context) {
    const { vetFiles } = await import("../scripts/vet-files.ts");
    await vetFiles(flags, context);
  },
});

/** `fmt`: formats scripts without a server. */

import type { Command } from "../command.ts";
import { command } from "../command-tree.ts";

export const fmt: Command = command({
  name: "fmt",
  summary: "Format TICKscripts.",
  help: `Usage: kapacitor fmt [-w] [-l] FILE...

Prints scripts in the standard format. No server is needed. FILE can be - for standard input.
A script with a syntax error is left unchanged, and the exit code is 1.

Options:
  -w                Rewrite the files instead of printing them.
  -l                Only list the files whose formatting differs.

Examples:
  $ kapacitor fmt -l *.tick
  $ kapacitor fmt -w cpu.tick`,
  json: '{"files": [{"file", "changed", "script"}]}; script is omitted with -w or -l',
  flags: { w: "boolean", l: "boolean" },
  positionals: { each: ["file"], rest: "file" },
  offline: true,
  // Imported lazily, so that other commands do not load the parser.
  async run(flags, context) {
    const { formatFiles } = await import("../scripts/format-files.ts");
    await formatFiles(flags, context);
  },
});

/**
 * `export`: writes the definitions of a server or backup as files for `apply` and the load
 * directory. Not in upstream.
 */

import { TEAM_ARGS } from "../apply/team-args.ts";
import { boolean, positional, string } from "../arguments/definitions.ts";
import type { Command } from "../command.ts";
import { command } from "../command.ts";
import { UsageError } from "../errors.ts";

const ARGS = {
  directory: positional("DIRECTORY", "directory"),
  backup: string(
    "BACKUP",
    "Export from a backup instead of a server. Silences are skipped.",
    "file",
  ),
  team: TEAM_ARGS.team,
  rules: boolean("Write the tasks of all Prometheus rules to rule files instead of scripts."),
  only: string(
    "FILES",
    "Write only these files: tasks/cpu, or a pattern such as 'handlers/disk.*'.",
  ),
};

export const exportCommand: Command = command({
  name: "export",
  summary: "Write tasks, templates, topic handlers, silences, people, rotas and routes to files.",
  description: `Writes the server's definitions to the files that kapacitor apply reads. Handlers and people are written with their
passwords and tokens. Expired silences are skipped.

Each definition is compared with the version that was last applied or exported. What has changed on the server is
written, and what has changed only in a file is kept. A missing file is written again. With [alert] merge-exports, it
counts as a deletion that is not applied yet, deletions on the server remove files, and conflicts fail. To take the
server's version, name a file with -only. The file .kapacitor-export records the exported versions. Commit it with the others.
With -backup, the files are overwritten and none is removed. Replaced files are copied to the folder .replaced.

A Prometheus rule is written to its rule file if that exists, or if the rule was saved in the web UI. -rules does that for all rules.

alertmanager.yml has references to its secrets, which work only in this cluster, and it does not replace the routes of another
cluster unless you export it with -only alertmanager. From a backup, routes that have secrets are written only with
-only alertmanager, and then with those secrets.

To restore a deleted task:
  $ kapacitor export -backup kapacitor.backup -only tasks/cpu old
  $ kapacitor apply old`,
  json: '{"written": […], "removed": […], "left": […], "unapplied": […], "conflicts": […]}: paths relative to the directory',
  changes: true,
  args: ARGS,
  async run(args, context) {
    const [directory, ...more] = args.rest;
    if (directory === undefined || more.length > 0) {
      throw new UsageError("Must provide one directory.");
    }
    const { exportTo } = await import("../apply/export.ts");
    await exportTo(directory, context, args);
  },
});

/** `restore`: recreates a lost database from a backup. Not in upstream. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Flags } from "../arguments/flags.ts";
import { type Command, type CommandContext, UsageError } from "../command.ts";
import { command } from "../command-tree.ts";
import { report } from "../output/output.ts";

const FLAGS = { config: "text", "data-dir": "text" } as const;

export const restore: Command = command({
  name: "restore",
  summary: "Restore a backup while the daemon is stopped.",
  help: `Usage: kapacitor restore [-config PATH | -data-dir DIRECTORY] BACKUP

Restores a backup to the daemon's database path. It never overwrites an existing database. Backups do not include
recordings, so copy the [replay] directory separately.

  -config PATH            The daemon's configuration; default: the file that kapacitord uses.
  -data-dir DIRECTORY     Write kapacitor.db to this directory instead.

To replace a lost cluster member, restore on the new host, start the daemon, and then run on another member:
  $ kapacitorctl member remove LOST_MEMBER_ID
  $ kapacitorctl member add NEW_HOST:9091`,
  json: '{"database", "tasks", "templates", "shared"}',
  changes: true,
  flags: FLAGS,
  flagValues: { config: "file", "data-dir": "directory" },
  positionals: { each: ["file"] },
  offline: true,
  run: restoreFile,
});

async function restoreFile(flags: Flags, context: CommandContext): Promise<void> {
  const [backup, ...more] = flags.rest;
  if (backup === undefined || more.length > 0) throw new UsageError("Must provide one backup.");
  const directory = flags.text("data-dir");
  const database =
    directory === undefined
      ? await databaseOf(flags.text("config"), context)
      : join(directory, "kapacitor.db");
  const { checkBackup, restoreBackup } = await import("#daemon/offline/restore.ts");
  if (context.dryRun !== undefined) {
    checkBackup(backup, database);
    return context.dryRun.would(`restore ${database}`);
  }
  const restored = await restoreBackup(backup, database);
  const { tasks, templates, shared } = restored;
  report(context, { ...restored }, [
    `restored ${database}: ${tasks} tasks, ${templates} templates, ${shared} cluster definitions`,
  ]);
}

async function databaseOf(
  flag: string | undefined,
  { environment }: CommandContext,
): Promise<string> {
  const { findConfigFile, readConfigFile, userRoot } = await import("#config/find-file.ts");
  const { loadConfig } = await import("#config/load.ts");
  const { variables } = environment;
  const path = findConfigFile(flag, variables);
  const { config } = loadConfig({
    environment: variables,
    exists: existsSync,
    ...(path === undefined ? { root: userRoot(variables) } : { file: readConfigFile(path) }),
  });
  return config.storage.boltdb;
}

/**
 * `export`: writes the definitions of a server or backup as files for `apply` and the load
 * directory. Not in upstream.
 */

import type { ApiDefinitions } from "#definitions/actual.ts";
import { compileGlob } from "#lib/glob.ts";
import { TEAM_ARGS } from "../apply/team-args.ts";
import { boolean, positional, string } from "../arguments/definitions.ts";
import type { Command } from "../command.ts";
import { command } from "../command.ts";
import { UsageError } from "../errors.ts";
import { printWarning } from "../output/messages.ts";
import { report } from "../output/output.ts";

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

Files that are up to date are not rewritten. Files whose definition is not on the server are listed and kept.

A Prometheus rule file in which a rule was saved in the web UI is written to the folder rules, and keeps its comments and order.
-rules does that for all rule files.

alertmanager.yml has references to its secrets, and does not replace the routes of another cluster. A local file with changes
that were never applied is kept. -only alertmanager lifts both protections, except that references work only in this cluster.
The file .kapacitor-export records which route files are unedited. Commit it with them.
Replaced route files are copied to the folder .replaced.

To restore a deleted task:
  $ kapacitor export -backup kapacitor.backup -only tasks/cpu old
  $ kapacitor apply old`,
  json: '{"written": […], "left": […]}: paths relative to the directory',
  changes: true,
  args: ARGS,
  async run(args, context) {
    const [directory, ...more] = args.rest;
    if (directory === undefined || more.length > 0) {
      throw new UsageError("Must provide one directory.");
    }
    const { definitionsOf } = await import("#definitions/actual.ts");
    const { readOwners, readServer } = await import("../apply/from-server.ts");
    const { filePaths } = await import("#definitions/plan.ts");
    const { COPIES_FOLDER, planFiles, writeCopies, writeFiles } = await import(
      "../apply/write-files.ts"
    );
    const { api, environment, dryRun } = context;
    const nowMs = environment.nowMs();
    const { teamOf } = await import("../apply/from-files.ts");
    const team = await teamOf(directory, args.team);
    const backup = args.backup;
    if (backup !== undefined && team !== undefined)
      throw new UsageError(
        "A backup cannot be exported by team. Use -only, and a directory without a team.",
      );
    const source = backup === undefined ? "the server" : "the backup";
    const all =
      backup === undefined
        ? await readServer(api, nowMs, team)
        : definitionsOf(await backupOf(backup), nowMs);
    const isSelected = fileFilter(args.only);
    const paths = filePaths(all, []);
    const actual = all.filter((one) => isSelected(paths.get(one) ?? ""));
    const { routeFiles } = await import("../apply/export-routes.ts");
    const routes =
      backup === undefined && isSelected("alertmanager")
        ? await routeFiles(directory, api, {
            team,
            nowMs,
            isNamed: /^alertmanager/.test(args.only ?? ""),
          })
        : undefined;
    if (actual.length === 0 && all.length > 0 && routes === undefined) {
      throw new Error(`nothing in ${source} matches ${args.only}; omit -only to export everything`);
    }
    const { editedRuleFiles } = await import("../apply/export-rules.ts");
    const { ruleFileOf } = await import("#definitions/rule-origin.ts");
    const ruleFiles = args.rules ? actual.map(ruleFileOf).filter((name) => name !== "") : [];
    if (backup === undefined) ruleFiles.push(...(await editedRuleFiles(actual, api)));
    const planned = await planFiles(directory, actual, {
      nowMs,
      team,
      ruleFiles,
      api: backup === undefined ? api : undefined,
    });
    const { copies = new Map<string, string>(), texts = [], unapplied = [] } = routes ?? {};
    const plan = { ...planned, texts: new Map([...planned.texts, ...texts]) };
    const written = [...plan.texts.keys()];
    for (const path of written) dryRun?.would(`write ${path}`);
    if (dryRun === undefined) {
      writeCopies(directory, copies);
      writeFiles(directory, plan);
      const { updateRecord } = await import("../apply/export-record.ts");
      if (routes !== undefined) updateRecord(directory, routes.current);
    }
    const skipped =
      unapplied.length > 0 &&
      `the routes are not exported, because changes in ${unapplied.join(", ")} were never applied to this server; compare with kapacitor diff, or replace them with -only alertmanager`;
    if (skipped && !routes?.failsIfSkipped) await printWarning(environment, skipped);
    const left = plan.left.filter(isSelected);
    const rules = plan.rules.filter(isSelected);
    const owners = backup === undefined && team === undefined ? await readOwners(api) : [];
    const teams = new Set(owners.flatMap((one) => one.team ?? []));
    report(context, { written, left }, [
      ...written.map((path) => `wrote ${path}`),
      ...[...copies.keys()].map((name) => `saved the previous version as ${COPIES_FOLDER}/${name}`),
      ...left.map((path) => `kept ${path}: not found in ${source}`),
      ...rules.map((path) => `kept ${path}: ${source}'s task differs from the rule`),
      ...[...teams].sort().map((name) => `skipped team ${name}: export it with -team ${name}`),
      `${counted(actual.length + (routes ? 1 : 0), "definition")}, ${counted(written.length, "file")} written`,
    ]);
    if (skipped && routes?.failsIfSkipped) throw new Error(skipped);
  },
});

/** The pattern may include the file extension. */
function fileFilter(pattern: string | undefined): (path: string) => boolean {
  if (pattern === undefined) return () => true;
  return compileGlob(pattern.replace(/\.(tick|ya?ml)$/, ""));
}

async function backupOf(path: string): Promise<ApiDefinitions> {
  const { readBackup } = await import("#daemon/offline/backup-definitions.ts");
  return readBackup(path);
}

function counted(number: number, what: string): string {
  return `${number} ${what}${number === 1 ? "" : "s"}`;
}

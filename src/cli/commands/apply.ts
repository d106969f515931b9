/** `apply`: makes the server match a directory of files, or changes nothing. Not in upstream. */

import { TEAM_ARGS } from "../apply/team-args.ts";
import type { Parsed } from "../arguments/definitions.ts";
import { boolean, positional } from "../arguments/definitions.ts";
import type { Command, CommandContext } from "../command.ts";
import { command } from "../command.ts";
import { UsageError } from "../errors.ts";

const ARGS = {
  directory: positional("DIRECTORY", "directory"),
  prune: boolean(
    "Also delete definitions that have no file, for the kinds that have a folder. Asks first on a terminal.",
  ),
  cluster: boolean("Create new tasks as cluster tasks, unless their file has cluster: false."),
  ...TEAM_ARGS,
  strict: boolean("Change nothing and fail if there is a warning. Advisories do not count."),
  "strict-all": boolean("Change nothing and fail if there is a warning or an advisory."),
  changed: boolean(
    "With -strict, -strict-all or -dry-run, check only the definitions that change against the server's data.",
  ),
  watch: boolean("Apply again whenever files change, until interrupted."),
  yes: boolean("Do not ask for confirmation."),
};

export const apply: Command = command({
  name: "apply",
  summary: "Apply tasks, handlers, silences, people and rotas from files.",
  description: `Creates and changes the definitions that differ. If one change fails, all changes are rolled back. Unchanged
tasks keep running.

  templates/ID.tick     A template.
  tasks/ID.tick         A task. It is enabled, unless tasks/ID.yaml has status: disabled.
  tasks/ID.yaml         Task settings: dbrps, vars, status, cluster: true; or template-id instead of a script.
  handlers/NAME.yaml    A topic handler, as for define-topic-handler.
  silences/NAME.yaml    matchers, ends; optional starts, author, comment.
  silence-plans/ID.yaml  A recurring silence: matchers, zone, hours; optional author, comment.
  rules/NAME.yml        Prometheus alerting rules. Each becomes a cluster task, NAME.GROUP.RULE.
  people/ID.yaml        A person who can be on call: zone; optional name, ways, away.
  rotas/ID.yaml         A rota (on-call schedule): zone, people, turn; optional hours, rest.
  check-ins/JOB.yaml    A periodic job: every or schedule; optional job, instance, zone, grace, labels,
                        max-runtime, allowed-failures.
  alert-sources/ID.yaml  Maps a tool's JSON or email to alerts: name; optional labels, severity, resolved and more.
  kapacitor-team.yaml   The team that owns these definitions, as team: NAME.
  alertmanager.yml      Alertmanager's configuration, with its templates. It can also be given instead of DIRECTORY.

kapacitor export writes these files, and kapacitor diff shows the differences.`,
  examples: [
    "kapacitor export alerts && kapacitor diff alerts",
    "kapacitor -url http://member1:9092 apply alerts -cluster -prune -yes",
  ],
  json: '{"changes": [{"kind", "name", "path", "change"}]}; change is create, change or delete',
  changes: true,
  args: ARGS,
  run: applyDirectory,
});

async function applyDirectory(args: Parsed<typeof ARGS>, context: CommandContext): Promise<void> {
  const [directory, ...more] = args.rest;
  if (directory === undefined || more.length > 0) {
    throw new UsageError("Must provide one directory.");
  }
  const { applyOnce, watchDirectory } = await import("../apply/apply.ts");
  const options = applyOptionsOf(args);
  if (!args.watch) return applyOnce(directory, context, options);
  await watchDirectory(directory, context, () => applyOnce(directory, context, options));
}

function applyOptionsOf(args: Parsed<typeof ARGS>) {
  return {
    ...args,
    prune: args.prune === true,
    cluster: args.cluster,
    skipConfirmation: args.yes === true,
  };
}

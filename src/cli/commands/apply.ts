/** `apply`: makes the server match a directory of files, or changes nothing. Not in upstream. */

import type { Flags } from "../arguments/flags.ts";
import { type Command, type CommandContext, UsageError } from "../command.ts";
import { command } from "../command-tree.ts";

const FLAGS = {
  prune: "boolean",
  cluster: "boolean",
  watch: "boolean",
  yes: "boolean",
} as const;

export const apply: Command = command({
  name: "apply",
  summary: "Apply tasks, handlers, silences, people and rotas from files.",
  help: `Usage: kapacitor apply DIRECTORY [-prune] [-cluster] [-watch] [-yes]

Creates and changes the definitions that differ. If one change fails, all changes are rolled back. Unchanged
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

kapacitor export writes these files, and kapacitor diff shows the differences.

Options:
  -prune      Also delete definitions that have no file, for the kinds that have a folder. Asks first on a terminal.
  -cluster    Create new tasks as cluster tasks, unless their file has cluster: false.
  -watch      Apply again whenever files change, until interrupted.
  -yes        Do not ask for confirmation.

Examples:
  $ kapacitor export alerts && kapacitor diff alerts
  $ kapacitor -url http://member1:9092 apply alerts -cluster -prune -yes`,
  json: '{"changes": [{"kind", "name", "path", "change"}]}; change is create, change or delete',
  changes: true,
  flags: FLAGS,
  positionals: { each: ["directory"] },
  run: applyDirectory,
});

async function applyDirectory(flags: Flags, context: CommandContext): Promise<void> {
  const [directory, ...more] = flags.rest;
  if (directory === undefined || more.length > 0) {
    throw new UsageError("Must provide one directory.");
  }
  const { applyOnce, watchDirectory } = await import("../apply/apply.ts");
  const options = optionsOf(flags);
  if (!flags.isSet("watch")) return applyOnce(directory, context, options);
  await watchDirectory(directory, context, () => applyOnce(directory, context, options));
}

function optionsOf(flags: Flags) {
  return {
    prune: flags.isSet("prune"),
    cluster: flags.isSet("cluster"),
    skipConfirmation: flags.isSet("yes"),
  };
}

/**
 * Builds citty commands, with the metadata for help, completion and the manual.
 *
 * A command can have verbs (subcommands), such as `alert list`. `dispatch` selects the verb and
 * lets citty run it.
 */

import { defineCommand, runCommand } from "citty";
import { cittyArgs, cittyArgv, flagsIn, type ParsedArgv, unknownFlag } from "./arguments/flags.ts";
import { NO_POSITIONALS, type Positionals } from "./arguments/positionals.ts";
import {
  type Command,
  type CommandContext,
  type CommandSpec,
  type Runnable,
  UsageError,
  type Verb,
} from "./command.ts";

function runnable({ flags = {}, run }: Pick<Verb, "flags" | "run">): Runnable {
  const runs: Omit<Runnable, "flags"> = defineCommand({
    // Lazy, so that only the command that runs builds its definitions.
    args: () => cittyArgs(flags),
    run: ({ args, data }) => run(flagsIn(args), data),
  });
  return { ...runs, flags };
}

/** Creates a command from its spec. A command with verbs accepts the flags of all its verbs. */
export function command({
  verbs = {},
  positionals = NO_POSITIONALS,
  flags = {},
  ...spec
}: CommandSpec): Command {
  const rejectMissingVerb = (): never => {
    throw new UsageError(`Must provide one of ${Object.keys(verbs).join(", ")}.`);
  };
  const { run = rejectMissingVerb, ...about } = spec;
  const { name, summary: description, hidden = false } = about;
  const own = {
    ...about,
    ...runnable({ flags, run }),
    meta: { name, description, hidden },
    positionals,
  };
  const all = Object.entries(verbs);
  if (all.length === 0) return own;
  const orders = all.map(([verb, one]): [string, Positionals] => [verb, one.positionals]);
  return {
    ...own,
    flags: Object.assign({}, ...all.map(([, one]) => one.flags)),
    positionals: { verbs: Object.fromEntries(orders) },
    subCommands: Object.fromEntries(all.map(([verb, one]) => [verb, runnable(one)])),
  };
}

/** Rejects with `UsageError` for invalid arguments, or with the command's own error. */
export async function dispatch(
  { subCommands = {}, default: defaultVerb = "", ...own }: Command,
  { flags, positionals }: ParsedArgv,
  data: CommandContext,
): Promise<void> {
  const [verb = defaultVerb, ...more] = positionals;
  const found = Object.hasOwn(subCommands, verb) ? subCommands[verb] : undefined;
  const runs = found ?? own;
  const known = Object.keys(runs.flags);
  for (const name of flags.keys()) if (!known.includes(name)) throw unknownFlag(name, known);
  const rawArgs = cittyArgv({ flags, positionals: found === undefined ? positionals : more });
  await runCommand(runs, { rawArgs, data });
}

/**
 * The tree of commands: citty's, with what help, completion and the manual say of each.
 *
 * A command may have verbs, as `alert list`. The flags of a line are read once, by the command that the line names; `runLine`
 * finds the verb and lets citty run it.
 */

import { defineCommand, runCommand } from "citty";
import { cittyArgs, cittyWords, flagsIn, type Line, unknownFlag } from "./arguments/flags.ts";
import { NO_WORDS, type WordOrder } from "./arguments/positionals.ts";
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
    // Only of the command that runs.
    args: () => cittyArgs(flags),
    run: ({ args, data }) => run(flagsIn(args), data),
  });
  return { ...runs, flags };
}

/** A command as its file describes it. One with verbs has the flags and words of all of them. */
export function command({
  verbs = {},
  words = NO_WORDS,
  flags = {},
  ...spec
}: CommandSpec): Command {
  const refuse = (): never => {
    throw new UsageError(`Must provide one of ${Object.keys(verbs).join(", ")}.`);
  };
  const { run = refuse, ...about } = spec;
  const { name, summary: description, hidden = false } = about;
  const own = { ...about, ...runnable({ flags, run }), meta: { name, description, hidden }, words };
  const all = Object.entries(verbs);
  if (all.length === 0) return own;
  const orders = all.map(([verb, one]): [string, WordOrder] => [verb, one.words]);
  return {
    ...own,
    flags: Object.assign({}, ...all.map(([, one]) => one.flags)),
    words: { verbs: Object.fromEntries(orders) },
    subCommands: Object.fromEntries(all.map(([verb, one]) => [verb, runnable(one)])),
  };
}

/** Rejects with `UsageError` for wrong arguments, and with whatever keeps the command from doing its work. */
export async function runLine(
  { subCommands = {}, default: usual = "", ...own }: Command,
  { flags, words }: Line,
  data: CommandContext,
): Promise<void> {
  const [verb = usual, ...more] = words;
  const found = Object.hasOwn(subCommands, verb) ? subCommands[verb] : undefined;
  const runs = found ?? own;
  const known = Object.keys(runs.flags);
  for (const name of flags.keys()) if (!known.includes(name)) throw unknownFlag(name, known);
  const rawArgs = cittyWords({ flags, words: found === undefined ? words : more });
  await runCommand(runs, { rawArgs, data });
}

/**
 * The completion rules as one flat table, from which every shell's script is generated.
 *
 * A path is a command, optionally with its verb. Each script finds the path and the index of the
 * word being typed, and looks up in this table what belongs there.
 */

import { CONNECTION_FLAGS } from "../api-client/connection.ts";
import type { FlagKind } from "../arguments/flags.ts";
import { ID_KINDS, type Positional, type Positionals } from "../arguments/positionals.ts";
import type { Command } from "../command.ts";
import { OUTPUT_FORMATS } from "../output/output-form.ts";

export interface CompletionRule {
  /** For example `list` or `list tasks`. Empty at the start of the line. */
  readonly path: string;
  readonly flags: readonly CompletionFlag[];
  readonly words: Positionals;
  /** The next word is a command or verb that extends the path. */
  readonly isOpen: boolean;
}

export interface CompletionFlag {
  /** Including the dash. */
  readonly name: string;
  /** The kind of its value; `undefined` for a flag that takes none. */
  readonly value: Positional | undefined;
}

/** Builds the rules for the start of the line, each command and each verb. */
export function completionRules(commands: readonly Command[]): readonly CompletionRule[] {
  const shown = commands.filter(({ hidden }) => hidden !== true);
  const names = [...shown.map(({ name }) => name), "help"];
  return [
    {
      path: "",
      flags: flagsOf(CONNECTION_FLAGS, {}),
      words: { each: [names] },
      isOpen: true,
    },
    ...shown.flatMap(rulesOf),
    { path: "help", flags: flagsOf({}, {}), words: { each: [names] }, isOpen: false },
  ];
}

function rulesOf({
  name,
  flags,
  flagValues = {},
  positionals,
  changes,
}: Command): CompletionRule[] {
  const dry = changes === true ? ({ "dry-run": "boolean" } as const) : {};
  const own = flagsOf({ ...flags, ...dry }, flagValues);
  if (!("verbs" in positionals))
    return [{ path: name, flags: own, words: positionals, isOpen: false }];
  const verbs = Object.entries(positionals.verbs);
  return [
    { path: name, flags: own, words: { each: [verbs.map(([verb]) => verb)] }, isOpen: true },
    ...verbs.map(([verb, after]) => ({
      path: `${name} ${verb}`,
      flags: own,
      words: after,
      isOpen: false,
    })),
  ];
}

/** A command's own flags plus the global flags. */
function flagsOf(
  kinds: Readonly<Record<string, FlagKind>>,
  values: Readonly<Record<string, Positional>>,
): readonly CompletionFlag[] {
  const own = Object.entries(kinds).map(([name, kind]) => ({
    name: `-${name}`,
    value: kind === "boolean" ? undefined : (values[name] ?? "text"),
  }));
  return [...own, { name: "-output", value: OUTPUT_FORMATS }, { name: "-help", value: undefined }];
}

/**
 * Encodes a positional as an action for the scripts: `file`, `directory`, `ids KIND` or `words A
 * B`.
 */
export function actionOf(word: Positional): readonly string[] {
  if (typeof word !== "string") return ["words", ...word];
  const kind = ID_KINDS.find((known) => known === word);
  if (kind !== undefined) return ["ids", kind];
  return word === "text" ? [] : [word];
}

/** The paths that are followed by a command or verb. */
export function openPaths(rules: readonly CompletionRule[]): readonly string[] {
  return rules.filter(({ isOpen }) => isOpen).map(({ path }) => path);
}

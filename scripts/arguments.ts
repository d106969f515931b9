/** Argument parsing for scripts: `--help`, known flags, and an error for unknown flags. */

export interface ScriptHelp {
  readonly name: string;
  readonly description: string;
  /** The help text of each flag and positional argument. `--flag VALUE` declares a value. */
  readonly arguments: Readonly<Record<string, string>>;
  /** Follows the arguments, but only for `--help`. */
  readonly details?: string;
}

export interface ParsedArguments {
  readonly flags: ReadonlySet<string>;
  readonly values: ReadonlyMap<string, string>;
  readonly rest: readonly string[];
}

/** Prints the help and exits on `--help`. Exits with code 2 on an unknown flag. */
export function scriptArguments(help: ScriptHelp): ParsedArguments {
  const flags = new Set<string>();
  const rest: string[] = [];
  const values = new Map<string, string>();
  const words = process.argv.slice(2).values();
  for (const argument of words) {
    if (argument === "--help" || argument === "-h") {
      console.log([helpText(help), help.details ?? ""].join("\n\n").trimEnd());
      process.exit(0);
    }
    if (!argument.startsWith("-")) rest.push(argument);
    else if (argument in help.arguments) flags.add(argument);
    else if (Object.keys(help.arguments).some((name) => name.startsWith(`${argument} `)))
      values.set(argument, words.next().value ?? "");
    else {
      console.error(`unknown option ${argument}\n\n${helpText(help)}`);
      process.exit(2);
    }
  }
  return { flags, values, rest };
}

function helpText(help: ScriptHelp): string {
  const names = Object.keys(help.arguments);
  const width = Math.max(6, ...names.map((name) => name.length)) + 2;
  const lines = names.map((name) => `  ${name.padEnd(width)}${help.arguments[name]}`);
  lines.push(`  ${"--help".padEnd(width)}this text`);
  return `usage: ./scripts/${help.name} [arguments]\n\n${help.description}\n\n${lines.join("\n")}`;
}

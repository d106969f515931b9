/** The help of a command, as `help NAME` prints it and the manual shows it. */

import type { Command } from "./command.ts";

export function helpOf({ help, json, changes }: Command): string {
  const dry = changes === true ? `\n\n${DRY_RUN_HELP}` : "";
  const form = json === undefined ? "" : `\n\nWith -output json:\n${indented(json)}`;
  return help + dry + form;
}

/** The short usage printed after an error. If a verb was given, only its lines are shown. */
export function synopsisOf({ name, help }: Command, verb = ""): string {
  const lines = help.slice(0, help.indexOf("\n\n")).split("\n");
  const start = `kapacitor ${name} ${verb}`;
  const own = lines.filter((line) => `${line} `.slice(USAGE.length).startsWith(`${start} `));
  const shown = own.length === 0 ? lines : own;
  const [first = "", ...others] = shown;
  return [
    USAGE + first.slice(USAGE.length),
    ...others,
    `Run "kapacitor help ${name}" for details.`,
  ].join("\n");
}

const USAGE = "Usage: ";

export const DRY_RUN_HELP = "With -dry-run, the command prints the changes without making them.";

function indented(text: string): string {
  return text
    .split("\n")
    .map((line) => `  ${line}`)
    .join("\n");
}

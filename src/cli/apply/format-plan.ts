/** Formats a plan for the terminal. */

import type { Plan, PlannedChange } from "#api/definitions.ts";
import { diffLines } from "#lib/diff-lines.ts";
import { MASK } from "#lib/http/redact-url.ts";
import type { CommandContext } from "../command.ts";
import { type Colour, printMessage } from "../output/messages.ts";
import { report } from "../output/output.ts";

/** Prints a line diff for each file. It has no secrets, because it often ends up in CI logs. */
export async function reportPlan(
  context: CommandContext,
  { changes, errors, files, notified }: Plan,
): Promise<void> {
  const { redactFile } = await import("#daemon/offline/redact-file.ts");
  const lines: string[] = [];
  const colours = new Map<number, Colour>();
  const add = (line: string, colour?: Colour): void => {
    if (colour !== undefined) colours.set(lines.length, colour);
    lines.push(line);
  };
  for (const { path, before, after } of files) {
    const label = before === null ? "new" : after === null ? "removed" : "changed";
    add(`${path} (${label})`, "cyan");
    const diff = diffLines(before ?? "", after ?? "", (text) => redactFile(path, text));
    const removed = new Set(
      diff.flatMap((line) => (line.startsWith("-") ? `+${line.slice(1)}` : [])),
    );
    for (const line of diff) {
      const hint = removed.has(line) && line.includes(MASK) ? "  (the hidden value changes)" : "";
      add(line + hint, line.startsWith("+") ? "green" : line.startsWith("-") ? "red" : undefined);
    }
  }
  if (notified !== undefined) add("who is notified", "cyan");
  for (const { rule, level, before, after } of notified ?? []) {
    const [was, will] = [before, after].map((names) => names.join("; ") || "nobody");
    add(`  ${rule} ${level}: ${was === will ? will : `${was} -> ${will}`}`);
  }
  if (changes.length > 0 || errors === undefined) add(summaryOf(changes));
  if (errors !== undefined) add("the routes were not compared: apply would skip them and fail");
  report(context, { changes, ...(notified && { notified }) }, lines, colours);
}

export function summaryOf(changes: readonly PlannedChange[]): string {
  if (changes.length === 0) return "no differences";
  const counts = (["create", "change", "delete"] as const).flatMap((verb) => {
    const count = changes.filter(({ change }) => change === verb).length;
    return count === 0 ? [] : [`${count} to ${verb}`];
  });
  return counts.join(", ");
}

/** Further names in the note are only counted. */
const LISTED_NAMES_MAX = 10;

/** `apply` leaves these alone, so they are not differences, but Git does not have them. */
export async function noteUndeclared(
  { environment }: CommandContext,
  { undeclared = [] }: Plan,
): Promise<void> {
  if (undeclared.length === 0) return;
  const more = undeclared.length - LISTED_NAMES_MAX;
  const names =
    undeclared.slice(0, LISTED_NAMES_MAX).join(", ") + (more > 0 ? ` and ${more} more` : "");
  const text = `saved in the web UI, and not in this directory: ${names}; kapacitor export writes the files`;
  await printMessage(environment, "info", text, "note: ");
}

/**
 * Generates the CLI reference from each command's help. `-dry-run` and `-output json` are described
 * only once.
 */

import { COMMANDS } from "#cli/commands/registry.ts";
import { KAPACITORCTL_USAGE } from "#cli/kapacitorctl.ts";
import { KAPACITORD_HELP } from "#cli/kapacitord.ts";

export function commandPages(): string {
  const commands = COMMANDS.filter(({ hidden }) => hidden !== true)
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map((command) => `## ${command.name}\n\n${block(command.help)}`);
  return [
    ...commands,
    `## kapacitorctl\n\n${block(KAPACITORCTL_USAGE)}`,
    `## kapacitord\n\n${KAPACITORD_HELP.map(block).join("\n\n")}`,
  ].join("\n\n");
}

const block = (text: string): string => `\`\`\`\n${text.trimEnd()}\n\`\`\``;

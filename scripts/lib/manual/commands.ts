/**
 * Generates the CLI reference from each command's help. `-dry-run` and `-output json` are described
 * only once.
 */

import { COMMANDS } from "#cli/commands/registry.ts";
import { referenceOf } from "#cli/help.ts";
import { kapacitorctlUsage } from "#cli/kapacitorctl.ts";
import { kapacitordUsage } from "#cli/kapacitord.ts";
import { DAEMON_COMMANDS } from "#cli/kapacitord-commands.ts";

export function commandPages(): string {
  const commands = COMMANDS.filter(({ hidden }) => hidden !== true)
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map((command) => `## ${command.name}\n\n${block(referenceOf(command))}`);
  const daemon = DAEMON_COMMANDS.filter(({ args }) => args !== undefined).map(referenceOf);
  return [
    ...commands,
    `## kapacitorctl\n\n${block(kapacitorctlUsage())}`,
    `## kapacitord\n\n${[kapacitordUsage(), ...daemon].map(block).join("\n\n")}`,
  ].join("\n\n");
}

const block = (text: string): string => `\`\`\`\n${text.trimEnd()}\n\`\`\``;

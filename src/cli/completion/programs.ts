/** The completion rules of the three programs. */

import { CONNECTION_FLAGS } from "../api-client/connection.ts";
import { NO_POSITIONALS } from "../arguments/positionals.ts";
import type { Command } from "../command.ts";
import { doctor } from "../commands/doctor.ts";
import { member } from "../commands/member.ts";
import { topic } from "../commands/topic.ts";
import {
  CONFIG_FLAGS,
  type DaemonFlag,
  INIT_FLAGS,
  RUN_FLAGS,
  UNIT_FLAGS,
} from "../kapacitord-flags.ts";
import { type CompletionFlag, type CompletionRule, completionRules } from "./rules.ts";

export interface CompletionProgram {
  readonly name: string;
  readonly rules: readonly CompletionRule[];
  readonly commands: readonly { readonly name: string; readonly summary: string }[];
  /** Connection flags may also follow the command. */
  readonly flagsAnywhere: boolean;
}

/** `commands` is a parameter because importing the registry would create a cycle. */
export function completionPrograms(commands: readonly Command[]): readonly CompletionProgram[] {
  return [
    {
      name: "kapacitor",
      rules: completionRules(commands),
      commands: [...commands.filter(({ hidden }) => hidden !== true), HELP],
      flagsAnywhere: false,
    },
    {
      name: "kapacitorctl",
      rules: completionRules(CTL_COMMANDS),
      commands: [...CTL_COMMANDS, HELP],
      flagsAnywhere: true,
    },
    { name: "kapacitord", rules: daemonRules(), commands: DAEMON_COMMANDS, flagsAnywhere: false },
  ];
}

const HELP = { name: "help", summary: "Show the help of a command." };

/** `kapacitorctl` also accepts connection flags after the command. */
const CTL_COMMANDS: readonly Command[] = [member, doctor, topic].map((command) => ({
  ...command,
  flags: { ...command.flags, ...CONNECTION_FLAGS },
}));

const DAEMON_COMMANDS = [
  { name: "run", summary: "Run the daemon (default)." },
  { name: "init", summary: "Write an initial configuration and start the daemon." },
  { name: "config", summary: "Print the effective configuration." },
  { name: "unit", summary: "Print or install a systemd unit." },
  { name: "version", summary: "Print the version." },
  { name: "downgrade", summary: "Not supported; there is nothing to downgrade." },
  HELP,
];

const LEVELS = ["DEBUG", "INFO", "WARN", "ERROR"];

function daemonRules(): readonly CompletionRule[] {
  const names = DAEMON_COMMANDS.map(({ name }) => name);
  const leafRule = (path: string, flags: readonly DaemonFlag[]): CompletionRule => ({
    path,
    flags: daemonFlags(flags),
    words: NO_POSITIONALS,
    isOpen: false,
  });
  return [
    // Flags without a command belong to `run`.
    { path: "", flags: daemonFlags(RUN_FLAGS), words: { each: [names] }, isOpen: true },
    leafRule("run", RUN_FLAGS),
    leafRule("init", INIT_FLAGS),
    leafRule("config", CONFIG_FLAGS),
    leafRule("unit", UNIT_FLAGS),
    leafRule("version", []),
    leafRule("downgrade", []),
    { path: "help", flags: [], words: { each: [names] }, isOpen: false },
  ];
}

function daemonFlags(flags: readonly DaemonFlag[]): readonly CompletionFlag[] {
  const shown = flags.filter(({ hidden }) => hidden !== true);
  const own = shown.map(({ name, value }): CompletionFlag => {
    if (value === "path") return { name: `-${name}`, value: "file" };
    return { name: `-${name}`, value: value === "level" ? LEVELS : "text" };
  });
  return [...own, { name: "-help", value: undefined }];
}

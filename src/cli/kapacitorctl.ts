/**
 * The cluster CLI `kapacitorctl`: `member`, `topic owners`, `doctor` and `help`.
 *
 * Flags may precede or follow the command. Every failure exits with code 1.
 */

import { errorMessage } from "#lib/errors.ts";
import { CONNECTION_FLAGS, connect } from "./api-client/connection.ts";
import { DryRun, formatSteps, readOnlyClient } from "./api-client/dry-run.ts";
import { didYouMean, type FlagSpec, type Flags, parseArgv, toFlags } from "./arguments/flags.ts";
import { type Command, type CommandContext, ProblemsFound, UsageError } from "./command.ts";
import { dispatch } from "./command-tree.ts";
import { completeId } from "./commands/complete-id.ts";
import { DOCTOR_HELP, doctor } from "./commands/doctor.ts";
import { member } from "./commands/member.ts";
import { TOPIC_HELP, topic } from "./commands/topic.ts";
import { version } from "./commands/version.ts";
import { type CliEnvironment, processEnvironment } from "./environment.ts";
import { EXIT_OK } from "./exit-codes.ts";
import { MEMBER_HELP } from "./member.ts";
import { printMessage } from "./output/messages.ts";
import {
  errorLine,
  extractDryRun,
  extractOutputFormat,
  type OutputFormat,
} from "./output/output-form.ts";

const EXIT_CTL_FAILED = 1;

export const KAPACITORCTL_USAGE = `Usage: kapacitorctl [options] command [args]

Commands:
  member            List, add and remove the members of a cluster.
  doctor            Diagnose problems in a cluster.
  topic             Show which members own a topic.
  help [command]    Show the help of a command.

Options:
  -url URL          URL of a member (default http://localhost:9092, or KAPACITOR_URL).
                    To authenticate, append ?u=NAME&p=PASSWORD.
  -skipVerify       Do not verify the server's certificate (or KAPACITOR_UNSAFE_SSL).
  -output FORM      table (default) or json.
  -dry-run          Print the changes without making them.
  -version          Show the version of this program.`;

const HELP: ReadonlyMap<string, string> = new Map([
  ["member", MEMBER_HELP],
  ["doctor", DOCTOR_HELP],
  ["topic", TOPIC_HELP],
  ["help", KAPACITORCTL_USAGE],
]);

/** Runs one command line (without the program's name) and returns the exit code. Never rejects. */
export async function runKapacitorctl(
  args: readonly string[],
  environment: CliEnvironment = processEnvironment(),
): Promise<number> {
  let output: OutputFormat = "table";
  let usage = KAPACITORCTL_USAGE;
  try {
    const taken = extractOutputFormat(args);
    output = taken.output;
    const dry = extractDryRun(taken.rest);
    const line = parseArgv(dry.rest, { ...FLAGS, ...member.flags }, "anywhere");
    const flags = toFlags(line, FLAGS);
    const [name, ...positionals] = line.positionals;
    const help = requestedHelp(line.positionals, flags);
    if (help !== undefined) {
      environment.out(`${help}\n`);
      return EXIT_OK;
    }
    usage = usageOf(name);
    const command = flags.isSet("version") ? version : commandOf(name);
    const { requestTimeoutMs } = command;
    const limits = requestTimeoutMs === undefined ? {} : { requestTimeoutMs };
    const api = connect(flags, environment, limits);
    const own = new Map([...line.flags].filter(([flag]) => !Object.hasOwn(FLAGS, flag)));
    const dryRun = dry.isDry ? new DryRun() : undefined;
    const context: CommandContext = {
      environment,
      output,
      ...(dryRun === undefined ? { api } : { api: readOnlyClient(api, dryRun), dryRun }),
    };
    await dispatch(command, { flags: own, positionals }, context);
    if (dryRun !== undefined) environment.out(formatSteps(dryRun, output));
    return EXIT_OK;
  } catch (error) {
    if (error instanceof ProblemsFound) return EXIT_CTL_FAILED;
    const help = error instanceof UsageError ? `\n${usage}` : "";
    const message = errorMessage(error);
    if (output === "json") environment.err(errorLine(message));
    else await printMessage(environment, "error", `Error: ${message}${help}`);
    return EXIT_CTL_FAILED;
  }
}

const COMMANDS: readonly Command[] = [member, doctor, topic, completeId];

function commandOf(name: string | undefined): Command {
  if (name === undefined) throw new UsageError("Must pass a command.");
  const command = COMMANDS.find((known) => known.name === name);
  if (command === undefined) throw unknownCommand(name);
  return command;
}

/** The text of `help`, `help X`, `-h` and `X -h`; throws `UsageError` for help about an unknown command. */
function requestedHelp([command, usage]: readonly string[], flags: Flags): string | undefined {
  const isHelp = command === "help";
  if (!isHelp && !flags.isSet("h") && !flags.isSet("help")) return undefined;
  const wanted = isHelp ? usage : command;
  if (wanted === undefined) return KAPACITORCTL_USAGE;
  const text = HELP.get(wanted);
  if (text === undefined) throw unknownCommand(wanted);
  return text;
}

/** The short usage printed after an error. */
function usageOf(command = ""): string {
  const help = HELP.get(command);
  if (help === undefined) return KAPACITORCTL_USAGE;
  return `${help.slice(0, help.indexOf("\n\n"))}\nRun "kapacitorctl help ${command}" for details.`;
}

function unknownCommand(name: string): UsageError {
  return new UsageError(`Unknown command ${name}${didYouMean(name, [...HELP.keys()])}`);
}

/** Accepted anywhere on the command line. */
const FLAGS: FlagSpec = {
  ...CONNECTION_FLAGS,
  h: "boolean",
  help: "boolean",
  version: "boolean",
};

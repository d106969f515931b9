/**
 * The cluster control `kapacitorctl`: `member list|add|remove`, `topic owners`, `doctor` and `help`.
 *
 * Options may stand before or after the command, and credentials in the URL's query. A failure is one line
 * on standard error and exit code 1.
 */

import { errorMessage } from "#lib/errors.ts";
import { CONNECTION_FLAGS, connect } from "./api-client/connection.ts";
import { DryRun, readingOnly, shownSteps } from "./api-client/dry-run.ts";
import { type FlagSpec, type Flags, meant, parsed, readLine } from "./arguments/flags.ts";
import { type Command, type CommandContext, FaultsFound, UsageError } from "./command.ts";
import { runLine } from "./command-tree.ts";
import { completeId } from "./commands/complete-id.ts";
import { DOCTOR_HELP, doctor } from "./commands/doctor.ts";
import { member } from "./commands/member.ts";
import { TOPIC_HELP, topic } from "./commands/topic.ts";
import { version } from "./commands/version.ts";
import { type CliEnvironment, processEnvironment } from "./environment.ts";
import { EXIT_OK } from "./exit-codes.ts";
import { MEMBER_HELP } from "./member.ts";
import { say } from "./output/messages.ts";
import { errorLine, type OutputForm, takeDryRun, takeOutputForm } from "./output/output-form.ts";

const EXIT_CTL_FAILED = 1;

export const KAPACITORCTL_USAGE = `Usage: kapacitorctl [options] command [args]

Commands:
  member            List, add and remove the members of a cluster.
  doctor            Find problems between the members of a cluster.
  topic             Show which members own a topic.
  help [command]    Show the help of a command.

Options:
  -url URL          Address of a member (default http://localhost:9092, or KAPACITOR_URL).
                    User and password can stand behind it: ?u=NAME&p=PASSWORD.
  -skipVerify       Do not check the server's certificate (or KAPACITOR_UNSAFE_SSL).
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
  let output: OutputForm = "table";
  let about = KAPACITORCTL_USAGE;
  try {
    const taken = takeOutputForm(args);
    output = taken.output;
    const dry = takeDryRun(taken.rest);
    const line = readLine(dry.rest, { ...FLAGS, ...member.flags }, "anywhere");
    const flags = parsed(line, FLAGS);
    const [name, ...words] = line.words;
    const help = helpAskedFor(line.words, flags);
    if (help !== undefined) {
      environment.out(`${help}\n`);
      return EXIT_OK;
    }
    about = usageOf(name);
    const command = flags.isSet("version") ? version : commandOf(name);
    const { requestTimeMaxMs } = command;
    const limits = requestTimeMaxMs === undefined ? {} : { requestTimeMaxMs };
    const api = connect(flags, environment, limits);
    const own = new Map([...line.flags].filter(([flag]) => !Object.hasOwn(FLAGS, flag)));
    const dryRun = dry.isDry ? new DryRun() : undefined;
    const context: CommandContext = {
      environment,
      output,
      ...(dryRun === undefined ? { api } : { api: readingOnly(api, dryRun), dryRun }),
    };
    await runLine(command, { flags: own, words }, context);
    if (dryRun !== undefined) environment.out(shownSteps(dryRun, output));
    return EXIT_OK;
  } catch (error) {
    if (error instanceof FaultsFound) return EXIT_CTL_FAILED;
    const help = error instanceof UsageError ? `\n${about}` : "";
    const message = errorMessage(error);
    if (output === "json") environment.err(errorLine(message));
    else await say(environment, "error", `Error: ${message}${help}`);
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
function helpAskedFor([command, about]: readonly string[], flags: Flags): string | undefined {
  const isHelp = command === "help";
  if (!isHelp && !flags.isSet("h") && !flags.isSet("help")) return undefined;
  const wanted = isHelp ? about : command;
  if (wanted === undefined) return KAPACITORCTL_USAGE;
  const text = HELP.get(wanted);
  if (text === undefined) throw unknownCommand(wanted);
  return text;
}

/** Behind a mistake: how the command is called, or all of them. */
function usageOf(command = ""): string {
  const help = HELP.get(command);
  if (help === undefined) return KAPACITORCTL_USAGE;
  return `${help.slice(0, help.indexOf("\n\n"))}\n"kapacitorctl help ${command}" shows more.`;
}

function unknownCommand(name: string): UsageError {
  return new UsageError(`Unknown command ${name}${meant(name, [...HELP.keys()])}`);
}

/** They may stand anywhere on the line. */
const FLAGS: FlagSpec = {
  ...CONNECTION_FLAGS,
  h: "boolean",
  help: "boolean",
  version: "boolean",
};

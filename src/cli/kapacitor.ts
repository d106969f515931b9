/**
 * The client `kapacitor`: global options, the command, and how its end becomes an exit code.
 *
 * Data, and help that was asked for, go to standard output; errors and the usage with them to standard error. With
 * `-output json` an error is one line `{"error": …}` there.
 */

import { errorMessage } from "#lib/errors.ts";
import { commandFor } from "./aliases.ts";
import type { ApiClient } from "./api-client/api.ts";
import { CONNECTION_FLAGS, connect } from "./api-client/connection.ts";
import { DryRun, readingOnly, shownSteps } from "./api-client/dry-run.ts";
import {
  type FlagSpec,
  type Flags,
  meant,
  parsed,
  readLine,
  unknownFlagText,
} from "./arguments/flags.ts";
import { asksForHelp } from "./arguments/help.ts";
import {
  type Command,
  DetailedError,
  DifferencesFound,
  FaultsFound,
  UrlError,
  UsageError,
} from "./command.ts";
import { runLine } from "./command-tree.ts";
import { COMMAND_GROUPS, COMMANDS } from "./commands/registry.ts";
import { type CliEnvironment, processEnvironment } from "./environment.ts";
import {
  EXIT_BAD_URL,
  EXIT_DIFFERENCES,
  EXIT_FAILED,
  EXIT_FAULTS,
  EXIT_NO_COMMAND,
  EXIT_OK,
  EXIT_USAGE,
} from "./exit-codes.ts";
import { helpOf, synopsisOf } from "./help.ts";
import { mentionsOf, showManual } from "./manual.ts";
import { nextStep } from "./output/hints.ts";
import { say } from "./output/messages.ts";
import { errorLine, type OutputForm, takeDryRun, takeOutputForm } from "./output/output-form.ts";

/** Runs one command line (without the program's name) and returns the exit code. Never rejects. */
export async function runKapacitor(
  args: readonly string[],
  environment: CliEnvironment = processEnvironment(),
): Promise<number> {
  let output: OutputForm = "table";
  let isDry = false;
  let flags: Flags;
  try {
    const taken = takeOutputForm(args);
    output = taken.output;
    const dry = takeDryRun(taken.rest);
    isDry = dry.isDry;
    flags = parsed(readLine(dry.rest, FLAGS, "first"), FLAGS);
  } catch (error) {
    return new Refusal(environment, output).usage(errorMessage(error), USAGE);
  }
  const [name, ...rest] = flags.isSet("version") ? ["version"] : flags.rest;
  if (flags.isSet("h") || flags.isSet("help")) {
    environment.out(`${usage()}\n`);
    return EXIT_OK;
  }
  const refuse = new Refusal(environment, output);
  if (name === undefined) return refuse.noCommand("Must pass a command.");
  if (name === "help") return showHelp(rest, environment);
  const command = COMMANDS.find((known) => known.name === name);
  if (command === undefined) {
    const other = commandFor(name);
    const text =
      other === undefined ? unknownCommandText(name) : `Unknown command ${name}; write ${other}`;
    return refuse.unknown(text);
  }
  if (asksForHelp(rest)) {
    environment.out(`${helpOf(command)}\n`);
    return EXIT_OK;
  }
  if (isDry && command.changes !== true) {
    return refuse.usage(
      unknownFlagText("dry-run", Object.keys(command.flags)),
      synopsisOf(command),
    );
  }
  const dryRun = isDry ? new DryRun() : undefined;
  const code = await runCommand(command, rest, { flags, environment, output, refuse, dryRun });
  if (dryRun !== undefined) environment.out(shownSteps(dryRun, output));
  return code;
}

const FLAGS: FlagSpec = {
  ...CONNECTION_FLAGS,
  // Questions about the program itself.
  h: "boolean",
  help: "boolean",
  version: "boolean",
};

interface Around {
  readonly flags: Flags;
  readonly environment: CliEnvironment;
  readonly output: OutputForm;
  readonly refuse: Refusal;
  readonly dryRun: DryRun | undefined;
}

async function runCommand(
  command: Command,
  args: readonly string[],
  { flags, environment, output, refuse, dryRun }: Around,
): Promise<number> {
  let client: ApiClient | undefined;
  const { requestTimeMaxMs } = command;
  const limits = requestTimeMaxMs === undefined ? {} : { requestTimeMaxMs };
  const connected = (): ApiClient => {
    const api = connect(flags, environment, limits);
    return dryRun === undefined ? api : readingOnly(api, dryRun);
  };
  const context = {
    environment,
    output,
    ...(dryRun === undefined ? {} : { dryRun }),
    get api() {
      client ??= connected();
      return client;
    },
  };
  const failed = (code: Promise<number>): Promise<number> =>
    code.then((usual) => command.failureCode ?? usual);
  try {
    if (command.offline !== true) client = connected();
  } catch (error) {
    const code = error instanceof UrlError ? EXIT_BAD_URL : EXIT_NO_COMMAND;
    return failed(refuse.plain(errorMessage(error), code));
  }
  try {
    await runLine(command, readLine(args, command.flags, "anywhere"), context);
    return EXIT_OK;
  } catch (error) {
    if (error instanceof FaultsFound) return EXIT_FAULTS;
    if (error instanceof DifferencesFound) return EXIT_DIFFERENCES;
    if (error instanceof UsageError)
      return failed(refuse.usage(withDryRun(error.message, command), synopsisOf(command, args[0])));
    return failed(refuse.failed(error));
  }
}

/** The flag that all commands share is none of their own: a slip of the pen must be named all the same. */
function withDryRun(message: string, { changes }: Command): string {
  const unknown = /^flag provided but not defined: -([\w-]+)$/.exec(message)?.[1];
  return (
    message + (unknown === undefined || changes !== true ? "" : meant(unknown, ["dry-run"], "-"))
  );
}

/** Says why nothing was done, in the form that was asked for, and gives the exit code. */
class Refusal {
  readonly #environment: CliEnvironment;
  readonly #output: OutputForm;

  constructor(environment: CliEnvironment, output: OutputForm) {
    this.#environment = environment;
    this.#output = output;
  }

  plain(message: string, code: number): Promise<number> {
    return this.#say(message, message, code);
  }

  usage(message: string, synopsis: string): Promise<number> {
    return this.#say(message, `${message}\n${synopsis}`, EXIT_USAGE);
  }

  noCommand(message: string): Promise<number> {
    return this.#say(message, `Error: ${message}\n${usage()}`, EXIT_NO_COMMAND);
  }

  unknown(message: string): Promise<number> {
    return this.#say(message, `${message}\n${USAGE}`, EXIT_NO_COMMAND);
  }

  failed(error: unknown): Promise<number> {
    const message = errorMessage(error);
    const step = nextStep(message);
    const hint = step === undefined ? "" : `\n  hint: ${step}`;
    const detail = error instanceof DetailedError ? `\n${error.detail}` : hint;
    return this.#say(message, `Error: ${message}${detail}`, EXIT_FAILED);
  }

  async #say(message: string, text: string, code: number): Promise<number> {
    if (this.#output === "json") this.#environment.err(errorLine(message));
    else await say(this.#environment, "error", text);
    return code;
  }
}

async function showHelp(args: readonly string[], environment: CliEnvironment): Promise<number> {
  const [topic] = args;
  if (topic === "help") {
    environment.out(`${usage()}\n`);
    return EXIT_OK;
  }
  const command = COMMANDS.find((known) => known.name === topic);
  if (command !== undefined) {
    environment.out(`${helpOf(command)}\n`);
    return EXIT_OK;
  }
  if (topic !== undefined && (await showManual(args.join(" "), environment))) return EXIT_OK;
  const said = topic === undefined ? usage() : await notNamed(args.join(" "));
  await say(environment, "error", said);
  return EXIT_NO_COMMAND;
}

async function notNamed(topic: string): Promise<string> {
  const mentions = await mentionsOf(topic);
  if (mentions.length === 0) return `${unknownCommandText(topic)}\n${USAGE}`;
  return [`These sections of the manual mention "${topic}":`, "", ...mentions].join("\n");
}

function unknownCommandText(name: string): string {
  const names = COMMANDS.filter(({ hidden }) => hidden !== true).map((known) => known.name);
  return `Unknown command ${name}${meant(name, [...names, "help"])}`;
}

const NAME_COLUMN = 22;

const SYNOPSIS = "Usage: kapacitor [options] command [args]";

/** Behind a mistake: all commands would push it off the screen. */
const USAGE = `${SYNOPSIS}\n"kapacitor help" lists commands and options.`;

function usage(): string {
  const line = (name: string, does: string): string => `  ${name.padEnd(NAME_COLUMN)}${does}`;
  const commands = COMMAND_GROUPS.flatMap(([title, group]) => [
    `${title}:`,
    ...group.map(({ name, summary }) => line(name, summary)),
    "",
  ]);
  return [
    SYNOPSIS,
    "",
    ...commands.slice(0, -1),
    line("help", "Show the help of a command, or a page of the manual: help window."),
    "",
    "Options:",
    "",
    "  -url string",
    "        Address of the server, http(s)://host:port; user:password@ for authentication.",
    "        Default http://localhost:9092, or KAPACITOR_URL.",
    "  -skipVerify",
    "        Do not check the server's certificate. Default false, or KAPACITOR_UNSAFE_SSL.",
    "  -output table|json",
    "        How to print what is found, also behind the command. Default table.",
    '        json: the API\'s JSON on standard output, {"error": …} on standard error.',
    "  -version",
    "        Show the version of this program.",
  ].join("\n");
}

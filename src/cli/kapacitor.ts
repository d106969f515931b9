/**
 * The `kapacitor` CLI: parses global flags, runs the command, and maps its result to an exit code.
 *
 * Data and requested help go to standard output. Errors and usage go to standard error, as one
 * `{"error": …}` line with `-output json`.
 */

import { errorMessage } from "#lib/errors.ts";
import { suggestCommand } from "./aliases.ts";
import type { ApiClient } from "./api-client/api.ts";
import { CONNECTION_FLAGS, connect } from "./api-client/connection.ts";
import { DryRun, formatSteps, readOnlyClient } from "./api-client/dry-run.ts";
import {
  didYouMean,
  type FlagSpec,
  type Flags,
  parseArgv,
  toFlags,
  UnknownFlagError,
  unknownFlagText,
} from "./arguments/flags.ts";
import { asksForHelp } from "./arguments/help.ts";
import {
  type Command,
  DetailedError,
  DifferencesFound,
  ProblemsFound,
  UrlError,
  UsageError,
} from "./command.ts";
import { dispatch } from "./command-tree.ts";
import { COMMAND_GROUPS, COMMANDS } from "./commands/registry.ts";
import { type CliEnvironment, processEnvironment } from "./environment.ts";
import {
  EXIT_BAD_URL,
  EXIT_DIFFERENCES,
  EXIT_FAILED,
  EXIT_NO_COMMAND,
  EXIT_OK,
  EXIT_PROBLEMS,
  EXIT_USAGE,
} from "./exit-codes.ts";
import { helpOf, synopsisOf } from "./help.ts";
import { mentionsOf, showManual } from "./manual.ts";
import { hintFor } from "./output/hints.ts";
import { printMessage } from "./output/messages.ts";
import {
  errorLine,
  extractDryRun,
  extractOutputFormat,
  type OutputFormat,
} from "./output/output-form.ts";

/** Runs one command line (without the program's name) and returns the exit code. Never rejects. */
export async function runKapacitor(
  args: readonly string[],
  environment: CliEnvironment = processEnvironment(),
): Promise<number> {
  let output: OutputFormat = "table";
  let isDry = false;
  let flags: Flags;
  try {
    const taken = extractOutputFormat(args);
    output = taken.output;
    const dry = extractDryRun(taken.rest);
    isDry = dry.isDry;
    flags = toFlags(parseArgv(dry.rest, FLAGS, "first"), FLAGS);
  } catch (error) {
    return new ErrorReporter(environment, output).usage(errorMessage(error), USAGE);
  }
  const [name, ...rest] = flags.isSet("version") ? ["version"] : flags.rest;
  if (flags.isSet("h") || flags.isSet("help")) {
    environment.out(`${usage()}\n`);
    return EXIT_OK;
  }
  const errors = new ErrorReporter(environment, output);
  if (name === undefined) return errors.noCommand("Must pass a command.");
  if (name === "help") return showHelp(rest, environment);
  const command = COMMANDS.find((known) => known.name === name);
  if (command === undefined) {
    const other = suggestCommand(name);
    const text =
      other === undefined ? unknownCommandText(name) : `Unknown command ${name}; try ${other}`;
    return errors.unknown(text);
  }
  if (asksForHelp(rest)) {
    environment.out(`${helpOf(command)}\n`);
    return EXIT_OK;
  }
  if (isDry && command.changes !== true) {
    return errors.usage(
      unknownFlagText("dry-run", Object.keys(command.flags)),
      synopsisOf(command),
    );
  }
  const dryRun = isDry ? new DryRun() : undefined;
  const code = await runCommand(command, rest, { flags, environment, output, errors, dryRun });
  if (dryRun !== undefined) environment.out(formatSteps(dryRun, output));
  return code;
}

const FLAGS: FlagSpec = {
  ...CONNECTION_FLAGS,
  h: "boolean",
  help: "boolean",
  version: "boolean",
};

interface RunDeps {
  readonly flags: Flags;
  readonly environment: CliEnvironment;
  readonly output: OutputFormat;
  readonly errors: ErrorReporter;
  readonly dryRun: DryRun | undefined;
}

async function runCommand(
  command: Command,
  args: readonly string[],
  { flags, environment, output, errors, dryRun }: RunDeps,
): Promise<number> {
  let client: ApiClient | undefined;
  const { requestTimeoutMs } = command;
  const limits = requestTimeoutMs === undefined ? {} : { requestTimeoutMs };
  const connected = (): ApiClient => {
    const api = connect(flags, environment, limits);
    return dryRun === undefined ? api : readOnlyClient(api, dryRun);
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
    code.then((defaultCode) => command.failureCode ?? defaultCode);
  try {
    if (command.offline !== true) client = connected();
  } catch (error) {
    const code = error instanceof UrlError ? EXIT_BAD_URL : EXIT_NO_COMMAND;
    return failed(errors.plain(errorMessage(error), code));
  }
  try {
    await dispatch(command, parseArgv(args, command.flags, "anywhere"), context);
    return EXIT_OK;
  } catch (error) {
    if (error instanceof ProblemsFound) return EXIT_PROBLEMS;
    if (error instanceof DifferencesFound) return EXIT_DIFFERENCES;
    if (error instanceof UsageError)
      return failed(errors.usage(usageMessage(error, command), synopsisOf(command, args[0])));
    return failed(errors.failed(error));
  }
}

/** `-dry-run` is not among a command's own flags, but it should still be suggested for a typo. */
function usageMessage(error: UsageError, { changes }: Command): string {
  if (!(error instanceof UnknownFlagError) || changes !== true) return error.message;
  return unknownFlagText(error.flag, [...error.known, "dry-run"]);
}

/** Prints an error in the selected output format and returns the exit code. */
class ErrorReporter {
  readonly #environment: CliEnvironment;
  readonly #output: OutputFormat;

  constructor(environment: CliEnvironment, output: OutputFormat) {
    this.#environment = environment;
    this.#output = output;
  }

  plain(message: string, code: number): Promise<number> {
    return this.#print(message, message, code);
  }

  usage(message: string, synopsis: string): Promise<number> {
    return this.#print(message, `${message}\n${synopsis}`, EXIT_USAGE);
  }

  noCommand(message: string): Promise<number> {
    return this.#print(message, `Error: ${message}\n${usage()}`, EXIT_NO_COMMAND);
  }

  unknown(message: string): Promise<number> {
    return this.#print(message, `${message}\n${USAGE}`, EXIT_NO_COMMAND);
  }

  failed(error: unknown): Promise<number> {
    const message = errorMessage(error);
    const step = hintFor(error);
    const hint = step === undefined ? "" : `\n  hint: ${step}`;
    const detail = error instanceof DetailedError ? `\n${error.detail}` : hint;
    return this.#print(message, `Error: ${message}${detail}`, EXIT_FAILED);
  }

  async #print(message: string, text: string, code: number): Promise<number> {
    if (this.#output === "json") this.#environment.err(errorLine(message));
    else await printMessage(this.#environment, "error", text);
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
  const message = topic === undefined ? usage() : await searchResults(args.join(" "));
  await printMessage(environment, "error", message);
  return EXIT_NO_COMMAND;
}

async function searchResults(topic: string): Promise<string> {
  const mentions = await mentionsOf(topic);
  if (mentions.length === 0) return `${unknownCommandText(topic)}\n${USAGE}`;
  return [`These sections of the manual mention "${topic}":`, "", ...mentions].join("\n");
}

function unknownCommandText(name: string): string {
  const names = COMMANDS.filter(({ hidden }) => hidden !== true).map((known) => known.name);
  return `Unknown command ${name}${didYouMean(name, [...names, "help"])}`;
}

const NAME_COLUMN = 22;

const SYNOPSIS = "Usage: kapacitor [options] command [args]";

/** The short usage printed after an error. */
const USAGE = `${SYNOPSIS}\nRun "kapacitor help" for a list of commands and options.`;

function usage(): string {
  const line = (name: string, summary: string): string => `  ${name.padEnd(NAME_COLUMN)}${summary}`;
  const commands = COMMAND_GROUPS.flatMap(([title, group]) => [
    `${title}:`,
    ...group.map(({ name, summary }) => line(name, summary)),
    "",
  ]);
  return [
    SYNOPSIS,
    "",
    ...commands.slice(0, -1),
    line("help", "Show help for a command, or a topic of the manual, such as: help window."),
    "",
    "Options:",
    "",
    "  -url string",
    "        URL of the server, http(s)://host:port. Add user:password@ to authenticate.",
    "        Default http://localhost:9092, or KAPACITOR_URL.",
    "  -skipVerify",
    "        Do not verify the server's certificate. Default false, or KAPACITOR_UNSAFE_SSL.",
    "  -output table|json",
    "        Output format. Can also follow the command. Default table.",
    '        json: the API\'s JSON on standard output, {"error": …} on standard error.',
    "  -version",
    "        Show the version of this program.",
  ].join("\n");
}

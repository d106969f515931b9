/**
 * The definition of a command. Each file in `commands/` creates one, and `commands/registry.ts`
 * lists them.
 */

import type { CommandDef } from "citty";
import type { ApiClient } from "./api-client/api.ts";
import type { DryRun } from "./api-client/dry-run.ts";
import type { FlagSpec, Flags } from "./arguments/flags.ts";
import type { CommandPositionals, Positional, Positionals } from "./arguments/positionals.ts";
import type { CliEnvironment } from "./environment.ts";
import type { OutputFormat } from "./output/output-form.ts";

export interface CommandContext {
  readonly environment: CliEnvironment;
  readonly api: ApiClient;
  /** See `report` in `output/output.ts`. */
  readonly output: OutputFormat;
  /**
   * Set with `-dry-run`. `api` then blocks changes itself, but commands that write files must check
   * this.
   */
  readonly dryRun?: DryRun;
}

interface CommandInfo {
  readonly name: string;
  /** One line for the list of commands. */
  readonly summary: string;
  /** The text of `help NAME`, without a final line feed. */
  readonly help: string;
  /**
   * Describes the output of `-output json` in `help NAME`. Omitted if the command has no JSON
   * output.
   */
  readonly json?: string;
  /** The kinds of flag values, for completion. The default is free text. */
  readonly flagValues?: Readonly<Record<string, Positional>>;
  /** The command changes something, so it accepts `-dry-run`. */
  readonly changes?: true;
  /** Not in the list of commands. */
  readonly hidden?: true;
  /** The command works without a server, so the URL is not validated in advance. */
  readonly offline?: true;
  /** Overrides the exit code of all failures, for commands in which 2 or 3 has another meaning. */
  readonly failureCode?: number;
  /** The default is no timeout. */
  readonly requestTimeoutMs?: number;
}

/** Throws `UsageError` for wrong arguments; any other error is the command's failure. */
type Run = (flags: Flags, context: CommandContext) => Promise<void> | void;

/** A subcommand, such as `list` in `alert list`. */
export interface Verb {
  readonly flags?: FlagSpec;
  readonly positionals: Positionals;
  readonly run: Run;
}

/** A command has either positionals and `run`, or verbs. */
export interface CommandSpec extends CommandInfo {
  /** Flags may appear before, between and after positionals. */
  readonly flags?: FlagSpec;
  readonly positionals?: CommandPositionals;
  readonly verbs?: Readonly<Record<string, Verb>>;
  /** The verb to run when none is given. */
  readonly default?: string;
  /** With `verbs`, this runs when no verb matches, to give a custom error. */
  readonly run?: Run;
}

export interface Runnable extends Omit<CommandDef, "subCommands" | "default"> {
  readonly flags: FlagSpec;
}

export interface Command extends CommandInfo, Runnable {
  readonly positionals: CommandPositionals;
  readonly subCommands?: Readonly<Record<string, Runnable>>;
  readonly default?: string;
}

/** Invalid arguments. The message and the usage go to standard error, with exit code 2. */
export class UsageError extends Error {
  override name = "UsageError";
}

/** `-h` was given to a command that does not declare it. */
export class HelpRequested extends UsageError {}

/** The server URL is invalid. Exit code 4. */
export class UrlError extends Error {
  override name = "UrlError";
}

/** A checking command found problems and has already printed them. Exit code 1. */
export class ProblemsFound extends Error {
  override name = "FaultsFound";
}

/** `diff` found differences and has already printed them. Exit code 2. */
export class DifferencesFound extends Error {
  override name = "DifferencesFound";
}

/** An error with details to print below the message. JSON output contains only the message. */
export class DetailedError extends Error {
  override name = "DetailedError";
  readonly detail: string;

  constructor(message: string, detail: string, options?: ErrorOptions) {
    super(message, options);
    this.detail = detail;
  }
}

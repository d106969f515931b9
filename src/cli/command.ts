/** The definition of a command. Each file in `commands/` makes one with `command`, and `commands/registry.ts` lists it. */

import type { CommandDef } from "citty";
import type { ApiClient } from "./api-client/api.ts";
import type { DryRun } from "./api-client/dry-run.ts";
import type { FlagSpec, Flags } from "./arguments/flags.ts";
import type { CommandWords, Word, WordOrder } from "./arguments/positionals.ts";
import type { CliEnvironment } from "./environment.ts";
import type { OutputForm } from "./output/output-form.ts";

export interface CommandContext {
  readonly environment: CliEnvironment;
  readonly api: ApiClient;
  /** `json`: what the command reports is JSON, see `report` in `output.ts`. */
  readonly output: OutputForm;
  /** Present with `-dry-run`: nothing may be changed. Requests of `api` see to that themselves, files do not. */
  readonly dryRun?: DryRun;
}

interface About {
  readonly name: string;
  /** One line for the list of commands. */
  readonly summary: string;
  /** The text of `help NAME`, without a final line feed. */
  readonly help: string;
  /**
   * A description of the output with `-output json`, for `help NAME`. Scripts rely on it. Absent for commands that print nothing,
   * or text that has no JSON form.
   */
  readonly json?: string;
  /** The kinds of values that its flags take, for completion; text when not named. */
  readonly flagValues?: Readonly<Record<string, Word>>;
  /** It changes something, and takes `-dry-run`. */
  readonly changes?: true;
  /** Not in the list of commands. */
  readonly hidden?: true;
  /** Asks no server, so that the server's address is not looked at. */
  readonly offline?: true;
  /** The exit code of every failure, where 2 and 3 mean something else. */
  readonly failureCode?: number;
  /** Milliseconds after which a request is given up; no limit when absent. */
  readonly requestTimeMaxMs?: number;
}

/** Throws `UsageError` for wrong arguments; any other error is the command's failure. */
type Run = (flags: Flags, context: CommandContext) => Promise<void> | void;

/** `list` of `alert list`. */
export interface Verb {
  readonly flags?: FlagSpec;
  readonly words: WordOrder;
  readonly run: Run;
}

/** The content of a command's file: its words and its function, or its verbs. */
export interface CommandSpec extends About {
  /** They may stand before, between and behind the words. */
  readonly flags?: FlagSpec;
  readonly words?: CommandWords;
  readonly verbs?: Readonly<Record<string, Verb>>;
  /** The verb that is meant when there are no words. */
  readonly default?: string;
  /** With verbs: what it says when none of them is named, if that is more than their names. */
  readonly run?: Run;
}

export interface Runnable extends Omit<CommandDef, "subCommands" | "default"> {
  readonly flags: FlagSpec;
}

export interface Command extends About, Runnable {
  readonly words: CommandWords;
  readonly subCommands?: Readonly<Record<string, Runnable>>;
  readonly default?: string;
}

/** Wrong arguments: the message and the command's help go to standard error, exit code 2. */
export class UsageError extends Error {
  override name = "UsageError";
}

/** `-h` where no such flag is declared. */
export class HelpWanted extends UsageError {}

/** The server's address is not one: exit code 4. */
export class UrlError extends Error {
  override name = "UrlError";
}

/** The command looked for faults and found some, which it has printed: exit code 1. */
export class FaultsFound extends Error {
  override name = "FaultsFound";
}

/** The command compared and found differences, which it has printed: exit code 2. */
export class DifferencesFound extends Error {
  override name = "DifferencesFound";
}

/** A failure with more for people to read, printed below the message; JSON output has the message alone. */
export class DetailedError extends Error {
  override name = "DetailedError";
  readonly detail: string;

  constructor(message: string, detail: string, options?: ErrorOptions) {
    super(message, options);
    this.detail = detail;
  }
}

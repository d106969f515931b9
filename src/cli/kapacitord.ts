/** The `kapacitord` commands: run (default), init, config, unit, version, help and downgrade. */

import { existsSync, writeSync } from "node:fs";
import type { BlockList } from "node:net";
import { ConfigError } from "#config/config-error.ts";
import { findConfigFile, readConfigFile, systemErrorText, userRoot } from "#config/find-file.ts";
import { INSTANCES_MAX } from "#config/limits.ts";
import { type LoadedConfig, type LoadOptions, loadConfig } from "#config/load.ts";
import { printConfig } from "#config/print.ts";
import { instanceNumber } from "#config/sections/instance.ts";
import { errorMessage } from "#lib/errors.ts";
import { didYouMean, type Flags, parseArgv, toFlags } from "./arguments/flags.ts";
import { HelpRequested } from "./command.ts";
import type { Prompt } from "./init/questions.ts";
import {
  CONFIG_FLAGS,
  type DaemonFlag,
  flagUsage,
  INIT_FLAGS,
  RUN_FLAGS,
  UNIT_FLAGS,
} from "./kapacitord-flags.ts";
import { ProcessSignals } from "./process/process-signals.ts";
import { programFile } from "./process/program-file.ts";
import type { Environment } from "./process/runtime-environment.ts";

/** The process I/O that commands use. Tests provide their own. */
export interface DaemonShell {
  readonly environment: Environment;
  /** The compiled program; undefined when run from source. */
  readonly executable: string | undefined;
  out(text: string): void;
  err(text: string): void;
  /** Undefined if the session is not interactive. */
  readonly ask?: Prompt | undefined;
}

const processShell: DaemonShell = {
  environment: process.env,
  executable: programFile(),
  out: (text) => writeAll(1, text),
  err: (text) => writeAll(2, text),
  // A getter, because checking stdin is slow and only `init` needs it.
  get ask() {
    if (!process.stdin.isTTY || !process.stdout.isTTY) return undefined;
    return async (...args: Parameters<Prompt>) =>
      (await import("./init/ask.ts")).promptOnTerminal(...args);
  },
};

/** Writes synchronously, and ignores a closed pipe. */
function writeAll(file: number, text: string): void {
  const bytes = Buffer.from(text);
  for (let at = 0; at < bytes.length; ) {
    try {
      at += writeSync(file, bytes, at);
    } catch (error) {
      const code = error instanceof Error && "code" in error ? error.code : "";
      if (code !== "EAGAIN") return;
    }
  }
}

const MAIN_USAGE = `Usage: kapacitord [[command] [arguments]]

The commands are:

    init        write an initial configuration, test the receiver, and start
    config      print the effective configuration
    run         run the daemon (default)
    unit        print or install a systemd unit
    version     print the version
    downgrade   rewrite topic states for older releases (not needed by this program)
    help        show this help

"kapacitord help COMMAND" shows the flags of a command.
`;

const RUN_USAGE = `Usage: kapacitord run [flags]

Runs the daemon.

${flagUsage(RUN_FLAGS)}`;

const INIT_USAGE = `Usage: kapacitord init [flags]

Writes a short configuration, sends a test notification, starts the daemon, and prints the URL of the web UI. On a
terminal it prompts for values that the flags do not give. It replaces an existing configuration only with -force.

${flagUsage(INIT_FLAGS)}
Examples:
  kapacitord init
  kapacitord init -notify https://hooks.slack.com/services/T0000/B0000/XXXX
  kapacitord init -notify you@example.com -mail-server smtp://you@example.com:PASSWORD@smtp.example.com:587
`;

const CONFIG_USAGE = `Usage: kapacitord config [flags]
       kapacitord config -check FILE

Prints the effective configuration, merged from the defaults, the file and the environment.
With -check, it lists every error in FILE with its line and column and exits with code 1, or prints "FILE is valid" and
exits with code 0.

${flagUsage(CONFIG_FLAGS)}`;

const UNIT_USAGE = `Usage: kapacitord unit [flags]

Prints a systemd unit that runs this program as a daemon. With -install, it does what a package does: it creates the user
kapacitor, the directories, a configuration if there is none, and the service, and starts it.

${flagUsage(UNIT_FLAGS)}
Examples:
  sudo kapacitord unit -install
  kapacitord unit | sudo tee /etc/systemd/system/kapacitor.service
  kapacitord unit -instances | sudo tee /etc/systemd/system/kapacitor@.service
`;

const VERSION_USAGE = `Usage: kapacitord version

Prints the version.
`;

/** The texts of help, for the manual. */
export const KAPACITORD_HELP: readonly string[] = [
  MAIN_USAGE,
  INIT_USAGE,
  RUN_USAGE,
  CONFIG_USAGE,
  UNIT_USAGE,
];

interface DaemonCommand {
  readonly flags: readonly DaemonFlag[];
  readonly usage: string;
  /** Resolves with the exit code. */
  run(flags: Flags, shell: DaemonShell): Promise<number>;
}

const COMMANDS: ReadonlyMap<string, DaemonCommand> = new Map([
  ["init", { flags: INIT_FLAGS, usage: INIT_USAGE, run: init }],
  ["config", { flags: CONFIG_FLAGS, usage: CONFIG_USAGE, run: config }],
  ["run", { flags: RUN_FLAGS, usage: RUN_USAGE, run }],
  ["unit", { flags: UNIT_FLAGS, usage: UNIT_USAGE, run: unit }],
  ["version", { flags: [], usage: VERSION_USAGE, run: version }],
]);

/** Runs the daemon's command line; resolves with the exit code. */
export async function runKapacitord(
  args: readonly string[],
  shell: DaemonShell = processShell,
): Promise<number> {
  const [first = "run", ...rest] = args;
  switch (first) {
    case "-h":
    case "-help":
    case "--help":
      shell.out(MAIN_USAGE);
      return 0;
    case "-version":
    case "--version":
      return runKapacitord(["version", ...rest], shell);
    case "help":
      return help(rest, shell);
    case "downgrade":
      shell.err("downgrade: the database has only one format, so there is nothing to rewrite\n");
      return 1;
  }
  if (first.startsWith("-")) return runKapacitord(["run", ...args], shell);
  const command = COMMANDS.get(first);
  if (command === undefined) {
    const names = [...COMMANDS.keys(), "downgrade", "help"];
    const near = /^(re)?start$/.test(first) ? "; did you mean run?" : didYouMean(first, names);
    shell.err(`unknown command ${JSON.stringify(first)}${near}\nRun 'kapacitord help' for usage\n`);
    return 1;
  }
  const flags = readFlags(first, rest, command, shell);
  return flags === undefined ? 1 : command.run(flags, shell);
}

async function help(args: readonly string[], shell: DaemonShell): Promise<number> {
  const [topic] = args;
  if (topic === undefined || topic === "help") {
    shell.out(MAIN_USAGE);
    return 0;
  }
  return runKapacitord([topic, "-h"], shell);
}

/** Returns `undefined` after printing an error or the help. */
function readFlags(
  name: string,
  args: readonly string[],
  { flags, usage }: DaemonCommand,
  shell: DaemonShell,
): Flags | undefined {
  const spec = Object.fromEntries(flags.map((flag) => [flag.name, flag.kind]));
  const hidden = flags.flatMap((flag) => (flag.hidden === true ? [flag.name] : []));
  try {
    return toFlags(parseArgv(args, spec, "first", hidden), spec);
  } catch (error) {
    const message = errorMessage(error);
    // The last line and the exit code match upstream's, for scripts.
    if (error instanceof HelpRequested) shell.out(`${usage}\n`);
    else shell.err(`${message}\n${usage}\n`);
    shell.err(`${name}: ${message}\n`);
    return undefined;
  }
}

async function version(_flags: Flags, shell: DaemonShell): Promise<number> {
  const { ORIGIN, PLATFORM, VERSION } = await import("#daemon/process/version.ts");
  shell.out(`Kapacitor ${PLATFORM} version ${VERSION} ${ORIGIN}\n`);
  return 0;
}

async function init(flags: Flags, shell: DaemonShell): Promise<number> {
  const given = flags.rest[0];
  if (given !== undefined) return fail(shell, "init", `unexpected argument ${quoted(given)}`);
  const { initialise } = await import("./init/init.ts");
  return initialise(flags, shell);
}

async function unit(flags: Flags, shell: DaemonShell): Promise<number> {
  const { unit, UnitError } = await import("./host/unit.ts");
  try {
    shell.out(unit(flags, shell.executable));
    return 0;
  } catch (error) {
    if (error instanceof UnitError) return fail(shell, "unit", error.message);
    throw error;
  }
}

const quoted = (text: string): string => JSON.stringify(text);

async function config(flags: Flags, shell: DaemonShell): Promise<number> {
  const checked = flags.text("check");
  if (checked !== undefined) return check(checked, flags, shell);
  try {
    const path = findConfigFile(flags.text("config"), shell.environment);
    if (path !== undefined) shell.err(`Merging with configuration at: ${path}\n`);
    const { config } = load(flags, path, { shell, rooted: true });
    shell.out(printConfig(config));
    return 0;
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    for (const { message } of error.errors) shell.err(`config: ${message}\n`);
    return 1;
  }
}

/**
 * `config -check`: prints the errors that would prevent startup, and the warnings that startup
 * would log.
 */
async function check(path: string, flags: Flags, shell: DaemonShell): Promise<number> {
  const { preflightErrors } = await import("#daemon/preflight.ts");
  const { endpointTemplateWarnings } = await import("#daemon/endpoint-templates.ts");
  try {
    const { config, notes } = load(flags, path, {
      shell,
      rooted: false,
      validate: preflightErrors,
    });
    for (const note of [...notes, ...endpointTemplateWarnings(config.httppost)])
      shell.err(`note: ${note}\n`);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    for (const { brief } of error.errors) shell.err(`${brief}\n`);
    return 1;
  }
  shell.out(`${path} is valid\n`);
  return 0;
}

/** With `rooted`, default paths are under the user's directory instead of the working directory. */
function load(
  flags: Flags,
  path: string | undefined,
  options: {
    readonly shell: DaemonShell;
    readonly rooted: boolean;
    readonly validate?: NonNullable<LoadOptions["validate"]>;
  },
): LoadedConfig {
  const { environment } = options.shell;
  const given = ["hostname", "log-file", "log-level", "instance"].map((name) => flags.text(name));
  const [hostname, logFile, logLevel, number] = given;
  const instance = number === undefined ? undefined : instanceNumber(number);
  if (number !== undefined && instance === undefined) {
    const expected = `-instance: expected a number from 1 to ${INSTANCES_MAX}`;
    throw new ConfigError(`${expected}, found ${quoted(number)}`);
  }
  return loadConfig({
    environment,
    exists: existsSync,
    ...(options.validate === undefined ? {} : { validate: options.validate }),
    ...(path === undefined ? {} : { file: readConfigFile(path) }),
    ...(path === undefined || options.rooted ? { root: userRoot(environment) } : {}),
    flags: {
      ...(hostname === undefined ? {} : { hostname }),
      ...(logFile === undefined ? {} : { logFile }),
      ...(logLevel === undefined ? {} : { logLevel }),
      ...(instance === undefined ? {} : { instance }),
    },
  });
}

async function run(flags: Flags, shell: DaemonShell): Promise<number> {
  if (flags.rest.length > 0)
    return fail(shell, "run", `unexpected argument ${quoted(flags.rest[0] ?? "")}`);
  for (const name of ["cpuprofile", "memprofile"])
    if (flags.text(name) !== undefined)
      return fail(
        shell,
        "run",
        `-${name} is not available; set BUN_OPTIONS=--${name === "cpuprofile" ? "cpu" : "heap"}-prof`,
      );
  let blocked: BlockList | undefined;
  const cidrs = flags.text("blacklist-cidrs");
  if (cidrs !== undefined) {
    const { parseCidrs } = await import("#daemon/adapters/cidrs.ts");
    try {
      blocked = parseCidrs(cidrs);
    } catch (error) {
      return fail(shell, "run", `flag error: improper CIDRs: ${errorMessage(error)}`);
    }
  }
  const handlers = (flags.text("disable-handlers") ?? "").split(",").map((kind) => kind.trim());
  const disabled = new Set(handlers.filter((kind) => kind !== ""));
  return start(flags, shell, { blocked, disabled });
}

function fail(shell: DaemonShell, command: "run" | "init" | "unit", message: string): number {
  for (const line of message.split("\n")) shell.err(`${command}: ${line}\n`);
  return 1;
}

interface Limits {
  readonly blocked: BlockList | undefined;
  readonly disabled: ReadonlySet<string>;
}

async function start(flags: Flags, shell: DaemonShell, limits: Limits): Promise<number> {
  const signals = new ProcessSignals();
  const [{ BANNER, startupLine }, { systemClock, SystemRandom }, { writePidFile }] =
    await Promise.all([
      import("#daemon/process/banner.ts"),
      import("#daemon/process/system.ts"),
      import("#daemon/process/pid-file.ts"),
    ]);
  shell.out(BANNER);
  let removePidFile = (): void => {};
  const pidPath = flags.text("pidfile");
  if (pidPath !== undefined && pidPath !== "") {
    try {
      removePidFile = writePidFile(pidPath, process.pid);
    } catch (error) {
      return fail(shell, "run", `write pid file: ${systemErrorText(error, pidPath)}`);
    }
  }
  const path = findConfigFile(flags.text("config"), shell.environment);
  const using =
    path === undefined
      ? "No configuration provided, using default settings"
      : `Using configuration at: ${path}`;
  shell.err(`${startupLine(systemClock.now().ms, using)}\n`);
  const { preflightErrors } = await import("#daemon/preflight.ts");
  const read = (): LoadedConfig =>
    load(flags, path, { shell, rooted: false, validate: preflightErrors });
  let loaded: LoadedConfig;
  try {
    loaded = read();
  } catch (error) {
    if (error instanceof ConfigError) return fail(shell, "run", error.message);
    throw error;
  }
  const { serve } = await import("./kapacitord-serve.ts");
  return serve(loaded, {
    shell,
    clock: systemClock,
    random: new SystemRandom(),
    configPath: path,
    reread: read,
    removePidFile,
    signals,
    isInstance: flags.text("instance") !== undefined,
    ...limits,
  });
}

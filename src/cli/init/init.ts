/**
 * `kapacitord init`: writes a configuration, tests the receiver and starts the daemon.
 *
 * On a terminal, it prompts for values that the flags do not give. The test notification is sent
 * before the file is written, so that a mistyped URL can be corrected.
 */

import { existsSync } from "node:fs";
import { hostname } from "node:os";
import type { DaemonConfig } from "#config/daemon-config.ts";
import { loadConfig } from "#config/load.ts";
import { splitAtPort } from "#lib/host-port.ts";
import type { Flags } from "../arguments/flags.ts";
import type { Environment } from "../process/runtime-environment.ts";
import { execDaemon, isPid1, type StartOptions, startDaemon } from "./begin-daemon.ts";
import { type ConfigTarget, findConfigTarget, writeConfig } from "./config-place.ts";
import { initialConfig } from "./first-config.ts";
import {
  type Answers,
  answersOf,
  askInfluxdb,
  askReceiver,
  askWhetherShared,
  Interrupted,
  type PartialAnswers,
  type Prompt,
} from "./questions.ts";
import { InitError } from "./receiver.ts";

export interface InitShell {
  readonly environment: Environment;
  out(text: string): void;
  err(text: string): void;
  /** Undefined if the session is not interactive. */
  readonly ask?: Prompt | undefined;
}

/** Resolves with the exit code. */
export async function initialise(flags: Flags, shell: InitShell): Promise<number> {
  try {
    return await run(flags, shell);
  } catch (error) {
    if (!(error instanceof InitError || error instanceof Interrupted)) throw error;
    shell.err(`init: ${error.message}\n`);
    return 1;
  }
}

async function run(flags: Flags, shell: InitShell): Promise<number> {
  const { environment } = shell;
  const target = findConfigTarget(flags.text("config"), environment);
  const exists = target.text !== undefined && !target.isPackageDefault;
  const shouldStart = !flags.isSet("no-start");
  // A restarted container runs the same command again.
  if (exists && isPid1() && shouldStart) {
    shell.out(`using the existing ${target.path}\n`);
    execDaemon(await startOptionsOf(target, target.text ?? "", shell));
  }
  if (exists && !flags.isSet("force")) {
    throw new InitError(
      `${target.path} already exists; use -force to replace it and keep the current file as ${target.path}.old`,
    );
  }
  const { text, config } = await resolveConfig(flags, target, shell);
  writeConfig(target, text, config.data_dir);
  shell.out(`wrote ${target.path}\n`);
  if (!shouldStart) return 0;
  const startOptions = await startOptionsOf(target, text, shell);
  if (isPid1()) execDaemon(startOptions);
  const { isRunning, message } = await startDaemon(startOptions);
  (isRunning ? shell.out : shell.err)(`${message}\n`);
  if (!isRunning) return 1;
  shell.out(`${webUiUrl(config)} is the web UI, which shows firing alerts and who was notified\n`);
  return 0;
}

interface ResolvedConfig {
  readonly text: string;
  readonly config: DaemonConfig;
}

/**
 * Builds the configuration from flags and prompts, repeating them until the test notification
 * succeeds.
 */
async function resolveConfig(
  flags: Flags,
  target: ConfigTarget,
  shell: InitShell,
): Promise<ResolvedConfig> {
  const { ask } = shell;
  let given = answersFromFlags(flags);
  const isPrompted = given.notify === undefined && ask !== undefined;
  for (;;) {
    if (ask !== undefined) given = await promptForMissing(given, ask, shell.err);
    const answers = answersOf(given);
    const text = initialConfig({ ...target.dataPaths, ...answers });
    const config = configOf(target.path, text, shell.environment);
    const failure = flags.isSet("no-test") ? undefined : await testReceiver(answers, config, shell);
    if (failure === undefined) return { text, config };
    if (!isPrompted)
      throw new InitError(`${failure}; nothing was written. Use -no-test to skip the test`);
    shell.err(`${failure}\n`);
    given = { ...given, notify: undefined, mailServer: undefined };
  }
}

function answersFromFlags(flags: Flags): PartialAnswers {
  return {
    notify: flags.text("notify"),
    mailServer: flags.text("mail-server"),
    influxdb: flags.text("influxdb"),
    // In a container, the published ports control access.
    isShared: flags.isSet("network") || isPid1() || undefined,
  };
}

async function promptForMissing(
  given: PartialAnswers,
  ask: Prompt,
  say: (text: string) => void,
): Promise<PartialAnswers> {
  const receiver = given.notify === undefined ? await askReceiver(ask, say) : {};
  const influxdb = given.influxdb ?? (await askInfluxdb(ask, say));
  const isShared = given.isShared ?? (await askWhetherShared(ask));
  return { ...given, ...receiver, influxdb, isShared };
}

function configOf(path: string, text: string, environment: Environment): DaemonConfig {
  return loadConfig({ file: { path, text }, environment, exists: existsSync }).config;
}

/** Sends a test message to the receiver. Resolves to the reason when that fails. */
async function testReceiver(
  { receiver }: Answers,
  config: DaemonConfig,
  shell: InitShell,
): Promise<string | undefined> {
  if (receiver === undefined) return undefined;
  const { tryReceiver } = await import("#daemon/offline/try-receiver.ts");
  const failure = await tryReceiver(config, receiver.kind);
  if (failure !== undefined) return `the test notification to ${receiver.kind} failed: ${failure}`;
  shell.out(`${receiver.kind} accepted a test notification\n`);
  return undefined;
}

async function startOptionsOf(
  { path }: ConfigTarget,
  text: string,
  { environment }: InitShell,
): Promise<StartOptions> {
  const { thisProgram } = await import("#daemon/process/this-program.ts");
  const config = configOf(path, text, environment);
  const { port, scheme } = listenerOf(config);
  const url = `${scheme}://localhost:${port}`;
  return { program: thisProgram(), path, dataDir: config.data_dir, url, environment };
}

function listenerOf({ http }: DaemonConfig) {
  const address = http["bind-address"];
  const port = splitAtPort(address)?.port ?? address;
  const isLocal = /^(127\.|localhost:|\[::1\])/.test(address);
  return { port, isLocal, scheme: http["https-enabled"] ? "https" : "http" };
}

function webUiUrl(config: DaemonConfig): string {
  const { port, isLocal, scheme } = listenerOf(config);
  return `${scheme}://${isLocal ? "localhost" : hostname()}:${port}/`;
}

/**
 * `kapacitord init`: from an installed program to one that runs and notifies somebody.
 *
 * On a terminal, `init` asks for everything that the flags leave open. The receiver gets a test message before anything is
 * written, so that a mistyped address costs one more try and no file.
 */

import { existsSync } from "node:fs";
import { hostname } from "node:os";
import type { DaemonConfig } from "#config/daemon-config.ts";
import { loadConfig } from "#config/load.ts";
import { splitAtPort } from "#lib/host-port.ts";
import type { Flags } from "../arguments/flags.ts";
import type { Environment } from "../process/runtime-environment.ts";
import { type Beginning, becomeDaemon, beginDaemon, isFirstProcess } from "./begin-daemon.ts";
import { type ConfigPlace, configPlace, writeConfig } from "./config-place.ts";
import { firstConfig } from "./first-config.ts";
import {
  type Answers,
  type Ask,
  answersOf,
  askReceiver,
  askSource,
  askWhetherShared,
  type Given,
  Interrupted,
} from "./questions.ts";
import { AnswerError } from "./receiver.ts";

export interface InitShell {
  readonly environment: Environment;
  out(text: string): void;
  err(text: string): void;
  /** Absent where nobody is there to answer. */
  readonly ask?: Ask | undefined;
}

/** Resolves with the exit code. */
export async function initialise(flags: Flags, shell: InitShell): Promise<number> {
  try {
    return await run(flags, shell);
  } catch (error) {
    if (!(error instanceof AnswerError || error instanceof Interrupted)) throw error;
    shell.err(`init: ${error.message}\n`);
    return 1;
  }
}

async function run(flags: Flags, shell: InitShell): Promise<number> {
  const { environment } = shell;
  const place = configPlace(flags.text("config"), environment);
  const isThere = place.text !== undefined && !place.isUntouched;
  const isBegun = !flags.isSet("no-start");
  // A container is started with the same words again.
  if (isThere && isFirstProcess() && isBegun) {
    shell.out(`${place.path} is there and stays as it is\n`);
    becomeDaemon(await beginningOf(place, place.text ?? "", shell));
  }
  if (isThere && !flags.isSet("force")) {
    throw new AnswerError(
      `${place.path} is there already; -force writes it anew and keeps this one as ${place.path}.old`,
    );
  }
  const { text, config } = await settled(flags, place, shell);
  writeConfig(place, text, config.data_dir);
  shell.out(`${place.path} is written\n`);
  if (!isBegun) return 0;
  const beginning = await beginningOf(place, text, shell);
  if (isFirstProcess()) becomeDaemon(beginning);
  const { isRunning, said } = await beginDaemon(beginning);
  (isRunning ? shell.out : shell.err)(`${said}\n`);
  if (!isRunning) return 1;
  shell.out(`${pageOf(config)} shows in a browser what is wrong and who was notified\n`);
  return 0;
}

interface Settled {
  readonly text: string;
  readonly config: DaemonConfig;
}

/** The configuration that flags and answers give, whose receiver has taken a message. */
async function settled(flags: Flags, place: ConfigPlace, shell: InitShell): Promise<Settled> {
  const { ask } = shell;
  let given = givenBy(flags);
  const isAsked = given.notify === undefined && ask !== undefined;
  for (;;) {
    if (ask !== undefined) given = await completed(given, ask, shell.err);
    const answers = answersOf(given);
    const text = firstConfig({ ...place.kept, ...answers });
    const config = configOf(place.path, text, shell.environment);
    const problem = flags.isSet("no-test") ? undefined : await problemOf(answers, config, shell);
    if (problem === undefined) return { text, config };
    if (!isAsked)
      throw new AnswerError(`${problem}; nothing was written, -no-test writes it all the same`);
    shell.err(`${problem}\n`);
    given = { ...given, notify: undefined, mailServer: undefined };
  }
}

function givenBy(flags: Flags): Given {
  return {
    notify: flags.text("notify"),
    mailServer: flags.text("mail-server"),
    influxdb: flags.text("influxdb"),
    // A container's published ports say who reaches it.
    isShared: flags.isSet("network") || isFirstProcess() || undefined,
  };
}

async function completed(given: Given, ask: Ask, say: (text: string) => void): Promise<Given> {
  const receiver = given.notify === undefined ? await askReceiver(ask, say) : {};
  const influxdb = given.influxdb ?? (await askSource(ask, say));
  const isShared = given.isShared ?? (await askWhetherShared(ask));
  return { ...given, ...receiver, influxdb, isShared };
}

function configOf(path: string, text: string, environment: Environment): DaemonConfig {
  return loadConfig({ file: { path, text }, environment, exists: existsSync }).config;
}

/** Sends a test message to the receiver. Resolves to the reason when that fails. */
async function problemOf(
  { receiver }: Answers,
  config: DaemonConfig,
  shell: InitShell,
): Promise<string | undefined> {
  if (receiver === undefined) return undefined;
  const { tryReceiver } = await import("#daemon/offline/try-receiver.ts");
  const problem = await tryReceiver(config, receiver.kind);
  if (problem !== undefined) return `${receiver.kind} did not take a test message: ${problem}`;
  shell.out(`${receiver.kind} accepted a test message\n`);
  return undefined;
}

async function beginningOf(
  { path }: ConfigPlace,
  text: string,
  { environment }: InitShell,
): Promise<Beginning> {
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

function pageOf(config: DaemonConfig): string {
  const { port, isLocal, scheme } = listenerOf(config);
  return `${scheme}://${isLocal ? "localhost" : hostname()}:${port}/`;
}

/** Generates man pages from the help of the commands. */

import { COMMANDS } from "#cli/commands/registry.ts";
import { type CliEnvironment, processEnvironment } from "#cli/environment.ts";
import { runKapacitor } from "#cli/kapacitor.ts";
import { runKapacitorctl } from "#cli/kapacitorctl.ts";
import { runKapacitord } from "#cli/kapacitord.ts";

export interface ManPage {
  /** The page's path, such as `man1/kapacitor.1`. */
  readonly name: string;
  readonly text: string;
}

interface Section {
  readonly title: string;
  readonly text: string;
}

export async function manPages(version: string): Promise<readonly ManPage[]> {
  const page = async (
    [name, part, summary]: readonly [string, number, string],
    help: (words: readonly string[]) => Promise<string>,
    topics: readonly string[],
  ): Promise<ManPage> => {
    const sections = await Promise.all(
      topics.map(async (topic) => ({ title: topic, text: await help(["help", topic]) })),
    );
    const usage = { title: "SYNOPSIS", text: await help(["-h"]) };
    const head = `.TH ${name.toUpperCase()} ${part} "" "kapacitor ${version}"\n.SH NAME\n${name} \\- ${summary}\n`;
    const text = head + [usage, ...sections].map(shown).join("");
    return { name: `man${part}/${name}.${part}`, text };
  };
  const commands = COMMANDS.filter(({ hidden }) => hidden !== true).map(({ name }) => name);
  return Promise.all([
    page(["kapacitor", 1, "define tasks, and see what they do"], output(runKapacitor), commands),
    page(["kapacitorctl", 1, "the members of a cluster"], output(runKapacitorctl), CTL_TOPICS),
    page(["kapacitord", 8, "alerting on time series"], daemonOutput, [
      "init",
      "run",
      "config",
      "unit",
    ]),
  ]);
}

const CTL_TOPICS = ["member", "doctor", "topic"];

/** Created once, because it listens to this process's streams. */
let environment: CliEnvironment | undefined;

function output(program: (words: readonly string[], around: CliEnvironment) => Promise<number>) {
  environment ??= processEnvironment();
  const around = environment;
  return async (words: readonly string[]): Promise<string> => {
    let text = "";
    const out = (more: string): void => {
      text += more;
    };
    await program(words, { ...around, out });
    return text;
  };
}

async function daemonOutput(words: readonly string[]): Promise<string> {
  let text = "";
  await runKapacitord(words, {
    environment: {},
    executable: undefined,
    out: (more) => {
      text += more;
    },
    err: () => {},
  });
  return text;
}

/** The help is already formatted. Lines must not start with a roff control character. */
function shown({ title, text }: Section): string {
  const lines = text.trimEnd().replaceAll("\\", "\\e").replaceAll("-", "\\-").split("\n");
  const safe = lines.map((line) => (/^[.']/.test(line) ? `\\&${line}` : line)).join("\n");
  return `.SH ${title.toUpperCase()}\n.nf\n${safe}\n.fi\n`;
}

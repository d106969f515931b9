/**
 * Runs a manual page as a reader would: writes its files, runs its commands in one shell, and
 * compares their output.
 *
 * A block whose fence names a file (`toml kapacitor.conf`) is written to that file, or added to it
 * if the block has `# …` for the existing lines. `console` blocks hold commands after `$ ` and their
 * output, in which `…` matches anything. Addresses are replaced with those of the page's test servers.
 */

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { EXISTING_LINES } from "./extend-yaml.ts";

export interface Surroundings {
  readonly directory: string;
  readonly environment: Readonly<Record<string, string>>;
  /**
   * Pairs of a documented address and its replacement, such as `localhost:9092` and
   * `127.0.0.1:12345`.
   */
  readonly addresses: readonly (readonly [printed: string, actual: string])[];
}

export interface Command {
  readonly text: string;
  readonly printed: string;
  readonly expected: string;
  /** The exit code. */
  readonly code: number;
}

/** A command and its output, as a page prints them. */
type Typed = Pick<Command, "text" | "expected">;

type Step = { readonly file: string; readonly text: string } | { readonly commands: string };

export function stepsOf(page: string): readonly Step[] {
  return [...page.matchAll(/^( *)```(\w*) ?(\S*)\n([\s\S]*?)^\1```$/gm)].flatMap(
    ([, indent = "", kind = "", file = "", block = ""]): Step[] => {
      // Blocks inside list items are indented.
      const text = block.replace(new RegExp(`^${indent}`, "gm"), "");
      if (kind === "console") return [{ commands: text }];
      if (/^\$ /m.test(text)) throw new Error(`a block with commands is no \`console\`:\n${text}`);
      return file === "" ? [] : [{ file, text }];
    },
  );
}

/** Matches external URLs. The page's own addresses have already been replaced. */
const ELSEWHERE = /\bhttps?:\/\/(?!(\w+:\$\w+@)?127\.0\.0\.1[:/]|\$)[^\s'"]+/;

const EXTEND = `'${process.execPath}' '${join(import.meta.dir, "extend-yaml.ts")}'`;

/** Between the outputs of commands. */
const MARK = "\u001e";
/** Between an output and the exit code. */
const CODE = "\u001f";

export async function runPage(
  page: string,
  { directory, environment, addresses }: Surroundings,
): Promise<readonly Command[]> {
  const here = (text: string): string => {
    const changed = addresses.reduce((all, [from, to]) => all.replaceAll(from, to), text);
    const elsewhere = ELSEWHERE.exec(changed)?.[0];
    if (elsewhere !== undefined) throw new Error(`the page would ask ${elsewhere}`);
    return changed;
  };
  const printed = (text: string): string =>
    addresses.reduce((all, [from, to]) => all.replaceAll(to, from), text);
  mkdirSync(directory, { recursive: true });
  const typed: Typed[] = [];
  const lines = ["exec 2>&1", `trap 'kill $(jobs -p) ${BEGUN} 2>/dev/null; wait' EXIT`];
  for (const step of stepsOf(page)) {
    if ("file" in step) {
      const copy = `.page/${lines.length}`;
      await Bun.write(join(directory, copy), here(step.text));
      const write = step.text.includes(EXISTING_LINES) ? EXTEND : "install -D -m 644";
      lines.push(`${write} '${copy}' '${step.file}'`);
      continue;
    }
    for (const { text, expected } of commandsOf(step.commands)) {
      typed.push({ text, expected });
      lines.push(here(text));
      lines.push("code=$?");
      // Waits for the daemon, which would be up before a person types the next command.
      if (text.startsWith("kapacitord")) lines.push(UP);
      lines.push(`printf '${CODE}%s${MARK}' $code`);
    }
  }
  await Bun.write(join(directory, "page.sh"), `${lines.join("\n")}\n`);
  const shell = Bun.spawn(["bash", "page.sh"], {
    cwd: directory,
    env: environment,
    stdin: "ignore",
    stdout: "pipe",
    stderr: "inherit",
  });
  const outputs = printed(await new Response(shell.stdout).text()).split(MARK);
  await shell.exited;
  return typed.map((command, i) => {
    const [said = "", code = "-1"] = (outputs[i] ?? "").split(CODE);
    return { ...command, printed: said.trimEnd(), code: Number(code) };
  });
}

/** The daemon that `init` has left in the background. */
const BEGUN = "$(cat ~/.kapacitor/kapacitord.pid)";

const UP =
  'until [ $code != 0 ] || curl -s -o /dev/null "$KAPACITOR_URL/kapacitor/v1/ping"; do sleep 0.05; done';

export function commandsOf(text: string): readonly Typed[] {
  return text
    .split(/^\$ /m)
    .slice(1)
    .map((part) => {
      const [, command = "", expected = ""] = /^((?:.*\\\n)*.*)\n?([\s\S]*)$/.exec(part) ?? [];
      return { text: command, expected: expected.trimEnd() };
    });
}

/** True if the output matches the page, ignoring trailing spaces and the daemon's own output. */
export function matchesPage({ text, printed, expected }: Omit<Command, "code">): boolean {
  if (text.endsWith("&")) return true;
  const trimmed = printed.replace(/[ \t\r]+$/gm, "");
  const pattern = expected
    .replace(/… +/g, "… ")
    .split("…")
    .map((part) => part.replace(/[.*+?^${}()|[\]\\]/g, "\\$&").replace(/^ /, " +"))
    .join("[^]*?");
  return new RegExp(`^${pattern}$`).test(trimmed);
}

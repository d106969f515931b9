/**
 * Flags as Go programs take them: `-x v`, `-x=v`, `--x v`, `--x=v`; booleans `-x` or `-x=false`.
 *
 * citty reads command lines. Before that, the flags are checked here and put into citty's spelling, once for each line. The error
 * texts begin as those that Go users know, because scripts and people look for them.
 */

import { type ArgsDef, type ParsedArgs, parseArgs } from "citty";
import { parseGoBool } from "#config/go-values.ts";
import { nearestName } from "#lib/did-you-mean.ts";
import { HelpWanted, UsageError } from "../command.ts";

/** A `list` may be given several times and keeps all values; the others keep the last. */
export type FlagKind = "text" | "boolean" | "list";

export type FlagSpec = Readonly<Record<string, FlagKind>>;

export interface Flags {
  /** The last value given, or `undefined`. */
  text(name: string): string | undefined;
  /** False when not given. */
  isSet(name: string): boolean;
  /** All values given, in order. */
  list(name: string): readonly string[];
  /** The words that are no flags. */
  readonly rest: readonly string[];
}

/** A command line whose flags are known to be right. */
export interface Line {
  /** By name; the values of a list with `NEXT` between them. */
  readonly flags: ReadonlyMap<string, string>;
  readonly words: readonly string[];
}

/** No argument of a program holds it. */
const NEXT = "\0";

const FLAG = /^--?([^-=][^=]*)(?:=(.*))?$/s;

/**
 * Takes flags and words apart. Throws `UsageError` for an unknown flag, a missing value or a bad boolean.
 *
 * `place`: flags end at the first word, or they may stand between the words, too. They always end at a `--`. `hidden` flags are
 * not proposed.
 */
export function readLine(
  args: readonly string[],
  spec: FlagSpec,
  place: "first" | "anywhere",
  hidden: readonly string[] = [],
): Line {
  const flags = new Map<string, string>();
  const words: string[] = [];
  let at = 0;
  while (at < args.length && (place === "anywhere" || words.length === 0)) {
    const word = args[at++] ?? "";
    if (word === "--") break;
    if (word === "-" || !word.startsWith("-")) {
      words.push(word);
      continue;
    }
    const [, name, inline] = FLAG.exec(word) ?? [];
    if (name === undefined) throw new UsageError(`bad flag syntax: ${word}`);
    const kind = Object.hasOwn(spec, name) ? spec[name] : undefined;
    if (kind === undefined) {
      throw unknownFlag(
        name,
        Object.keys(spec).filter((known) => !hidden.includes(known)),
      );
    }
    const value = inline ?? (kind === "boolean" ? "true" : args[at++]);
    if (value === undefined) throw new UsageError(`flag needs an argument: -${name}`);
    const before = kind === "list" ? flags.get(name) : undefined;
    const read = kind === "boolean" ? readBoolean(name, value) : value;
    flags.set(name, before === undefined ? read : before + NEXT + read);
  }
  return { flags, words: [...words, ...args.slice(at)] };
}

function readBoolean(name: string, value: string): string {
  const isOn = parseGoBool(value);
  if (isOn !== undefined) return String(isOn);
  throw new UsageError(`invalid boolean value ${JSON.stringify(value)} for -${name}: parse error`);
}

export function unknownFlag(name: string, known: readonly string[]): UsageError {
  if (name === "h" || name === "help") return new HelpWanted("flag: help requested");
  return new UsageError(unknownFlagText(name, known));
}

/** Begins with the words of Go's flag package. */
export function unknownFlagText(name: string, known: readonly string[]): string {
  return `flag provided but not defined: -${name}${meant(name, known, "-")}`;
}

/** `; did you mean …?` when a name was nearly right, or is the beginning of only one. */
export function meant(name: string, known: readonly string[], mark = ""): string {
  if (name.length < 2) return "";
  const [begun, another] = known.filter((each) => each.startsWith(name));
  const near = nearestName(name, known) ?? (another === undefined ? begun : undefined);
  return near === undefined ? "" : `; did you mean ${mark}${near}?`;
}

/** Flags as citty declares them. */
export function cittyArgs(spec: FlagSpec): ArgsDef {
  return Object.fromEntries(
    Object.entries(spec).map(([name, kind]) => [
      cittyName(name),
      { type: kind === "boolean" ? "boolean" : "string" },
    ]),
  );
}

/** The line as citty reads it. */
export function cittyWords({ flags, words }: Line): string[] {
  return [...[...flags].map(([name, value]) => `--${cittyName(name)}=${value}`), "--", ...words];
}

/** citty reads `--no-x` as "not x". */
const cittyName = (name: string): string =>
  name.replace(/-(.)/g, (_, next: string) => next.toUpperCase());

/** The flags that citty has read. */
export function flagsIn(args: ParsedArgs): Flags {
  const text = (name: string): string | undefined => {
    const value: unknown = args[cittyName(name)];
    return value === undefined ? undefined : String(value);
  };
  return {
    text,
    isSet: (name) => text(name) === "true",
    list: (name) => text(name)?.split(NEXT) ?? [],
    rest: args._,
  };
}

/** The flags of a line that no command reads. */
export function parsed(line: Line, spec: FlagSpec): Flags {
  return flagsIn(parseArgs(cittyWords(line), cittyArgs(spec)));
}

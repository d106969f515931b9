/**
 * Go-style flags: `-x v`, `-x=v`, `--x v`, `--x=v`, and for booleans `-x` or `-x=false`.
 *
 * Flags are validated here and then translated to citty's syntax. Error messages begin like those
 * of Go's flag package, because scripts match on them.
 */

import { type ArgsDef, type ParsedArgs, parseArgs } from "citty";
import { parseGoBool } from "#config/go-values.ts";
import { nearestName } from "#lib/did-you-mean.ts";
import { HelpRequested, UsageError } from "../command.ts";

/** A `list` flag is repeatable and keeps all values. Other flags keep the last value. */
export type FlagKind = "text" | "boolean" | "list";

export type FlagSpec = Readonly<Record<string, FlagKind>>;

export interface Flags {
  /** The last value given, or `undefined`. */
  text(name: string): string | undefined;
  /** False when not given. */
  isSet(name: string): boolean;
  /** All values given, in order. */
  list(name: string): readonly string[];
  /** The positional arguments. */
  readonly rest: readonly string[];
}

/** A command line whose flags have been validated. */
export interface ParsedArgv {
  /** By name. The values of a list are joined with `LIST_SEPARATOR`. */
  readonly flags: ReadonlyMap<string, string>;
  readonly positionals: readonly string[];
}

/** NUL cannot occur in a program argument. */
const LIST_SEPARATOR = "\0";

const FLAG = /^--?([^-=][^=]*)(?:=(.*))?$/s;

/**
 * Separates flags from positionals. Throws `UsageError` for an unknown flag, a missing value or an
 * invalid boolean.
 *
 * With `"first"`, flags end at the first positional. They always end at `--`. `hidden` flags are
 * never suggested.
 */
export function parseArgv(
  args: readonly string[],
  spec: FlagSpec,
  flagPosition: "first" | "anywhere",
  hidden: readonly string[] = [],
): ParsedArgv {
  const flags = new Map<string, string>();
  const positionals: string[] = [];
  let at = 0;
  while (at < args.length && (flagPosition === "anywhere" || positionals.length === 0)) {
    const arg = args[at++] ?? "";
    if (arg === "--") break;
    if (arg === "-" || !arg.startsWith("-")) {
      positionals.push(arg);
      continue;
    }
    const [, name, inline] = FLAG.exec(arg) ?? [];
    if (name === undefined) throw new UsageError(`bad flag syntax: ${arg}`);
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
    flags.set(name, before === undefined ? read : before + LIST_SEPARATOR + read);
  }
  return { flags, positionals: [...positionals, ...args.slice(at)] };
}

function readBoolean(name: string, value: string): string {
  const isOn = parseGoBool(value);
  if (isOn !== undefined) return String(isOn);
  throw new UsageError(`invalid boolean value ${JSON.stringify(value)} for -${name}: parse error`);
}

export function unknownFlag(name: string, known: readonly string[]): UsageError {
  if (name === "h" || name === "help") return new HelpRequested("flag: help requested");
  return new UnknownFlagError(name, known);
}

export class UnknownFlagError extends UsageError {
  readonly flag: string;
  readonly known: readonly string[];

  constructor(flag: string, known: readonly string[]) {
    super(unknownFlagText(flag, known));
    this.flag = flag;
    this.known = known;
  }
}

/** The message begins like that of Go's flag package. */
export function unknownFlagText(name: string, known: readonly string[]): string {
  return `flag provided but not defined: -${name}${didYouMean(name, known, "-")}`;
}

/**
 * Returns `; did you mean …?` for a near match or a unique prefix, and otherwise an empty string.
 */
export function didYouMean(name: string, known: readonly string[], mark = ""): string {
  if (name.length < 2) return "";
  const [prefixMatch, another] = known.filter((each) => each.startsWith(name));
  const near = nearestName(name, known) ?? (another === undefined ? prefixMatch : undefined);
  return near === undefined ? "" : `; did you mean ${mark}${near}?`;
}

/** Converts a flag spec to citty's argument definitions. */
export function cittyArgs(spec: FlagSpec): ArgsDef {
  return Object.fromEntries(
    Object.entries(spec).map(([name, kind]) => [
      cittyName(name),
      { type: kind === "boolean" ? "boolean" : "string" },
    ]),
  );
}

/** Converts a command line to citty's syntax. */
export function cittyArgv({ flags, positionals }: ParsedArgv): string[] {
  return [
    ...[...flags].map(([name, value]) => `--${cittyName(name)}=${value}`),
    "--",
    ...positionals,
  ];
}

/** Camel case prevents citty from reading `--no-x` as the negation of `x`. */
const cittyName = (name: string): string =>
  name.replace(/-(.)/g, (_, next: string) => next.toUpperCase());

/** Wraps citty's parse result. */
export function flagsIn(args: ParsedArgs): Flags {
  const text = (name: string): string | undefined => {
    const value: unknown = args[cittyName(name)];
    return value === undefined ? undefined : String(value);
  };
  return {
    text,
    isSet: (name) => text(name) === "true",
    list: (name) => text(name)?.split(LIST_SEPARATOR) ?? [],
    rest: args._,
  };
}

/** Parses flags without running a command. */
export function toFlags(line: ParsedArgv, spec: FlagSpec): Flags {
  return flagsIn(parseArgs(cittyArgv(line), cittyArgs(spec)));
}

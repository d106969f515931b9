/** Flags are parsed like Go's `flag` package. */

import { describe, expect, test } from "bun:test";
import { type FlagSpec, type Flags, parseArgv, toFlags } from "#cli/arguments/flags.ts";
import { HelpRequested, UsageError } from "#cli/command.ts";
import { CONFIG_FLAGS, flagUsage } from "#cli/kapacitord-flags.ts";

const SPEC: FlagSpec = {
  config: "text",
  v: "boolean",
  dbrp: "list",
  secret: "text",
  "no-reload": "boolean",
};

const read = (words: readonly string[], place: "first" | "anywhere" = "first"): Flags =>
  toFlags(parseArgv(words, SPEC, place, ["secret"]), SPEC);

const found = (flags: Flags) => ({
  config: flags.text("config"),
  v: flags.isSet("v"),
  dbrp: flags.list("dbrp"),
  rest: flags.rest,
});

describe("accepted", () => {
  test.each<[string[], Partial<ReturnType<typeof found>>]>([
    [["-config", "a"], { config: "a", v: false, rest: [] }],
    [["-config=a"], { config: "a" }],
    [["--config", "a"], { config: "a" }],
    [["--config=a"], { config: "a" }],
    [["-config="], { config: "" }],
    [["-config=a=b"], { config: "a=b" }],
    [["-config", "-v"], { config: "-v", v: false }],
    [["-config", "a", "-config", "b"], { config: "b" }],
    [["-v", "x"], { v: true, rest: ["x"] }],
    [["-v", "false"], { v: true, rest: ["false"] }],
    [["-v=false"], { v: false }],
    [["-v=false", "-v=T"], { v: true }],
    [["x", "-v"], { v: false, rest: ["x", "-v"] }],
    [["--", "-v"], { v: false, rest: ["-v"] }],
    [["-", "-v"], { v: false, rest: ["-", "-v"] }],
    [["-dbrp", "a.b", "-dbrp=c.d"], { dbrp: ["a.b", "c.d"] }],
    [["-dbrp="], { dbrp: [""] }],
    [["-config", "new\nline"], { config: "new\nline" }],
    [[], { config: undefined, v: false, dbrp: [], rest: [] }],
  ])("%j", (words, expected) => {
    expect(found(read(words))).toMatchObject(expected);
  });

  test.each([
    [["x", "-v", "y", "-config", "a"], { v: true, config: "a", rest: ["x", "y"] }],
    [["x", "--", "-v"], { v: false, rest: ["x", "-v"] }],
    [["-", "-v"], { v: true, rest: ["-"] }],
  ])("between positional arguments: %j", (words, expected) => {
    expect(found(read(words, "anywhere"))).toMatchObject(expected);
  });

  test("a flag that starts with no- is a separate flag", () => {
    const flags = read(["--no-reload", "-dbrp=--no-reload"]);
    expect([flags.isSet("no-reload"), flags.list("dbrp")]).toEqual([true, ["--no-reload"]]);
  });
});

describe("refused", () => {
  test.each([
    [["-x"], "flag provided but not defined: -x"],
    [["--x=1"], "flag provided but not defined: -x"],
    [["-toString"], "flag provided but not defined: -toString"],
    [["-config"], "flag needs an argument: -config"],
    [["---config"], "bad flag syntax: ---config"],
    [["-=a"], "bad flag syntax: -=a"],
    [["-v=maybe"], 'invalid boolean value "maybe" for -v: parse error'],
    [["-conf", "a"], "flag provided but not defined: -conf; did you mean -config?"],
    [["-confgi", "a"], "flag provided but not defined: -confgi; did you mean -config?"],
    [["-secre"], "flag provided but not defined: -secre"],
  ])("%j", (words, message) => {
    expect(() => read(words)).toThrow(new UsageError(message));
  });

  test.each([["-h"], ["-help"], ["--help"], ["--h"]])("%s asks for help", (word) => {
    expect(() => read([word])).toThrow(HelpRequested);
  });

  test("a declared flag named h does not request help", () => {
    const spec = { h: "boolean" } as const;
    expect(toFlags(parseArgv(["-h"], spec, "first"), spec).isSet("h")).toBe(true);
  });
});

test("usage lists flags with their values and omits hidden flags", () => {
  const hidden = { name: "secret", kind: "text", doc: "", hidden: true } as const;
  const flag = { name: "v", kind: "boolean", doc: "more words" } as const;
  const [config] = CONFIG_FLAGS;
  if (config === undefined) throw new Error("there are no flags");
  expect(flagUsage([config, hidden, flag])).toBe(
    `  -config path\n    \t${config.doc}\n  -v\n    \tmore words\n`,
  );
});

/** Tests conflict detection and save requests in the task editor. */

import { describe, expect, test } from "bun:test";
import type { Vars } from "#api/tasks.ts";
import {
  differences,
  hasChanged,
  type SavedTask,
  saveRequest,
  syncActionFor,
} from "../../../src/ui/editor/editing.ts";

const float = (value: number) => ({ type: "float", value, description: "" });

function task(script: string, second: string, more: Partial<SavedTask> = {}): SavedTask {
  return {
    id: "cpu",
    script,
    vars: {},
    status: "enabled",
    "template-id": "",
    dbrps: null,
    modified: `2026-12-22T03:00:${second}Z`,
    ...more,
  };
}

const opened = task("a", "10.5");
const written = (text: string, vars: Vars = {}) => ({ text, vars });

describe("when someone else has saved the task", () => {
  test.each([
    [
      "their version is adopted if there are no local edits",
      task("b", "11"),
      written("a"),
      "follow",
    ],
    ["different local edits are a conflict", task("b", "11"), written("mine"), "ask"],
    ["identical edits are not a conflict", task("b", "11"), written("b"), "follow"],
    ["a status change is not a conflict", task("a", "11"), written("mine"), "follow"],
    ["a response from before the last save is ignored", task("b", "10"), written("mine"), "none"],
    [
      "timestamps are compared with fractions of a second",
      task("b", "10.52"),
      written("mine"),
      "ask",
    ],
    ["an unchanged task is ignored", task("a", "10.5"), written("mine"), "none"],
  ] as const)("%s", (_title, now, mine, want) => {
    expect(syncActionFor(opened, now, mine)).toBe(want);
  });

  test("variables are compared regardless of their order", () => {
    const vars = { x: float(1), y: float(2) };
    const before = task("a", "10", { vars });
    expect(hasChanged(before, written("a", { y: float(2), x: float(1) }))).toBe(false);
    expect(
      syncActionFor(before, task("a", "11", { vars: { x: float(3) } }), written("b", vars)),
    ).toBe("ask");
    const lines = differences(before, written("a", { x: float(5), y: float(2) }));
    expect(lines).toEqual(["- var x = 1", "+ var x = 5"]);
  });
});

describe("the save request", () => {
  const choices = { id: "cpu", runs: true, source: "my.db.autogen", isShared: true };

  test("creates a cluster task unless the user chooses this member only", () => {
    const { body } = saveRequest(undefined, written("s"), choices);
    expect(body).toMatchObject({ cluster: true, status: "enabled" });
    expect(body["dbrps"]).toEqual([{ db: "my.db", rp: "autogen" }]);
    const alone = saveRequest(undefined, written("s"), {
      ...choices,
      isShared: undefined,
      source: "",
    });
    expect(alone.body).toEqual({ id: "cpu", script: "s", vars: {}, status: "enabled" });
  });

  test("is conditional on the base version", () => {
    const { params, query, body } = saveRequest(opened, written("s"), { ...choices, runs: false });
    expect([params, query]).toEqual([
      { id: "cpu" },
      { restart: true, "if-modified": "2026-12-22T03:00:10.5Z" },
    ]);
    expect(body).toEqual({ script: "s", vars: {}, status: "disabled", cluster: true });
  });

  test("omits the script of a task that uses a template", () => {
    const of = { ...opened, "template-id": "t", cluster: true };
    expect(saveRequest(of, written("s"), choices).body).toEqual({ vars: {}, status: "enabled" });
  });
});

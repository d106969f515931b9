/** The messages that the manual explains are those that the program says. */

import { describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";

const SOURCES = [...new Bun.Glob("src/**/*.ts").scanSync()]
  .map((path) => readFileSync(path, "utf8"))
  .join("\n");

const [, table = ""] = readFileSync("docs/troubleshooting.md", "utf8").split("## Error messages");
const MESSAGES = [...table.matchAll(/^\| `(.*?)` \|/gm)].map(([, message = ""]) => message);

describe("error messages in the troubleshooting guide", () => {
  test("are at least twenty", () => expect(MESSAGES.length).toBeGreaterThanOrEqual(20));

  test.each(MESSAGES)("%s", (message) => {
    const parts = message.split("…").map((part) => part.trim());
    expect(parts.filter((part) => !SOURCES.includes(part))).toEqual([]);
  });
});

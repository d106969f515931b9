/** Every command of README and the manual, run as it is printed, on servers of this test's own. */

import { describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { manualPages } from "../../scripts/lib/manual/generate.ts";
import { matchesPage, stepsOf } from "./session.ts";
import { runs } from "./surroundings.ts";

/** This page needs real servers, and has a test of its own. */
const APART = "docs/migrate-from-alertmanager.md";

/** Pages that continue with the server and the files of earlier pages. */
const EARLIER: Readonly<Record<string, readonly string[]>> = {
  "docs/migrate-from-prometheus.md": ["docs/getting-started.md"],
  "docs/on-call.md": ["docs/getting-started.md"],
  "docs/teams.md": ["docs/getting-started.md", "docs/on-call.md"],
};

function withEarlier(path: string): string {
  const steps = (EARLIER[path] ?? []).map(
    (earlier) => readFileSync(earlier, "utf8").split("The tutorial continues")[0],
  );
  return [...steps, readFileSync(path, "utf8")].join("\n");
}

const PAGES = ["README.md", ...manualPages()]
  // It needs several hosts: see `production.test.ts`.
  .filter((path) => path !== "docs/production.md")
  .filter((path) => path !== APART)
  .map((path) => ({ path, text: withEarlier(path) }))
  .filter(({ text }) => stepsOf(text).some((step) => "commands" in step));

/** What the receivers must have got, because the page promises it. */
const NOTIFICATIONS: Readonly<Record<string, readonly (string | RegExp)[]>> = {
  "README.md": ["db1:/data is 97% full"],
  "docs/getting-started.md": [/\/WEB .*shop responds in 3.5 s/, /\/WEB .*resolved/i],
  "docs/migrate-from-prometheus.md": [/\/OPS .*web1:9100 of node is down/],
  "docs/teams.md": [/db3:\/data is 99% full.*@U01ANNA0001/, /\/WEB .*wiki responds in 4.5 s/],
  "docs/on-call.md": [
    /db2:\/data is 98% full.*@U01ANNA0001/,
    ...[1, 2, 3].map(
      (n) =>
        `+1202555010${n} <?xml version="1.0" encoding="UTF-8"?><Response><Say>The test was successful`,
    ),
  ],
};

describe("commands print what the page says", () => {
  test.concurrent.each(PAGES)("$path", async ({ path, text }) => {
    const { commands, told } = await runs(path, text);
    expect(commands.length).toBeGreaterThan(0);
    for (const command of commands) {
      if (path in NOTIFICATIONS) {
        expect(command.printed, command.text).not.toMatch(/^(warning|note|hint):/m);
        expect(command.code, command.printed).toBe(0);
      }
      if (!matchesPage(command))
        expect(`$ ${command.text}\n${command.printed}`).toBe(command.expected);
    }
    for (const expected of NOTIFICATIONS[path] ?? []) expect(told.join("\n")).toMatch(expected);
  });
});

test("every recipe passes its test, and has no warnings", async () => {
  const { commands } = await runs(
    "recipes",
    `${readFileSync("docs/recipes.md", "utf8")}
\`\`\`console
$ cp '${process.cwd()}'/docs/recipes/*.case alerts/tasks/
$ kapacitor vet -strict-all alerts
$ kapacitor test alerts
\`\`\``,
  );
  expect(commands.map(({ printed }) => printed)).toEqual(["", "", "28 passed, 0 failed"]);
});

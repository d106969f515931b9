/** The README and the tutorial as printed, with a real Telegraf that reports on this machine. */

import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { telegrafMissing } from "#scripts/lab/real-telegraf.ts";
import { matchesPage } from "#test/docs/session.ts";
import { runs } from "#test/docs/surroundings.ts";

const section = (path: string, heading: string): string =>
  readFileSync(path, "utf8")
    .split(/^(?=## )/m)
    .find((part) => part.startsWith(`## ${heading}`)) ?? "";

/** Telegraf's `cpu` input writes nothing at its first collection. */
const CHECK = `
\`\`\`console
$ for i in $(seq 90); do kapacitor list measurements | grep -qw cpu && break; sleep 1; done
$ kapacitor list measurements
$ kapacitor list rules
\`\`\`
`;

test.skipIf(telegrafMissing() !== undefined).each([
  ["README.md", "Quick start"],
  ["docs/getting-started.md", "Start the server"],
])("after %s, Telegraf feeds all starter rules", async (path, heading) => {
  const telegraf = section("docs/getting-started.md", "Send real data with Telegraf");
  const { commands } = await runs("tutorial", section(path, heading) + telegraf + CHECK, {
    hasTelegraf: true,
  });
  const [measurements, rules] = commands.slice(-2).map(({ printed }) => printed);
  for (const command of commands) {
    expect(command.code, command.printed).toBe(0);
    expect(command.printed).not.toContain(" E! ");
    if (command.expected !== "") expect(matchesPage(command), command.printed).toBe(true);
  }
  for (const name of ["cpu", "disk", "mem", "system"])
    expect(measurements).toMatch(new RegExp(`\\b${name}\\b`));
  for (const name of ["cpu", "disk", "memory", "silent-host"])
    expect(rules).toMatch(new RegExp(`^${name} .*\\bworking\\b`, "m"));
});

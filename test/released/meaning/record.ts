/** Records what the named releases, or all releases, make of the corpus. */

import { quietPeriod } from "#test/support/until.ts";
import { launcherOf, RELEASED } from "../releases.ts";
import { CORPUS, recordPath, releasesOf } from "./corpus.ts";
import { Session } from "./session.ts";

for (const release of process.argv.length > 2 ? process.argv.slice(2) : RELEASED) {
  const lines: string[] = [];
  for (const [name, scenario] of Object.entries(CORPUS)) {
    if (!releasesOf(scenario).includes(release)) continue;
    await using session = new Session(await launcherOf(release), {
      result: (key, value) =>
        lines.push(`${JSON.stringify(`${name}: ${key}`)}: ${JSON.stringify(value)}`),
      // There is no expected result to wait for yet.
      wait: (_key, _read, usualMs) => quietPeriod(usualMs),
    });
    await scenario.play(session);
  }
  await Bun.write(recordPath(release), `{\n${lines.join(",\n")}\n}\n`);
  console.log(`${release}: ${lines.length} results`);
}

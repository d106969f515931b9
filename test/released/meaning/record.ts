/** Records what the last release makes of the corpus. */

import { quietPeriod } from "#test/support/until.ts";
import { LAST_RELEASE, launcherOf } from "../releases.ts";
import { CORPUS, RECORD_PATH } from "./corpus.ts";
import { Session } from "./session.ts";

const lines: string[] = [];
for (const [name, play] of Object.entries(CORPUS)) {
  await using session = new Session(await launcherOf(LAST_RELEASE), {
    result: (key, value) =>
      lines.push(`${JSON.stringify(`${name}: ${key}`)}: ${JSON.stringify(value)}`),
    // There is no expected result to wait for yet.
    wait: (_key, _read, usualMs) => quietPeriod(usualMs),
  });
  await play(session);
}
await Bun.write(RECORD_PATH, `{\n${lines.join(",\n")}\n}\n`);
console.log(`${LAST_RELEASE}: ${lines.length} results`);

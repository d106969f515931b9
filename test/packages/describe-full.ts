/** Tests that only `./scripts/test --full` has: elsewhere they are none, so that nothing counts as skipped. */

import { describe } from "bun:test";
import { missingProgram } from "#scripts/lab/real-server.ts";
import { FULL } from "#test/support/full.ts";

/** `program`: they need it; where it is missing they are skipped, which is said. */
export function describeFull(title: string, program: string | undefined, body: () => void): void {
  if (!FULL) return;
  const missing = program === undefined ? undefined : missingProgram(program, true);
  describe.skipIf(missing !== undefined)(`${title} ${missing ?? ""}`.trim(), body);
}

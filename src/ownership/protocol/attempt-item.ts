/** The item `attempt` of a log entry, which is all that release 1.6.0 knows about a page. */

import type { Static } from "@sinclair/typebox";
import { Count, tuple } from "#lib/decoder.ts";

export const Attempt = tuple({ stage: Count, atMs: Count });

/** Release 1.6.0 rejects null in place of `attempt`, so this names a stage that cannot exist. */
const NO_ATTEMPT = [10, 0];

export function encodeAttempt(stage: number | undefined, atMs: number): number[] {
  return stage === undefined ? NO_ATTEMPT : [stage, atMs];
}

export function stageOf(attempt: Static<typeof Attempt> | undefined): number | undefined {
  return attempt?.atMs ? attempt.stage : undefined;
}

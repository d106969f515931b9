/** The item `attempt` of a log entry, which a 2.0.0 member sends and reads. */

import type { Static } from "@sinclair/typebox";
import { Count, tuple } from "#lib/decoder.ts";

export const Attempt = tuple({ stage: Count, atMs: Count });

/** The item cannot be null, so this names a stage that cannot exist. */
const NO_ATTEMPT = [10, 0];

export function encodeAttempt(stage: number | undefined, atMs: number): number[] {
  return stage === undefined ? NO_ATTEMPT : [stage, atMs];
}

export function stageOf(attempt: Static<typeof Attempt> | undefined): number | undefined {
  return attempt?.atMs ? attempt.stage : undefined;
}

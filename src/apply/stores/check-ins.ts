/** The store of declared check-ins. Jobs that have only checked in are not definitions. */

import { CheckInDeclaration } from "#api/alert-sources.ts";
import type { JsonRecord } from "#definitions/json.ts";
import { readShape } from "#lib/formats/schema-error.ts";
import { runtimeAllowedMs, timeAllowedMs } from "#posted-alerts/check-in-schedule.ts";
import { keyOf } from "#posted-alerts/check-ins.ts";
import { checkEach, type DefinitionStore } from "../store.ts";

export const checkIn: DefinitionStore = {
  rows: (keys, { checkIns }) =>
    checkIns.declarations().filter((one) => keys === "all" || keys.has(keyOf(one))),
  check: (draft, { clock, owners }) =>
    checkEach(
      "check-in",
      draft,
      (body) => errorOf(body, clock.now().ms) ?? owners?.missing("declared check-ins"),
    ),
  async set({ key, body, isAtomic }, { checkIns }) {
    if (body !== undefined) await checkIns.declare(readShape(CheckInDeclaration, body));
    // A rollback is not atomic, and must keep watching a job that was running before the apply.
    else await checkIns.undeclare(key, { keepsRuns: !isAtomic });
    return undefined;
  },
};

/** Throws for an invalid key or schedule. */
function errorOf(body: JsonRecord, nowMs: number): string | undefined {
  const declared = readShape(CheckInDeclaration, body);
  const { every, job, schedule, zone } = declared;
  if (job.includes("\n")) return "a job's name cannot have a line break";
  if ((every === undefined) === (schedule === undefined)) return "set either every or schedule";
  if (every !== undefined && zone !== undefined) return "zone works only with schedule";
  timeAllowedMs(declared, nowMs);
  if (declared["max-runtime"] !== undefined) runtimeAllowedMs(declared["max-runtime"]);
  return undefined;
}

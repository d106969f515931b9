/** Checks on every member that no notification is due without being scheduled. */

import type { DeliveryAudit } from "#delivery/ports.ts";
import type { Clock } from "#lib/clock.ts";
import type { DoctorReport, Problem } from "./report.ts";

/** Resolves to `undefined` after the timeout, so that a slow audit cannot hold up the report. */
export function auditWithin(
  clock: Pick<Clock, "after">,
  timeoutMs: number,
  audit: Promise<DeliveryAudit>,
): Promise<DeliveryAudit | undefined> {
  const timeout = Promise.withResolvers<undefined>();
  const cancel = clock.after(timeoutMs, () => timeout.resolve(undefined));
  return Promise.race([audit, timeout.promise]).finally(cancel);
}

/** Returns one finding for each member whose audit found overdue notifications. */
export function overdueProblems(members: DoctorReport["members"]): readonly Problem[] {
  return members.flatMap(({ apiAddress, delivery }) => {
    const overdue = delivery?.overdue ?? 0;
    if (overdue === 0) return [];
    return {
      from: apiAddress,
      to: apiAddress,
      check: "delivery",
      problem: `it had ${overdue} overdue notification${overdue === 1 ? "" : "s"}, now being sent`,
      advice: "run doctor again; if this recurs, report it as a bug, with the member's log",
    };
  });
}

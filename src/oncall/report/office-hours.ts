/** Hours outside of which a rule's alerts need not begin, where most of those that woke people needed nobody at night. */

import { localTime } from "#lib/zones/wall-time.ts";
import type { Wake } from "./interruptions.ts";

/** Hours of the day between which people work. */
export const OFFICE_HOURS = { from: 8, until: 18 } as const;

/** Fewer say nothing of a rule. */
const WAKES_MIN = 2;

export interface OfficeHours {
  /** So many alerts would have woken somebody all the same. */
  readonly leaves: number;
  /** So many were over by themselves, or were taken by day. */
  readonly idle: number;
}

type Known = Pick<Wake, "beganMs" | "overMs" | "holder">;

/** `zone`: where people live. `undefined`: these hours would not help. */
export function officeHoursFor(wakes: readonly Known[], zone: string): OfficeHours | undefined {
  const isOpen = (ms: number): boolean => {
    const { minute } = localTime(zone, ms);
    return minute >= OFFICE_HOURS.from * 60 && minute < OFFICE_HOURS.until * 60;
  };
  // Nobody did anything about it at night.
  const canWait = ({ holder, overMs }: Known): boolean =>
    holder === undefined ? overMs !== undefined : isOpen(holder.atMs);
  const idle = wakes.filter(canWait).length;
  if (wakes.length < WAKES_MIN || idle <= wakes.length / 2) return undefined;
  const leaves = wakes.filter(({ beganMs }) => isOpen(beganMs)).length;
  return leaves > wakes.length / 2 ? undefined : { leaves, idle };
}

/** Computes the notifications about swaps that were made, accepted or undone. */

import type { Swap } from "../records.ts";
import { NOBODY, type ScheduleRecords } from "../schedule.ts";
import { shiftsBetween } from "../shifts.ts";
import {
  type PersonLookup,
  type ShiftNotification,
  type SwapRecords,
  timesText,
} from "./shift-notification.ts";
import { ONCALL_PAGE } from "./shift-notification-event.ts";

/**
 * Returns the notifications about the current state of the swaps that have changed recently, for
 * everyone affected except the person who made the last change. What a file with `prune-swaps`
 * changes is an edit of the rota, and is left to `editNotifications`.
 */
export function swapNotifications(
  records: SwapRecords,
  changed: readonly Swap[],
  lookup: PersonLookup,
): readonly ShiftNotification[] {
  return changed.flatMap((swap) => {
    if (swap.undone === undefined ? swap.rank !== undefined : swap.isPruned) return [];
    const { id, rota, who, by, isAsked, undone } = swap;
    const { at, until } = undone ?? swap;
    const isTakeover = !swap.isFromFile && who !== NOBODY && swap.from === swap.at && by !== who;
    const isAccepted = undone === undefined && isTakeover;
    const editor = undone?.by ?? (isAccepted && isAsked !== true ? who : by);
    const isRequest = undone === undefined && isAsked === true;
    const others = isAsked === true ? [] : peopleIn(below(records, swap), swap);
    return [...new Set(isRequest ? [who] : [who, by, ...others])]
      .filter((person) => person !== editor && person !== NOBODY)
      .map((person) => ({
        id: `swap:${id}:${at}:${person}`,
        rota,
        who: person,
        at,
        message: swapText(swap, person, lookup),
        isUrgent: isRequest,
        // Send immediately, even if this member's clock is behind.
        from: 0,
        until,
      }));
  });
}

function swapText(swap: Swap, person: string, { nameOf, zoneOf }: PersonLookup): string {
  const { rota, who, by, isAsked, undone } = swap;
  const times = timesText(undone ?? swap, zoneOf(person), (undone ?? swap).at);
  if (who === NOBODY) {
    return undone === undefined
      ? `Nobody is on call for ${rota} ${times}: a swap has cancelled your shift for that time.`
      : `The regular schedule of ${rota} applies again ${times}: the swap to nobody was undone.`;
  }
  if (undone !== undefined) {
    return `${nameOf(who)} no longer covers ${rota} ${times}: the swap was undone. The regular schedule applies.`;
  }
  if (isAsked === true) {
    const how = `accept it on ${ONCALL_PAGE} or with: kapacitor oncall take ${rota}`;
    return `${nameOf(by)} asks you to take over ${rota} ${times}; ${how}`;
  }
  if (person === who) return `${nameOf(by)} has put you on call for ${rota} ${times}.`;
  return `${nameOf(who)} covers your shift in ${rota} ${times}.`;
}

/** The other people whom the schedule has on call during the swap, or during its undone part. */
function peopleIn(
  records: ScheduleRecords,
  { rota, who, undone, ...swap }: Swap,
): readonly string[] {
  const { from, until } = undone ?? swap;
  const shifts = shiftsBetween(records, rota, { from, until }).filter(
    (shift) => shift.rota === rota,
  );
  return shifts.flatMap((shift) => (shift.who === undefined || shift.who === who ? [] : shift.who));
}

/** The schedule without the swap, and without those that take precedence over it. */
function below(records: SwapRecords, { id }: Swap): ScheduleRecords {
  return {
    rota: (rota) => records.rota(rota),
    person: (person) => records.person(person),
    swaps(rota) {
      const all = records.swaps(rota);
      const at = all.findIndex((one) => one.id === id);
      return at === -1 ? all : all.slice(0, at);
    },
  };
}

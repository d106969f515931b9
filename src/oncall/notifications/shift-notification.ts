/**
 * Computes shift reminders and swap notifications.
 *
 * They depend only on replicated records, so all members produce the same notifications with the
 * same IDs.
 *
 * Daily shifts get no reminder a day ahead, because people ignore messages that arrive every day.
 */

import { DAY_MS, HOUR_MS } from "#lib/time-units.ts";
import { formatLocalTime } from "#lib/zones/wall-time.ts";
import type { Span } from "../person.ts";
import type { Swap } from "../records.ts";
import type { ScheduleRecords } from "../schedule.ts";
import { type Stint, shiftsBetween, stintsFrom } from "../shifts.ts";
import { ONCALL_PAGE } from "./shift-notification-event.ts";

export interface ShiftNotification extends Span {
  /** Unique per notification, and the same on all members. */
  readonly id: string;
  readonly rota: string;
  /** ID of the person. */
  readonly who: string;
  /** The event's timestamp, in ms. It may be sent between `from` and `until`. */
  readonly at: number;
  readonly message: string;
}

interface SwapRecords extends ScheduleRecords {
  swaps(rota: string): readonly Swap[];
}

/** Looks up people's names and time zones for messages. */
export interface PersonLookup {
  /** Returns unknown IDs unchanged. */
  nameOf(id: string): string;
  /** Returns the person's time zone. */
  zoneOf(id: string): string;
}

/** Shifts up to this length count as daily. A day can have 25 hours. */
const SHORT_MS = 25 * HOUR_MS;

/** Returns the reminders for a rota's shifts that start within `span`. */
export function shiftReminders(
  records: SwapRecords,
  rota: string,
  span: Span,
  lookup: PersonLookup,
): readonly ShiftNotification[] {
  return stintsFrom(records, rota, span).flatMap((stint) => {
    const { who, from: begin } = stint;
    const message = shiftText(rota, stint, lookup);
    const about = { rota, who, message };
    const idOf = (what: string): string => `${what}:${rota}:${who}:${begin / 1000}`;
    const [dayBefore, hourBefore] = [begin - DAY_MS, begin - HOUR_MS];
    const hour = { ...about, id: idOf("hour"), at: hourBefore, from: hourBefore, until: begin };
    const day = { ...about, id: idOf("day"), at: dayBefore, from: dayBefore, until: hourBefore };
    const swap = records.swaps(rota).find(({ id }) => id === stint.swap);
    // Skip reminders for a person whose previous shift ended only recently.
    const reminders = [
      ...(isLong(stint) && stint.pauseMs >= DAY_MS ? [day] : []),
      ...(stint.pauseMs >= HOUR_MS ? [hour] : []),
    ];
    // A swap made after the reminder time has its own notification.
    return reminders.filter(({ at }) => swap === undefined || swap.at <= at);
  });
}

/**
 * True if the shift gets a reminder a day ahead: it is longer than a day, or the person is covering
 * for someone.
 */
function isLong({ from, until, isStandIn }: Stint): boolean {
  return isStandIn || until - from > SHORT_MS;
}

function shiftText(rota: string, stint: Stint, lookup: PersonLookup): string {
  const { who, insteadOf, isStandIn } = stint;
  const why =
    isStandIn && insteadOf !== undefined
      ? `, because ${lookup.nameOf(insteadOf)} is unavailable and nobody is covering`
      : "";
  return `You are on call for ${rota} ${timesText(stint, lookup.zoneOf(who))}${why}.`;
}

/**
 * Returns the notifications about a swap's current state, for everyone affected except the person
 * who made the last change.
 */
export function swapNotifications(
  records: ScheduleRecords,
  swap: Swap,
  lookup: PersonLookup,
): readonly ShiftNotification[] {
  const { id, rota, who, by, isAsked, undone } = swap;
  const { at, until } = undone ?? swap;
  const isAccepted = undone === undefined && swap.from === swap.at && by !== who;
  const others = isAsked === true ? [] : othersOf(records, swap);
  const textFor = (person: string): string => swapText(swap, person, lookup);
  const editor = undone?.by ?? (isAccepted && isAsked !== true ? who : by);
  const concerned = undone === undefined && isAsked === true ? [who] : [who, by, ...others];
  return [...new Set(concerned)]
    .filter((person) => person !== editor)
    .map((person) => ({
      id: `swap:${id}:${at}:${person}`,
      rota,
      who: person,
      at,
      message: textFor(person),
      // Send immediately, even if this member's clock is behind.
      from: 0,
      until,
    }));
}

function swapText(swap: Swap, person: string, { nameOf, zoneOf }: PersonLookup): string {
  const { rota, who, by, isAsked, undone } = swap;
  const times = timesText(undone ?? swap, zoneOf(person));
  if (undone !== undefined) {
    return `${nameOf(who)} no longer covers ${rota} ${times}: the swap was undone. The regular schedule applies.`;
  }
  if (isAsked === true) {
    const how = `accept it on ${ONCALL_PAGE}, or with: kapacitor oncall take ${rota}`;
    return `${nameOf(by)} asks you to take over ${rota} ${times}; ${how}`;
  }
  if (person === who) return `${nameOf(by)} has put you on call for ${rota} ${times}.`;
  return `${nameOf(who)} covers your shift in ${rota} ${times}.`;
}

/** The people who would have been on call without the swap. */
function othersOf(records: ScheduleRecords, { id, rota, who, undone, ...swap }: Swap): string[] {
  const { from, until } = undone ?? swap;
  const without: ScheduleRecords = {
    rota: (other) => records.rota(other),
    person: (other) => records.person(other),
    swaps(other) {
      const all = records.swaps(other);
      const at = all.findIndex((one) => one.id === id);
      return at === -1 ? all : all.slice(0, at);
    },
  };
  const shifts = shiftsBetween(without, rota, { from, until }).filter(
    (shift) => shift.rota === rota,
  );
  return shifts.flatMap((shift) => (shift.who === undefined || shift.who === who ? [] : shift.who));
}

function timesText({ from, until }: Span, zone: string): string {
  const end = until === Number.POSITIVE_INFINITY ? "" : `, until ${formatLocalTime(zone, until)}`;
  return `from ${formatLocalTime(zone, from)}${end} (${zone})`;
}

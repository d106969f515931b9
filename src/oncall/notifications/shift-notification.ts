/**
 * Notices to people beside alerts: their turns before they begin, and swaps that concern them.
 *
 * Notices follow from records that all members share, so every member knows the same ones under the same IDs.
 *
 * Daily shifts get no reminder a day ahead, because people ignore messages that arrive every day.
 */

import { DAY_MS, HOUR_MS } from "#lib/time-units.ts";
import { formatLocalTime } from "#lib/zones/wall-time.ts";
import type { Span } from "../person.ts";
import type { Swap } from "../records.ts";
import type { CalendarRecords } from "../schedule.ts";
import { type Stint, stintsFrom, turnsBetween } from "../shifts.ts";
import { ONCALL_PAGE } from "./shift-notification-event.ts";

export interface Notice extends Span {
  /** The same on all members, and only for this news. */
  readonly id: string;
  readonly rota: string;
  /** ID of the person. */
  readonly who: string;
  /** The data time of its event, ms; `from` and `until` say when it is worth sending. */
  readonly at: number;
  readonly message: string;
}

interface SwapRecords extends CalendarRecords {
  swaps(rota: string): readonly Swap[];
}

/** Names and zones of people, for texts. */
export interface Named {
  /** IDs that are nobody's stay as they are. */
  nameOf(id: string): string;
  /** The zone whose clocks the person reads. */
  zoneOf(id: string): string;
}

/** Turns of a day are the longest that are not announced a day ahead: on a day of 25 hours, too. */
const SHORT_MS = 25 * HOUR_MS;

/** Notices of turns of a rota that begin in a time. */
export function turnNotices(
  records: SwapRecords,
  rota: string,
  span: Span,
  named: Named,
): readonly Notice[] {
  return stintsFrom(records, rota, span).flatMap((stint) => {
    const { who, from: begin } = stint;
    const message = turnText(rota, stint, named);
    const about = { rota, who, message };
    const idOf = (what: string): string => `${what}:${rota}:${who}:${begin / 1000}`;
    const [dayBefore, hourBefore] = [begin - DAY_MS, begin - HOUR_MS];
    const hour = { ...about, id: idOf("hour"), at: hourBefore, from: hourBefore, until: begin };
    const day = { ...about, id: idOf("day"), at: dayBefore, from: dayBefore, until: hourBefore };
    const swap = records.swaps(rota).find(({ id }) => id === stint.swap);
    // A person who had it until just before has not forgotten it.
    const notices = [
      ...(isLong(stint) && stint.pauseMs >= DAY_MS ? [day] : []),
      ...(stint.pauseMs >= HOUR_MS ? [hour] : []),
    ];
    // A swap that was made after that time has a notice of its own.
    return notices.filter(({ at }) => swap === undefined || swap.at <= at);
  });
}

/** Is the turn announced a day ahead? A person who has a turn each few days knows that; one who stands in does not. */
function isLong({ from, until, isStandIn }: Stint): boolean {
  return isStandIn || until - from > SHORT_MS;
}

function turnText(rota: string, stint: Stint, named: Named): string {
  const { who, insteadOf, isStandIn } = stint;
  const why =
    isStandIn && insteadOf !== undefined
      ? `, because ${named.nameOf(insteadOf)} is not there and nobody has taken over`
      : "";
  return `You are on call for ${rota} ${timesText(stint, named.zoneOf(who))}${why}.`;
}

/** Notices of a swap as it is: the person who made the last change knows of it. */
export function swapNotices(records: CalendarRecords, swap: Swap, named: Named): readonly Notice[] {
  const { id, rota, who, by, isAsked, undone } = swap;
  const { at, until } = undone ?? swap;
  const isAccepted = undone === undefined && swap.from === swap.at && by !== who;
  const others = isAsked === true ? [] : othersOf(records, swap);
  const told = (person: string): string => swapText(swap, person, named);
  const knows = undone?.by ?? (isAccepted && isAsked !== true ? who : by);
  const concerned = undone === undefined && isAsked === true ? [who] : [who, by, ...others];
  return [...new Set(concerned)]
    .filter((person) => person !== knows)
    .map((person) => ({
      id: `swap:${id}:${at}:${person}`,
      rota,
      who: person,
      at,
      message: told(person),
      // Clocks of members differ.
      from: 0,
      until,
    }));
}

function swapText(swap: Swap, person: string, { nameOf, zoneOf }: Named): string {
  const { rota, who, by, isAsked, undone } = swap;
  const times = timesText(undone ?? swap, zoneOf(person));
  if (undone !== undefined) {
    return `${nameOf(who)} does not take over ${rota} ${times}: that was undone. Turns are by the order again.`;
  }
  if (isAsked === true) {
    const how = `accept it on ${ONCALL_PAGE}, or with: kapacitor oncall take ${rota}`;
    return `${nameOf(by)} asks you to take over ${rota} ${times}; ${how}`;
  }
  if (person === who) return `${nameOf(by)} gives you ${rota} ${times}.`;
  return `${nameOf(who)} has ${rota} ${times}, in your place.`;
}

/** The people who had the rota before the swap. */
function othersOf(records: CalendarRecords, { id, rota, who, undone, ...swap }: Swap): string[] {
  const { from, until } = undone ?? swap;
  const without: CalendarRecords = {
    rota: (other) => records.rota(other),
    person: (other) => records.person(other),
    swaps(other) {
      const all = records.swaps(other);
      const at = all.findIndex((one) => one.id === id);
      return at === -1 ? all : all.slice(0, at);
    },
  };
  const turns = turnsBetween(without, rota, { from, until }).filter((turn) => turn.rota === rota);
  return turns.flatMap((turn) => (turn.who === undefined || turn.who === who ? [] : turn.who));
}

function timesText({ from, until }: Span, zone: string): string {
  const end = until === Number.POSITIVE_INFINITY ? "" : `, until ${formatLocalTime(zone, until)}`;
  return `from ${formatLocalTime(zone, from)}${end} (${zone})`;
}

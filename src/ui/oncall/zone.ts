/** Days and times on the clocks of a zone, as far as browsers know them: how far it is ahead of UTC. */

import { DAY_MS, HOUR_MS } from "#lib/time-units.ts";
import { utcOffsetMs } from "#lib/zones/utc-offset.ts";

/**
 * The moment at which clocks in a zone show a time, given as ms since 1970 on their face. When the clocks skip that time, the
 * moment is later by the length of the gap; when they show it twice, the first one counts.
 */
export function momentOf(zone: string, wall: number): number {
  const near = wall - utcOffsetMs(zone, wall);
  const [before, after] = [
    utcOffsetMs(zone, near - 3 * HOUR_MS),
    utcOffsetMs(zone, near + 3 * HOUR_MS),
  ];
  const [first, second] = [wall - before, wall - after];
  if (utcOffsetMs(zone, first) === before) return first;
  return utcOffsetMs(zone, second) === after ? second : first;
}

/** The face of the clocks in a zone at a moment, as ms since 1970. */
export const wallAt = (zone: string, at: number): number => at + utcOffsetMs(zone, at);

/** 0 is Monday. */
export const weekday = (wall: number): number => (((Math.floor(wall / DAY_MS) + 3) % 7) + 7) % 7;

const shown = (
  zone: string,
  at: number,
  options: Intl.DateTimeFormatOptions,
  language = "en-GB",
): string =>
  new Date(wallAt(zone, at)).toLocaleDateString(language, { timeZone: "UTC", ...options });

/** "09:00". */
export const clockIn = (zone: string, at: number): string =>
  new Date(wallAt(zone, at)).toISOString().slice(11, 16);

/** "Mon". */
export const dayName = (zone: string, at: number): string => shown(zone, at, { weekday: "short" });

/** "Mon 09:00". */
export const shortTime = (zone: string, at: number): string =>
  `${dayName(zone, at)} ${clockIn(zone, at)}`;

/** "22 March". */
export const dateIn = (zone: string, at: number): string =>
  shown(zone, at, { day: "numeric", month: "long" });

/** "22 Mar". */
export const shortDate = (zone: string, at: number): string =>
  shown(zone, at, { day: "numeric", month: "short" });

export const monthName = (zone: string, at: number): string => shown(zone, at, { month: "long" });

export const dayNumber = (zone: string, at: number): string => shown(zone, at, { day: "numeric" });

/** "Mon 22 March, 09:00". */
export const longTime = (zone: string, at: number): string =>
  `${dayName(zone, at)} ${dateIn(zone, at)}, ${clockIn(zone, at)}`;

/** "New York" of America/New_York. */
export const placeName = (zone: string): string =>
  (zone.split("/").at(-1) ?? zone).replaceAll("_", " ");

/** As the browser's field for times has it. */
export const fieldText = (zone: string, at: number): string =>
  new Date(wallAt(zone, at)).toISOString().slice(0, 16);

/** The zone of whoever looks. */
export const ownZone = (): string => new Intl.DateTimeFormat().resolvedOptions().timeZone;

/** Times, durations and counts in words. */

import { MINUTE_MS } from "#lib/time-units.ts";

const DAY_MINUTES = 1440;

/** "31 min", "5 h 2 min", "2 d 4 h": two units at most. */
export function span(ms: number): string {
  if (ms < MINUTE_MS) return `${Math.max(0, Math.round(ms / 1000))} s`;
  const minutes = Math.round(ms / MINUTE_MS);
  if (minutes < 60) return `${minutes} min`;
  if (minutes < DAY_MINUTES) return two(minutes, 60, "h", "min");
  return two(Math.floor(minutes / 60), 24, "d", "h");
}

/** The same in one unit: "3 h". */
export function about(ms: number): string {
  return span(ms).split(" ").slice(0, 2).join(" ");
}

function two(count: number, per: number, big: string, small: string): string {
  const rest = count % per;
  return `${Math.floor(count / per)} ${big}${rest === 0 ? "" : ` ${rest} ${small}`}`;
}

/** "1 alert", "2,000 alerts". */
export function many(count: number, one: string, more = `${one}s`): string {
  return `${count.toLocaleString("en")} ${count === 1 ? one : more}`;
}

const digits = (value: number): string => String(value).padStart(2, "0");

/** "03:12" in the viewer's zone, with the day when it is another than today. */
export function clock(at: number, withSeconds = false): string {
  const date = new Date(at);
  const time = `${digits(date.getHours())}:${digits(date.getMinutes())}`;
  const shown = withSeconds ? `${time}:${digits(date.getSeconds())}` : time;
  const today = new Date();
  if (date.toDateString() === today.toDateString()) return shown;
  const year = date.getFullYear() === today.getFullYear() ? {} : { year: "numeric" as const };
  const day = date.toLocaleDateString("en-GB", { day: "numeric", month: "short", ...year });
  return `${day}, ${shown}`;
}

/** "CET", or "UTC+05:30" where a zone has no letters. */
export function zoneShort(at: number): string {
  const parts = new Intl.DateTimeFormat("en-GB", { timeZoneName: "short" }).formatToParts(at);
  const name = parts.find(({ type }) => type === "timeZoneName")?.value ?? "";
  return name.replace("GMT", "UTC");
}

/** "Europe/Berlin (CET)": whose times the pages show. */
export function zoneWords(at: number): string {
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
  const short = zoneShort(at);
  return timeZone === short ? short : `${timeZone} (${short})`;
}

/** A time as the browser's field for it writes it, in the viewer's zone. */
export function fieldTime(at: number): string {
  const zone = new Date(at).getTimezoneOffset() * MINUTE_MS;
  return new Date(at - zone).toISOString().slice(0, 16);
}

/** The same of a time to come: "08:00" today, "Wed 08:00" within a week. */
export function coming(at: number): string {
  const date = new Date(at);
  const today = new Date();
  const left = at - today.getTime();
  if (date.toDateString() === today.toDateString() || left < 0 || left > WEEK_LESS_MS) {
    return clock(at);
  }
  const day = date.toLocaleDateString("en-GB", { weekday: "short" });
  return `${day} ${digits(date.getHours())}:${digits(date.getMinutes())}`;
}

/** Later the name of a day would be that of today. */
const WEEK_LESS_MS = 6 * DAY_MINUTES * MINUTE_MS;

const UNITS: Readonly<Record<string, number>> = {
  w: 7 * DAY_MINUTES * MINUTE_MS,
  d: DAY_MINUTES * MINUTE_MS,
  h: 3_600_000,
  m: MINUTE_MS,
  s: 1000,
  ms: 1,
  µs: 1e-3,
  ns: 1e-6,
};

/** Milliseconds of a duration as the API and users write it: "1h2m3.5s", "1d". */
export function durationMs(text: string): number {
  let sum = 0;
  for (const [, count, unit] of text.matchAll(/([\d.]+)(w|d|h|ms|m|s|µs|ns)/g)) {
    sum += Number(count) * (UNITS[unit ?? ""] ?? 0);
  }
  return sum;
}

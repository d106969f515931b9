/**
 * Days and times of a zone. A time that clocks leave out is as much later; of one that they show twice it is the first, as
 * calendars do it.
 *
 * Temporal is used rather than Intl because it handles days without a midnight and repeated hours.
 */

export const DAY_MINUTES = 24 * 60;
const MINUTE_MS = 60_000;
const DAY_MS = DAY_MINUTES * MINUTE_MS;

/** The clocks of a zone. */
export interface LocalTime {
  /** Days since 1970-01-01. */
  readonly day: number;
  readonly minute: number;
}

export function localTime(zone: string, ms: number): LocalTime {
  const guess = Math.floor(ms / DAY_MS);
  for (const day of [guess, guess - 1, guess + 1]) {
    const { from, isPlain } = dayOf(zone, day);
    if (isPlain && from <= ms && ms < from + DAY_MS) {
      return { day, minute: Math.floor((ms - from) / MINUTE_MS) };
    }
  }
  const at = Temporal.Instant.fromEpochMilliseconds(ms).toZonedDateTimeISO(zone);
  const wallMs = ms + at.offsetNanoseconds / 1e6;
  const day = Math.floor(wallMs / DAY_MS);
  return { day, minute: Math.floor((wallMs - day * DAY_MS) / MINUTE_MS) };
}

/** ms since 1970 when clocks in a zone show this. `minute` may lie on the next day. */
export function momentOf(zone: string, day: number, minute: number): number {
  const over = Math.floor(minute / DAY_MINUTES);
  const { from, isPlain } = dayOf(zone, day + over);
  if (isPlain) return from + (minute - over * DAY_MINUTES) * MINUTE_MS;
  return exactMoment(zone, day, minute);
}

interface Day {
  readonly from: number;
  /** Clocks go through all of its hours, once. */
  readonly isPlain: boolean;
}

/** The calendar asks for the same days again and again; a look at the time zone's rules takes microseconds. */
const known = new Map<string, Day>();
const KNOWN_MAX = 20_000;

function dayOf(zone: string, day: number): Day {
  const key = `${day} ${zone}`;
  const found = known.get(key);
  if (found !== undefined) return found;
  const [from, until] = [exactMoment(zone, day, 0), exactMoment(zone, day + 1, 0)];
  const made = { from, isPlain: until - from === DAY_MS };
  if (known.size >= KNOWN_MAX) known.clear();
  known.set(key, made);
  return made;
}

function exactMoment(zone: string, day: number, minute: number): number {
  const wall = Temporal.Instant.fromEpochMilliseconds(day * DAY_MS + minute * MINUTE_MS);
  const shown = wall.toZonedDateTimeISO("UTC").toPlainDateTime();
  return shown.toZonedDateTime(zone).epochMilliseconds;
}

/** 0 is Monday. 1970 began on a Thursday. */
export function weekday(day: number): number {
  return remainder(day + 3, 7);
}

/** From 0 on, also of what lies before. */
export function remainder(value: number, by: number): number {
  return ((value % by) + by) % by;
}

/** `2027-04-02`; nothing when there is no such day. */
export function readDay(text: string): number | undefined {
  if (!/^\d{4}-\d\d-\d\d$/.test(text)) return undefined;
  const ms = Date.parse(`${text}T00:00:00Z`);
  // Some readers make 2 March of 30 February.
  if (Number.isNaN(ms) || new Date(ms).toISOString().slice(0, 10) !== text) return undefined;
  return ms / DAY_MS;
}

export function isZone(name: string): boolean {
  try {
    return Temporal.Instant.fromEpochMilliseconds(0).toZonedDateTimeISO(name) !== undefined;
  } catch {
    return false;
  }
}

const DAYS = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];
const MONTHS = [
  "January",
  "February",
  "March",
  "April",
  "May",
  "June",
  "July",
  "August",
  "September",
  "October",
  "November",
  "December",
];

/** `Tue 16 March, 09:00`: what people in a zone read in a message. */
export function shownTime(zone: string, ms: number): string {
  const { day, month, dayOfWeek, hour, minute } =
    Temporal.Instant.fromEpochMilliseconds(ms).toZonedDateTimeISO(zone);
  const clock = [hour, minute].map((part) => String(part).padStart(2, "0")).join(":");
  return `${DAYS[dayOfWeek - 1]} ${day} ${MONTHS[month - 1]}, ${clock}`;
}

/** Formats shifts as an iCalendar (RFC 5545) that contains only names and times. */

export interface CalendarEvent {
  /** Unique within the calendar. */
  readonly id: string;
  readonly title: string;
  /** Start and end, in ms. */
  readonly from: number;
  readonly until: number;
}

export interface Calendar {
  readonly name: string;
  /** The generation time, in ms. */
  readonly at: number;
  readonly events: readonly CalendarEvent[];
}

/** The refresh interval suggested to calendar clients. */
const REFRESH = "PT1H";

export function calendarText({ name, at, events }: Calendar): string {
  const lines = [
    "BEGIN:VCALENDAR",
    "VERSION:2.0",
    "PRODID:-//kapacitor//on call//EN",
    "CALSCALE:GREGORIAN",
    "METHOD:PUBLISH",
    `X-WR-CALNAME:${escaped(name)}`,
    `REFRESH-INTERVAL;VALUE=DURATION:${REFRESH}`,
    `X-PUBLISHED-TTL:${REFRESH}`,
    ...events.flatMap(({ id, title, from, until }) => [
      "BEGIN:VEVENT",
      `UID:${escaped(id)}`,
      `DTSTAMP:${timeText(at)}`,
      `DTSTART:${timeText(from)}`,
      `DTEND:${timeText(until)}`,
      // The event is transparent, so it does not block the person's calendar.
      `SUMMARY:${escaped(title)}`,
      "TRANSP:TRANSPARENT",
      "END:VEVENT",
    ]),
    "END:VCALENDAR",
  ];
  return lines.map((line) => `${folded(line)}\r\n`).join("");
}

function timeText(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 19).replaceAll(/[-:]/g, "")}Z`;
}

function escaped(text: string): string {
  return text
    .replaceAll(/[\\;,]/g, (mark) => `\\${mark}`)
    .replaceAll(/\r\n|\r|\n/g, "\\n")
    .replaceAll(/\p{Cc}/gu, " ");
}

/** Maximum bytes per line, without the line ending. */
const LINE_MAX = 75;

/** Folds a long line as RFC 5545 requires, without splitting a character. */
function folded(line: string): string {
  if (Buffer.byteLength(line) <= LINE_MAX) return line;
  const parts: string[] = [];
  let part = "";
  let length = 0;
  for (const character of line) {
    const bytes = Buffer.byteLength(character);
    if (length + bytes > LINE_MAX) {
      parts.push(part);
      [part, length] = ["", 1];
    }
    part += character;
    length += bytes;
  }
  return [...parts, part].join("\r\n ");
}

/** Turns as an iCalendar (RFC 5545): names and times alone. */

export interface CalendarEvent {
  /** Unlike that of any other event of the calendar. */
  readonly id: string;
  readonly title: string;
  /** ms. */
  readonly from: number;
  readonly until: number;
}

export interface Calendar {
  readonly name: string;
  /** When it is made, ms. */
  readonly at: number;
  readonly events: readonly CalendarEvent[];
}

/** The time after which programs that subscribe to a calendar are asked to load it again. */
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
      // A person on call can have other plans.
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

/** Bytes of a line, without its end. */
const LINE_MAX = 75;

/** A long line goes on below, behind a space. Characters stay whole. */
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

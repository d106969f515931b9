/** `/ack/calendar/<token>.ics`: a rota as an iCalendar feed. */

import { CALENDAR_END, CALENDAR_PATH } from "#domain/http/ack-path.ts";
import { calendarText } from "#oncall/ical/calendar-text.ts";
import { rotaCalendar } from "#oncall/ical/rota-calendar.ts";
import type { Services } from "../services.ts";

const HEADERS = {
  "Content-Type": "text/calendar; charset=utf-8",
  "Cache-Control": "no-store",
  "X-Content-Type-Options": "nosniff",
  "X-Robots-Tag": "noindex, nofollow",
} as const;

/** Returns `undefined` for an invalid token. */
export function calendarResponse(
  method: string,
  path: string,
  { clock, oncall }: Services<"oncall">,
): Response | undefined {
  if (!path.endsWith(CALENDAR_END)) return undefined;
  const token = path.slice(CALENDAR_PATH.length, -CALENDAR_END.length);
  const rota = oncall.calendars.rotaOf(token);
  if (rota === undefined || !oncall.directory.has(rota)) return undefined;
  const calendar = rotaCalendar(oncall.directory, rota, oncall.people(), clock.now().ms);
  return new Response(method === "HEAD" ? null : calendarText(calendar), { headers: HEADERS });
}

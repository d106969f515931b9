/** `/alerts/marks`: annotations in the alert history. An extension. */

import type { Mark } from "#alert/history/mark.ts";
import type { MarkEdit } from "#alert/history/ports.ts";
import type { Mark as MarkJson } from "#api/history.ts";
import { authorOf } from "#auth/author.ts";
import { formatTime, parseTime, type Time } from "#lib/time.ts";
import { badRequest, unknown } from "../errors.ts";
import { readTimeRange } from "../middleware/time-range.ts";
import { bodyOf } from "../middleware/validate.ts";
import { routesUsing } from "../route.ts";
import type { Services } from "../services.ts";

const route = routesUsing<Services<"history" | "oncall">>();

export const marks = [
  route("GET /alerts/marks", ({ query }, services) => {
    const { sinceMs, untilMs } = readTimeRange(query, services.clock.now());
    const found = services.marks
      .list()
      .filter(({ time }) => time.ms >= sinceMs && time.ms < untilMs);
    return { marks: found.map(markJson) };
  }),
  route(
    "POST /alerts/marks",
    async (call, services) => {
      const definitions = services.marks;
      const { text, time, user } = call.body;
      const given = timeOf(time ?? "");
      const edit = await definitions.create({
        text,
        ...(given === undefined ? { time: services.clock.now(), isNow: true } : { time: given }),
        user: services.settings.authEnabled ? authorOf(call.user, services) : (user ?? ""),
      });
      return markJson(edited(edit));
    },
    bodyOf("mark"),
  ),
  route("DELETE /alerts/marks/:id", async (call, services) => {
    edited(await services.marks.remove(call.params.id));
  }),
];

function edited(edit: MarkEdit): Mark {
  if (edit.kind === "done") return edit.mark;
  throw edit.reason === "unknown" ? unknown(edit.error) : badRequest(`invalid mark: ${edit.error}`);
}

function timeOf(given: string): Time | undefined {
  if (given === "") return undefined;
  const time = parseTime(given);
  if (time === undefined) {
    throw badRequest(`invalid mark: invalid time ${JSON.stringify(given)}; expected RFC 3339`);
  }
  return time;
}

export function markJson({ about, id, time, text, user }: Mark): MarkJson {
  return { id, time: formatTime(time.ms, time.ns), text, user, ...(about && { note: true }) };
}

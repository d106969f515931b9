/** `/oncall`: who is on call, and shift swaps. An extension. */

import { type Static, Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import { parseInfluxDuration } from "#lib/duration.ts";
import { schemaError } from "#lib/formats/schema-error.ts";
import { formatTime, parseTime } from "#lib/time.ts";
import { DAY_MS } from "#lib/time-units.ts";
import type { CoverageGap } from "#oncall/coverage-gaps.ts";
import type { OncallService } from "#oncall/oncall-service.ts";
import type { Span } from "#oncall/person.ts";
import type { Swap } from "#oncall/records.ts";
import type { Rota } from "#oncall/rota.ts";
import { nowAndNext, type Shift, shiftsBetween, withYields } from "#oncall/shifts.ts";
import { badRequest, unknown } from "../errors.ts";
import { ONCALL_DAYS_MAX } from "../limits.ts";
import { readJson } from "../middleware/body.ts";
import { NOT_MODIFIED } from "../middleware/response-cache.ts";
import { jsonResponse, noContent } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";
import { unwrapEdit } from "./people.ts";

const maybeText = Type.Optional(Type.Union([Type.String(), Type.Null()]));

const SwapBody = Type.Object({
  rota: Type.String(),
  who: Type.String({ description: "ID of the person who covers the shift." }),
  from: maybeText,
  until: maybeText,
  duration: maybeText,
  user: maybeText,
});

export const oncall = defineResource({
  name: "oncall",
  doc: "On-call shifts and swaps.",
  routes: [
    {
      method: "GET",
      path: "/oncall",
      summary:
        "Shows for each rota who is on call now and next, the shifts in a time range, and the swaps.",
      query: {
        rota: "A rota ID. Default: all rotas.",
        from: "RFC 3339. Default: now.",
        until: "RFC 3339. Default: four weeks after from.",
      },
      responses: {
        200:
          '{"from", "until", "rotas": […], "problems": [{"rota", "kind", "from", "until", "who", ' +
          '"says"}]}. In a shift, who is null if nobody is on call, and gap gives the reason. ' +
          "instead is the person originally scheduled, and missing is a scheduled person who is " +
          "unavailable. The kind of a problem is gap (nobody is on call), absence (a shift during " +
          "time off is not covered) or no-way (the person cannot be notified)",
        ...NOT_MODIFIED,
        400: "error",
        404: "there is no such rota",
      },
      isCacheable: true,
      handler: showOncall,
    },
    {
      method: "POST",
      path: "/oncall/swaps",
      summary:
        "Assigns all or part of a shift to a person, by default from now until the end of the shift. A swap of the current shift takes effect when that person accepts it. With authentication, the user is the authenticated user.",
      body: SwapBody,
      responses: { 200: "the swap", 400: "error", 404: "error", 503: "the limit has been reached" },
      handler: createSwap,
    },
    {
      method: "POST",
      path: "/oncall/swaps/:id/accept",
      summary: "Accepts a swap that a colleague has requested.",
      responses: { 200: "the swap", 404: "the swap does not exist or has ended" },
      handler: async ({ params }, services) =>
        jsonResponse(swapJson(unwrapEdit(await services.oncall.swaps.accept(params["id"] ?? "")))),
    },
    {
      method: "DELETE",
      path: "/oncall/swaps/:id",
      summary: "Cancels a swap.",
      responses: { 204: "ended", 404: "the swap does not exist or has ended" },
      handler: async ({ params, user }, services) => {
        const by = services.settings.authEnabled ? user.name : "";
        unwrapEdit(await services.oncall.swaps.end(params["id"] ?? "", by));
        return noContent();
      },
    },
  ],
});

async function showOncall({ query }: RouteRequest, services: HttpServices): Promise<Response> {
  const { clock, oncall: service } = services;
  const nowMs = service.directory.now(clock.now().ms);
  const span = spanOf(query, nowMs);
  const wanted = query.get("rota");
  const selected = service.rotas().filter(({ id }) => wanted === null || id === wanted);
  if (wanted !== null && selected.length === 0)
    throw unknown(`there is no rota ${wanted}`, "unknown-rota");
  const finder = service.gapFinder(await services.topicReads.health());
  const [shown, problems]: [object[], CoverageGap[]] = [[], []];
  for await (const rota of withYields(withOffHoursRotas(service, selected), clock)) {
    const turns = shiftsBetween(service.directory, rota.id, span);
    problems.push(...finder.find(rota, turns, nowMs));
    if (selected.includes(rota)) shown.push(rotaJson(service, rota, turns, nowMs));
  }
  return jsonResponse({
    from: timeText(span.from),
    until: timeText(span.until),
    rotas: shown,
    problems: problems.map(problemJson),
  });
}

/** Adds the off-hours rotas that these rotas refer to, recursively. */
function withOffHoursRotas(service: OncallService, rotas: readonly Rota[]): readonly Rota[] {
  const all = new Map(service.rotas().map((rota) => [rota.id, rota]));
  const wanted = new Set(rotas);
  for (const { rest = "" } of wanted) {
    const other = all.get(rest);
    if (other !== undefined) wanted.add(other);
  }
  return [...wanted];
}

function rotaJson(
  { directory, swaps }: OncallService,
  rota: Rota,
  turns: readonly Shift[],
  nowMs: number,
): object {
  const { now, next } = nowAndNext(directory, rota.id, nowMs);
  return {
    ...rota,
    now: shiftJson(now),
    next: next === undefined ? null : shiftJson(next),
    turns: turns.map(shiftJson),
    swaps: swaps.of(rota.id).map(swapJson),
  };
}

async function createSwap(call: RouteRequest, services: HttpServices): Promise<Response> {
  const body = await readJson(call.request);
  if (!body.ok) throw badRequest(`invalid swap json: ${body.error}`);
  if (!Value.Check(SwapBody, body.value)) {
    throw badRequest(`invalid swap json: ${schemaError(SwapBody, body.value)}`);
  }
  const { rota, who, user } = body.value;
  const by = services.settings.authEnabled ? call.user.name : (user ?? "");
  const times = timesOf(body.value, services.clock.now().ms);
  return jsonResponse(
    swapJson(unwrapEdit(await services.oncall.swaps.make({ rota, who, by, ...times }))),
  );
}

function timesOf(body: Static<typeof SwapBody>, nowMs: number): Partial<Span> {
  const from = body.from ? parseTimeValue("from", body.from) : undefined;
  const begun = from === undefined ? {} : { from };
  if (body.until && body.duration)
    throw badRequest("invalid swap: set either until or duration, not both");
  if (body.until) return { ...begun, until: parseTimeValue("until", body.until) };
  if (!body.duration) return begun;
  const length = parseInfluxDuration(body.duration);
  if (length === undefined || Number(length) <= 0) {
    throw badRequest(
      `invalid swap: invalid duration ${JSON.stringify(body.duration)}; expected a value such as 4h`,
    );
  }
  return { ...begun, until: Math.max(from ?? nowMs, nowMs) + Math.ceil(Number(length) / 1e6) };
}

/** The time range of a request. */
export function spanOf(query: URLSearchParams, nowMs: number): Span {
  const [first, last] = [query.get("from"), query.get("until")];
  const from = first === null ? nowMs : parseTimeValue("from", first);
  const until = last === null ? from + FOUR_WEEKS_MS : parseTimeValue("until", last);
  if (until > from && until - from <= ONCALL_DAYS_MAX * DAY_MS) return { from, until };
  throw badRequest(`until must be later than from, by at most ${ONCALL_DAYS_MAX} days`);
}

const FOUR_WEEKS_MS = 28 * DAY_MS;

function parseTimeValue(key: string, given: string): number {
  const time = parseTime(given);
  if (time !== undefined) return time.ms;
  throw badRequest(`${key}: invalid time ${JSON.stringify(given)}; expected RFC 3339`);
}

export function shiftJson({ from, until, who, rota, turnOf, swap, missing, gap }: Shift): object {
  return {
    from: timeText(from),
    until: until === Number.POSITIVE_INFINITY ? null : timeText(until),
    who: who ?? null,
    rota,
    ...(turnOf === undefined || turnOf === who ? {} : { instead: turnOf }),
    ...(swap === undefined ? {} : { swap }),
    ...(missing === undefined ? {} : { missing }),
    ...(gap === undefined ? {} : { gap }),
  };
}

function problemJson({ rota, kind, from, until, who, says }: CoverageGap): object {
  const times = { from: timeText(from), until: timeText(until) };
  return { rota, kind, ...times, ...(who === undefined ? {} : { who }), says };
}

function swapJson({ id, rota, who, from, until, by, isAsked }: Swap): object {
  const times = { from: timeText(from), until: timeText(until) };
  return { id, rota, who, ...times, by, asked: isAsked === true };
}

function timeText(ms: number): string {
  return formatTime(ms, 0);
}

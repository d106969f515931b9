/**
 * `/alerts/history`: level changes across all members and restarts, with the outcome at each
 * handler. An extension.
 */

import { type HistoryEvent, type HistoryPosition, outcomeOf } from "#alert/history/entry.ts";
import type { HistoryPage, HistoryQuery } from "#alert/history/ports.ts";
import {
  HistorySummarizer,
  type HistorySummary,
  type Noise,
  type SummaryOptions,
} from "#alert/history/summary.ts";
import { type Level, levelName, parseLevel } from "#alert/level.ts";
import { HISTORY_PAGE_MAX, HISTORY_READ_MAX } from "#alert/limits.ts";
import { matchProblem } from "#alert/match.ts";
import { formatGoDuration, parseInfluxDuration } from "#lib/duration.ts";
import { errorMessage } from "#lib/errors.ts";
import { formatTime, nanosText, timeFromNanos } from "#lib/time.ts";
import { HOUR_MS, WEEK_MS } from "#lib/time-units.ts";
import { badRequest } from "../errors.ts";
import { SUMMARY_NOISE_MAX, SUMMARY_STEPS_MAX } from "../limits.ts";
import { readListParams } from "../middleware/list-params.ts";
import { RANGE_QUERY, readTimeRange } from "../middleware/time-range.ts";
import { compactJsonResponse } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

const HISTORY_QUERY = {
  topic: "Only events of these topics. Repeatable.",
  id: "Only events with these IDs. Repeatable.",
  match: "A handler match expression, such as level() == CRITICAL AND \"host\" == 'web1'.",
  level:
    "Only changes to these levels. In a summary, only alerts whose highest level is one of them. Repeatable.",
  text: "Only events whose message or ID contains this text, ignoring case. Repeatable; all must match.",
  ...RANGE_QUERY,
} as const;

const FIELDS: Readonly<Record<string, (event: HistoryEvent) => unknown>> = {
  topic: ({ topic }) => topic,
  id: ({ id }) => id,
  time: ({ dataTime }) => formatTime(dataTime.ms, dataTime.ns),
  at: ({ atMs }) => formatTime(atMs, 0),
  level: ({ level }) => levelName(level),
  previousLevel: ({ previousLevel }) => levelName(previousLevel),
  message: ({ message }) => message,
  tags: ({ tags }) => tags,
  task: ({ taskName }) => taskName,
  fields: ({ fields }) => fields,
  handlers: ({ ends }) => ends.map(endJson),
};

export const history = defineResource({
  name: "history",
  doc: "Alert history.",
  routes: [
    {
      method: "GET",
      path: "/alerts/history",
      summary: "Lists level changes, newest first, with the outcome at each handler.",
      query: {
        ...HISTORY_QUERY,
        fields: "The properties to return. Repeatable. Default: all.",
        limit: `Maximum number of events, up to ${HISTORY_PAGE_MAX}. Default: 100.`,
        after: "The `next` cursor of the previous response, to get the next page.",
      },
      responses: {
        200:
          '{"events": [{"topic", "id", "time", "at", "level", "previousLevel", "message", "tags", ' +
          '"task", "fields", "handlers": [{"handler", "outcome", "reason", "at", "member"}]}], ' +
          '"next"}. time is the data\'s timestamp, and at is the wall-clock time. outcome is told ' +
          "(sent), failed, overtaken (a newer event was sent instead), silenced, unwanted (not " +
          "matched) or inhibited. member is the member that made the attempt. next is empty on the " +
          "last page",
        400: "error",
      },
      handler: listHistory,
    },
    {
      method: "GET",
      path: "/alerts/history/summary",
      summary: "Counts the alerts in a time range, and lists the noisiest alerts and tasks.",
      query: {
        ...HISTORY_QUERY,
        since: "Start of the time range: RFC 3339, or a duration before now. Default: 7d.",
        step: `Length of each time bucket. Default: 1h. At most ${SUMMARY_STEPS_MAX} buckets are allowed.`,
      },
      responses: {
        200:
          '{"since", "until", "step", "alerts", "recoveries", "meanTimeToRecovery", "counts": ' +
          '[{"time", "INFO", "WARNING", "CRITICAL"}], "events": [{"topic", "id", "task", "alerts", ' +
          '"trouble", "level", "message"}], "tasks": [{"task", "alerts", "trouble", "level"}]}. ' +
          "Each alert is counted once, at its start time and with its highest level. Empty buckets " +
          `are omitted. trouble is the total time spent firing. At most ${SUMMARY_NOISE_MAX} ` +
          "events and tasks are listed",
        400: "error",
      },
      handler: showSummary,
    },
  ],
});

async function listHistory(call: RouteRequest, services: HttpServices): Promise<Response> {
  const { fields, limit } = readListParams(call.query);
  if (limit < 1 || limit > HISTORY_PAGE_MAX) {
    throw badRequest(
      `invalid limit parameter "${limit}": must be between 1 and ${HISTORY_PAGE_MAX}`,
    );
  }
  const unknown = fields.find((field) => !Object.hasOwn(FIELDS, field));
  if (unknown !== undefined) throw badRequest(`unsupported field "${unknown}"`);
  const after = call.query.get("after") ?? "";
  const page = await readFilteredPage(services, readTextFilter(call), {
    ...readHistoryQuery(call, services),
    ...(after === "" ? {} : { after: decodeCursor(after) }),
    limit,
  });
  const shown = Object.entries(FIELDS).filter(
    ([name]) => fields.length === 0 || fields.includes(name),
  );
  const last = page.isWhole ? undefined : page.events.at(-1);
  return compactJsonResponse({
    events: page.events.map((event) =>
      Object.fromEntries(shown.map(([name, read]) => [name, read(event)])),
    ),
    next: last === undefined ? "" : encodeCursor(last),
  });
}

/** The request's filters, without pagination. */
function readHistoryQuery(
  { query }: RouteRequest,
  { clock }: HttpServices,
): Omit<HistoryQuery, "limit" | "after"> {
  return {
    topics: query.getAll("topic"),
    ids: query.getAll("id"),
    levels: query.getAll("level").map(levelOf),
    match: query.get("match") ?? "",
    ...readTimeRange(query, clock.now()),
  };
}

type Searchable = Pick<HistoryEvent, "id" | "message">;

/** A predicate for the `text` parameters, or `undefined` if there are none. */
function readTextFilter({ query }: RouteRequest): ((event: Searchable) => boolean) | undefined {
  const texts = query.getAll("text").map((text) => text.toLowerCase());
  if (texts.length === 0) return undefined;
  return ({ id, message }) => {
    const haystack = `${message}\n${id}`.toLowerCase();
    return texts.every((text) => haystack.includes(text));
  };
}

/** Reads as many history pages as it takes to fill one page of matches. */
async function readFilteredPage(
  services: HttpServices,
  matchesText: ((event: Searchable) => boolean) | undefined,
  query: HistoryQuery,
): Promise<HistoryPage> {
  if (matchesText === undefined) return readPage(services, query);
  const events: HistoryEvent[] = [];
  let { after } = query;
  for (;;) {
    const cursor = after === undefined ? {} : { after };
    const page = await readPage(services, { ...query, ...cursor, limit: HISTORY_READ_MAX });
    const found = page.events.filter(matchesText);
    const room = query.limit - events.length;
    events.push(...found.slice(0, room));
    if (found.length > room || page.isWhole) return { events, isWhole: found.length <= room };
    after = page.events.at(-1);
  }
}

async function readPage(services: HttpServices, query: HistoryQuery): Promise<HistoryPage> {
  const reads = services.history;
  try {
    const problem = matchProblem(query.match, services.clock);
    if (problem !== undefined) throw new Error(problem);
    return await reads.read(query);
  } catch (error) {
    if (query.match === "") throw error;
    throw badRequest(`invalid match parameter: ${errorMessage(error)}`);
  }
}

function levelOf(text: string): Level {
  const level = parseLevel(text);
  if (level === undefined) throw badRequest(`unknown alert level '${text.toUpperCase()}'`);
  return level;
}

function endJson(end: HistoryEvent["ends"][number]): unknown {
  const { handler, reason, atMs, by } = end;
  return { handler, outcome: outcomeOf(end) ?? "", reason, at: formatTime(atMs, 0), member: by };
}

async function showSummary(call: RouteRequest, services: HttpServices): Promise<Response> {
  const query = readHistoryQuery(call, services);
  const toMs = Math.min(query.untilMs, services.clock.now().ms);
  const wanted = Number.isFinite(query.sinceMs) ? query.sinceMs : toMs - WEEK_MS;
  const stepMs = stepOf(call.query.get("step") ?? "");
  // Align buckets to the step, so that they do not depend on the time of the request.
  const fromMs = Math.floor(wanted / stepMs) * stepMs;
  if ((toMs - fromMs) / stepMs > SUMMARY_STEPS_MAX) {
    throw badRequest(`invalid step parameter: the range has more than ${SUMMARY_STEPS_MAX} steps`);
  }
  const { levels } = query;
  const matchesText = readTextFilter(call);
  const isCounted = (alert: Searchable & Pick<Noise, "worst">): boolean =>
    (levels.length === 0 || levels.includes(alert.worst)) && (matchesText?.(alert) ?? true);
  const summer = new HistorySummarizer({ fromMs, toMs, stepMs, isCounted });
  let after: HistoryPosition | undefined;
  do {
    const page = await readPage(services, {
      // Read all levels: without its recovery, an alert would appear to keep firing.
      ...query,
      levels: [],
      sinceMs: fromMs,
      untilMs: toMs,
      limit: HISTORY_READ_MAX,
      ...(after === undefined ? {} : { after }),
    });
    for (const event of page.events) summer.add(event);
    after = page.isWhole ? undefined : page.events.at(-1);
  } while (after !== undefined);
  return compactJsonResponse(
    summaryJson(summer.summary(SUMMARY_NOISE_MAX), { fromMs, toMs, stepMs }),
  );
}

function stepOf(text: string): number {
  if (text === "") return HOUR_MS;
  const length = Number(parseInfluxDuration(text) ?? 0) / 1e6;
  if (length < 1)
    throw badRequest(
      `invalid step parameter ${JSON.stringify(text)}: expected a duration such as 1h or 1d`,
    );
  return length;
}

function summaryJson(
  summary: HistorySummary,
  { fromMs, toMs, stepMs }: Omit<SummaryOptions, "isCounted">,
): unknown {
  const { alerts, recoveries, meanRecoveryMs, steps, events, tasks } = summary;
  const noise = ({ taskName, alerts: count, firingMs, worst }: Noise) => ({
    task: taskName,
    alerts: count,
    trouble: duration(firingMs),
    level: levelName(worst),
  });
  return {
    since: formatTime(fromMs, 0),
    until: formatTime(toMs, 0),
    step: duration(stepMs),
    alerts,
    recoveries,
    meanTimeToRecovery: meanRecoveryMs === undefined ? "" : duration(meanRecoveryMs),
    counts: steps.flatMap(([, info, warning, critical], i) =>
      info === 0 && warning === 0 && critical === 0
        ? []
        : [
            {
              time: formatTime(fromMs + i * stepMs, 0),
              INFO: info,
              WARNING: warning,
              CRITICAL: critical,
            },
          ],
    ),
    events: events.map((one) => ({
      topic: one.topic,
      id: one.id,
      message: one.message,
      ...noise(one),
    })),
    tasks: tasks.map(noise),
  };
}

/** Rounded to seconds. */
function duration(ms: number): string {
  return formatGoDuration(Math.round(ms / 1000) * 1e9);
}

/** The cursor is valid on every member. */
function encodeCursor({ time, topic, id, level }: HistoryPosition): string {
  const cursor = JSON.stringify([nanosText(time.ms, time.ns), topic, id, level]);
  return Buffer.from(cursor).toString("base64url");
}

function decodeCursor(text: string): HistoryPosition {
  try {
    const cursor: unknown = JSON.parse(Buffer.from(text, "base64url").toString());
    const [nanos, topic, id, number] = Array.isArray(cursor) ? cursor : [];
    const level = ([0, 1, 2, 3] as const).find((one) => one === number);
    if (typeof topic === "string" && typeof id === "string" && level !== undefined) {
      return { time: timeFromNanos(BigInt(nanos)), topic, id, level };
    }
  } catch {
    // Falls through to the error below.
  }
  throw badRequest(
    `invalid after parameter ${JSON.stringify(text)}: expected the next value of a previous response`,
  );
}

/**
 * Routes for diagnosing missing notifications: an event's trace and a handler's queue. Extensions.
 *
 * The trace merges the cluster's history with this member's in-memory trace. The queue is local to
 * this member.
 */

import { Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import type { HandlerReport, OpenGroup } from "#alert/handler-report.ts";
import type { HistoryEvent } from "#alert/history/entry.ts";
import { joinEvaluations } from "#alert/history/trace-merge.ts";
import { levelName } from "#alert/level.ts";
import { HEALTH_TOPIC } from "#alert/topic-table.ts";
import type { TraceEvaluation, TraceStep } from "#alert/trace.ts";
import { WAIT_REASONS } from "#alert/waits.ts";
import { formatTime } from "#lib/time.ts";
import { PEOPLE_TOPIC } from "#oncall/notifications/shift-notification-event.ts";
import { badRequest, unknown } from "../errors.ts";
import { readJson } from "../middleware/body.ts";
import { NOT_MODIFIED } from "../middleware/response-cache.ts";
import { jsonResponse } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

/** Older evaluations are available from `/alerts/history`. */
const STORED_EVALUATIONS_MAX = 100;

const TestBody = Type.Object({ topic: Type.String(), handler: Type.String() });

export const deliveries = defineResource({
  name: "deliveries",
  doc: "Notification delivery, as seen by this member.",
  routes: [
    {
      method: "GET",
      path: "/alerts/topics/:topic/events/:event/trace",
      summary:
        "Shows the latest evaluations of an event, newest first, with the stage that sent or stopped each notification.",
      responses: { 200: '{"link", "topic", "id", "evaluations": […]}', 404: "error" },
      handler: showTrace,
    },
    {
      method: "GET",
      path: "/alerts/topics/:topic/handlers/:handler/queue",
      summary: "Shows the counters and queue of a topic handler or an inline handler.",
      responses: { 200: "the queue", 404: "error" },
      handler: showQueue,
    },
    {
      method: "POST",
      path: "/alerts/tests",
      summary:
        "Sends a test notification through a topic handler or an inline handler: a critical alert, followed by its recovery.",
      body: TestBody,
      responses: {
        200: '{"topic", "handler", "success", "message"}. message is the error if the test failed',
        400: "error",
        404: "error",
      },
      handler: sendTest,
    },
    {
      method: "GET",
      path: "/alerts/health",
      summary:
        "Lists the health of all handlers. For each handler, the worst state on any member is reported.",
      responses: {
        200:
          '{"handlers": [{"topic", "handler", "health", "waiting", "reason", "shownIn"}]}. health ' +
          "is unused, ok, slow (the receiver cannot keep up), broken (the handler cannot run) or " +
          "failing. shownIn is the topic that an inline handler's script names. own-receivers is " +
          `the number of receivers for the topic ${HEALTH_TOPIC}`,
        ...NOT_MODIFIED,
      },
      isCacheable: true,
      handler: showHealth,
    },
  ],
});

async function showTrace(call: RouteRequest, services: HttpServices): Promise<Response> {
  const topic = call.params["topic"] ?? "";
  const id = call.params["event"] ?? "";
  const inMemory = services.delivery.trace(topic, id);
  const stored = await storedOf({ topic, id }, services);
  const evaluations = joinEvaluations(stored, inMemory, services.identity.serverId);
  // The event may have no evaluations if its state came from another member and predates the
  // history.
  if (evaluations.length === 0 && (await services.topicReads.event(topic, id)) === undefined) {
    throw unknown(`unknown event "${id}" in topic "${topic}"`);
  }
  return jsonResponse({
    link: { rel: "self", href: call.uri },
    topic,
    id,
    evaluations: evaluations.toReversed().map(evaluationJson),
  });
}

/** Returns the events oldest first. */
async function storedOf(
  { topic, id }: { readonly topic: string; readonly id: string },
  { history }: HttpServices,
): Promise<readonly HistoryEvent[]> {
  const page = await history.read({
    topics: [topic],
    ids: [id],
    levels: [],
    match: "",
    limit: STORED_EVALUATIONS_MAX,
    sinceMs: Number.NEGATIVE_INFINITY,
    untilMs: Number.POSITIVE_INFINITY,
  });
  return page.events.toReversed();
}

function evaluationJson({ time, level, previousLevel, steps }: TraceEvaluation): unknown {
  return {
    time: formatTime(time.ms, time.ns),
    level: levelName(level),
    previousLevel: levelName(previousLevel),
    steps: steps.map(stepJson),
  };
}

function stepJson({ stage, handler, verdict, reason, at, by }: TraceStep): unknown {
  const step = { stage, handler, verdict, reason, at: formatTime(at.ms, at.ns) };
  return by === undefined ? step : { ...step, member: by };
}

function showQueue(call: RouteRequest, services: HttpServices): Response {
  const topic = call.params["topic"] ?? "";
  const id = call.params["handler"] ?? "";
  const report = services.delivery.handlerReports(topic).find((one) => one.id === id);
  if (report === undefined) throw unknown(`unknown handler: "${id}"`);
  const { groups } = report;
  return jsonResponse({
    link: { rel: "self", href: call.uri },
    ...queueJson(report),
    waits: services.delivery.waits(topic, id).map(({ reason, events, nextMs }) => ({
      reason: WAIT_REASONS[reason],
      events,
      ...(nextMs === undefined ? {} : { next: timeIn(nextMs, services) }),
    })),
    ...(groups === undefined ? {} : { groups: groups.map((one) => groupJson(one, services)) }),
  });
}

async function sendTest({ request }: RouteRequest, services: HttpServices): Promise<Response> {
  const body = await readJson(request);
  if (!body.ok) throw badRequest(`invalid json: ${body.error}`);
  if (!Value.Check(TestBody, body.value)) throw badRequest("must specify topic and handler");
  const { topic, handler } = body.value;
  const problem = await services.delivery.test(topic, handler);
  if (problem === undefined) throw unknown(`unknown handler: "${handler}"`);
  return jsonResponse({ topic, handler, success: problem === "", message: problem });
}

async function showHealth(_call: RouteRequest, services: HttpServices): Promise<Response> {
  const all = await services.topicReads.health();
  // Hide the internal handlers for shift reminders, so that a server with only people defined shows
  // no handlers.
  const ofAlerts = all.filter(({ topic }) => topic !== PEOPLE_TOPIC);
  const handlers = ofAlerts.map(({ id, ...one }) => ({ ...one, handler: id }));
  const healthReceivers = services.delivery.receivers(HEALTH_TOPIC);
  return jsonResponse({ handlers, "own-receivers": healthReceivers });
}

function groupJson({ name, count, dueMs }: OpenGroup, services: HttpServices): unknown {
  return { name, count, due: timeIn(dueMs, services) };
}

function timeIn(waitMs: number, { clock }: HttpServices): string {
  const { ms, ns } = clock.now();
  return formatTime(ms + Math.round(waitMs), ns);
}

function queueJson(report: HandlerReport): object {
  const { topic, id, kind, stopped, lastError, broken } = report;
  const { sent, failed, retried, dropped, waiting, inFlight } = report;
  const { health, slowed, gapMs } = report;
  return {
    topic,
    handler: id,
    kind,
    // `superseded` and `expired` are always 0, and remain for compatibility.
    sent,
    failed,
    retried,
    superseded: 0,
    expired: 0,
    dropped,
    waiting,
    inFlight,
    stopped,
    lastError,
    broken,
    health,
    slowed,
    perSecond: gapMs === 0 ? null : Math.round(1e5 / gapMs) / 100,
  };
}

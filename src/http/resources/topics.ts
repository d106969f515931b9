/**
 * `/alerts/topics`: topics and the states of their events. Handlers are in `handlers.ts`.
 *
 * Single events cannot be deleted: a DELETE under a topic that does not name a handler deletes the
 * topic.
 */

import { dataTimeOf, type EventState } from "#alert/event.ts";
import { type Level, levelName, parseLevel } from "#alert/level.ts";
import type { TopicInfo } from "#alert/ports.ts";
import { formatGoDuration } from "#lib/duration.ts";
import { errorMessage } from "#lib/errors.ts";
import { formatTime } from "#lib/time.ts";
import { badRequest, failure, unknown } from "../errors.ts";
import { listResponse } from "../middleware/long-list.ts";
import { stableUriWithQuery } from "../middleware/request-path.ts";
import { jsonResponse, link, noContent, pathPart } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

const LEVEL_QUERY = { "min-level": "OK (default), INFO, WARNING or CRITICAL." } as const;

export const topics = defineResource({
  name: "topics",
  doc: "Alert topics and their events.",
  routes: [
    {
      method: "GET",
      path: "/alerts/topics",
      summary: "Lists topics by ID.",
      query: { ...LEVEL_QUERY, pattern: "Glob pattern for IDs. Default: all." },
      responses: { 200: '{"link", "topics": […]}', 400: "error" },
      handler: listTopics,
    },
    {
      method: "GET",
      path: "/alerts/topics/*",
      summary: "Shows a topic.",
      responses: { 200: "the topic", 400: "error", 404: "error" },
      handler: getTopic,
    },
    {
      method: "DELETE",
      path: "/alerts/topics/*",
      summary: "Deletes a topic's events, and keeps its handlers.",
      responses: { 204: "deleted, or did not exist", 400: "error" },
      handler: deleteTopic,
    },
    {
      method: "GET",
      path: "/alerts/topics/:topic/events",
      summary: "Lists the events of a topic.",
      query: LEVEL_QUERY,
      responses: { 200: '{"link", "topic", "events": […]}', 400: "error", 500: "unknown topic" },
      handler: listEvents,
    },
    {
      method: "GET",
      path: "/alerts/topics/:topic/events/*",
      summary: "Shows one event.",
      responses: { 200: "the event", 404: "error" },
      handler: getEvent,
    },
  ],
});

async function listTopics(call: RouteRequest, services: HttpServices): Promise<Response> {
  const minLevel = readMinLevel(call.query);
  let found: readonly TopicInfo[];
  try {
    found = await services.topicReads.list(call.query.get("pattern") ?? "", minLevel);
  } catch (error) {
    throw badRequest(`invalid pattern: ${errorMessage(error)}`);
  }
  const href = stableUriWithQuery(call.request.url);
  const before = { link: { rel: "self", href } };
  const { clock } = services;
  return listResponse({ name: "topics", before, slices: [found], item: topicJson, clock });
}

async function getTopic(call: RouteRequest, services: HttpServices): Promise<Response> {
  const id = topicId(call);
  const topic = await services.topicReads.get(id);
  if (topic === undefined) throw unknown(`unknown topic: "${id}"`);
  return jsonResponse(topicJson(topic));
}

async function deleteTopic(call: RouteRequest, services: HttpServices): Promise<Response> {
  // As in upstream, if the whole path is not a topic, its first segment is used.
  const whole = topicId(call);
  const isKnown = services.topics.get(whole) !== undefined;
  await services.topics.delete(isKnown ? whole : (call.rest[0] ?? ""));
  return noContent();
}

async function listEvents(call: RouteRequest, services: HttpServices): Promise<Response> {
  const topic = call.params["topic"] ?? "";
  const events = await services.topicReads.events(topic, readMinLevel(call.query));
  if (events === undefined) throw failure(`failed to get topic events: unknown topic "${topic}"`);
  return listResponse({
    name: "events",
    before: { link: { rel: "self", href: call.uri }, topic },
    slices: [events],
    item: (event) => eventJson(topic, event),
    clock: services.clock,
  });
}

async function getEvent(call: RouteRequest, services: HttpServices): Promise<Response> {
  const topic = call.params["topic"] ?? "";
  const id = call.params["*"] ?? "";
  const event = await services.topicReads.event(topic, id);
  if (event === undefined) throw unknown(`unknown event "${id}" in topic "${topic}"`);
  return jsonResponse(eventJson(topic, event));
}

function topicId(call: RouteRequest): string {
  const id = call.params["*"] ?? "";
  if (id === "") throw badRequest("must specify topic id on path");
  return id;
}

function readMinLevel(query: URLSearchParams): Level {
  const text = query.get("min-level") ?? "";
  const level = text === "" ? 0 : parseLevel(text);
  if (level === undefined) throw badRequest(`unknown alert level '${text.toUpperCase()}'`);
  return level;
}

function topicJson(topic: TopicInfo): unknown {
  const path = `/alerts/topics/${pathPart(topic.id)}`;
  return {
    link: link(path),
    id: topic.id,
    level: levelName(topic.level),
    collected: topic.collected,
    "events-link": link(`${path}/events`, "events"),
    "handlers-link": link(`${path}/handlers`, "handlers"),
  };
}

function eventJson(topic: string, event: EventState): unknown {
  const { ms, ns } = dataTimeOf(event);
  return {
    link: link(`/alerts/topics/${pathPart(topic)}/events/${pathPart(event.id)}`),
    id: event.id,
    state: {
      message: event.message,
      details: event.details,
      time: formatTime(ms, ns),
      duration: formatGoDuration(event.duration),
      level: levelName(event.level),
    },
  };
}

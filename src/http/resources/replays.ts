/** `/replays`: feeds recordings or live query results to tasks. */

import {
  LiveBatchBody,
  LiveQueryBody,
  parseLiveBatchRequest,
  parseLiveQueryRequest,
  parseReplayRequest,
  ReplayBody,
} from "#tasks/recordings/recording-request.ts";
import type { StoredReplay } from "#tasks/recordings/recording-store.ts";
import { badRequest, unknown } from "../errors.ts";
import { jsonOf } from "../middleware/body.ts";
import { LIST_QUERY, listItems, readListParams } from "../middleware/list-params.ts";
import { jsonResponse, link, noContent, pathPart, statsJson } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

const created = {
  201: "the replay, running",
  400: "error",
  404: "error",
  500: "error",
} as const;

export const replays = defineResource({
  name: "replays",
  doc: "Replays: separate runs of a task on recorded or queried data.",
  routes: [
    {
      method: "GET",
      path: "/replays",
      summary:
        "Lists replays, newest first. `started` is returned only if `fields` names it, and is empty if unknown.",
      query: LIST_QUERY,
      responses: { 200: '{"replays": […]}', 400: "error" },
      handler: listReplays,
    },
    {
      method: "POST",
      path: "/replays",
      summary: "Replays a recording to a task.",
      body: ReplayBody,
      responses: created,
      handler: replay,
    },
    {
      method: "POST",
      path: "/replays/batch",
      summary: "Runs a batch task's queries for a past time range and replays the results.",
      body: LiveBatchBody,
      responses: { ...created },
      handler: replayBatch,
    },
    {
      method: "POST",
      path: "/replays/query",
      summary: "Replays the result of a query to a task.",
      body: LiveQueryBody,
      responses: { ...created },
      handler: replayQuery,
    },
    {
      method: "GET",
      path: "/replays/*",
      summary: "Shows a replay.",
      responses: { 200: "the replay", 202: "the replay, running", 400: "error", 404: "error" },
      handler: getReplay,
    },
    {
      method: "DELETE",
      path: "/replays/*",
      summary: "Deletes the record of a replay. A running replay continues.",
      responses: { 204: "deleted, or did not exist", 400: "error" },
      handler: deleteReplay,
    },
  ],
});

function listReplays(call: RouteRequest, services: HttpServices): Response {
  const params = readListParams(call.query);
  const rows = services.replays.list(params);
  const items = listItems(rows, params, {
    fields: FIELDS,
    always: ["id", "link"],
    onRequest: ["started"],
  });
  return jsonResponse({ replays: items });
}

async function replay(call: RouteRequest, services: HttpServices): Promise<Response> {
  const request = parseReplayRequest(await jsonOf(call.request));
  return replayResponse(await services.replays.replay(request), 201);
}

async function replayBatch(call: RouteRequest, services: HttpServices): Promise<Response> {
  const replays = services.replays;
  const request = parseLiveBatchRequest(await jsonOf(call.request), services.clock.now());
  return replayResponse(await replays.replayBatch(request), 201);
}

async function replayQuery(call: RouteRequest, services: HttpServices): Promise<Response> {
  const replays = services.replays;
  const request = parseLiveQueryRequest(await jsonOf(call.request));
  return replayResponse(await replays.replayQuery(request), 201);
}

function getReplay(call: RouteRequest, services: HttpServices): Response {
  const found = services.replays.get(replayId(call));
  if (found === undefined) throw unknown("could not find replay: no replay exists");
  return replayResponse(found, found.status === "running" ? 202 : 200);
}

async function deleteReplay(call: RouteRequest, services: HttpServices): Promise<Response> {
  await services.replays.delete(replayId(call));
  return noContent();
}

function replayId(call: RouteRequest): string {
  const id = call.params["*"] ?? "";
  if (id === "") throw badRequest("must specify replay id on path");
  return id;
}

function replayResponse(row: StoredReplay, status: number): Response {
  const body: Record<string, unknown> = {};
  for (const field of OBJECT_ORDER) body[field] = FIELDS[field](row);
  body["stats"] = row.stats === undefined ? {} : statsJson(row.stats);
  return jsonResponse(body, status);
}

const FIELDS = {
  link: (row: StoredReplay) => link(`/replays/${pathPart(row.id)}`),
  id: (row: StoredReplay) => row.id,
  task: (row: StoredReplay) => row.task,
  recording: (row: StoredReplay) => row.recording,
  "recording-time": (row: StoredReplay) => row.recordingTime,
  clock: (row: StoredReplay) => row.clock,
  date: (row: StoredReplay) => row.date,
  error: (row: StoredReplay) => row.error,
  status: (row: StoredReplay) => row.status,
  progress: (row: StoredReplay) => row.progress,
  started: (row: StoredReplay) => row.started ?? "",
} as const;

/** The key order for a single replay, which is followed by `stats`. Lists sort their keys. */
const OBJECT_ORDER = [
  "link",
  "id",
  "task",
  "recording",
  "recording-time",
  "clock",
  "date",
  "error",
  "status",
  "progress",
] as const;

/** `/recordings`: make recordings of streams and queries, show, list and delete them. */

import {
  BatchBody,
  parseBatchRequest,
  parseQueryRequest,
  parseStreamRequest,
  QueryBody,
  StreamBody,
} from "#tasks/recordings/recording-request.ts";
import type { StoredRecording } from "#tasks/recordings/recording-store.ts";
import { badRequest, failure } from "../errors.ts";
import { jsonOf } from "../middleware/body.ts";
import { LIST_QUERY, listItems, readListParams } from "../middleware/list-params.ts";
import { jsonResponse, link, noContent, pathPart } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

const created = { 201: "the recording, running", 400: "error", 500: "error" } as const;

export const recordings = defineResource({
  name: "recordings",
  doc: "Recordings: saved task input, for replays and backtests.",
  routes: [
    {
      method: "GET",
      path: "/recordings",
      summary:
        "Lists recordings, newest first. `started` and `task` are returned only if `fields` names them, and are empty if unknown.",
      query: LIST_QUERY,
      responses: { 200: '{"recordings": […]}', 400: "error" },
      handler: listRecordings,
    },
    {
      method: "POST",
      path: "/recordings/stream",
      summary: "Records the points of a stream task until a point after `stop` arrives.",
      body: StreamBody,
      responses: { ...created, 404: "error" },
      handler: recordStream,
    },
    {
      method: "POST",
      path: "/recordings/batch",
      summary: "Records the query results of a batch task for a past time range.",
      body: BatchBody,
      responses: { ...created, 404: "error" },
      handler: recordBatch,
    },
    {
      method: "POST",
      path: "/recordings/query",
      summary: "Records the result of a query.",
      body: QueryBody,
      responses: { ...created },
      handler: recordQuery,
    },
    {
      method: "GET",
      path: "/recordings/*",
      summary: "Shows a recording.",
      responses: {
        200: "the recording",
        202: "the recording, running",
        400: "error",
        500: "there is no such recording",
      },
      handler: getRecording,
    },
    {
      method: "DELETE",
      path: "/recordings/*",
      summary: "Deletes a recording with its file.",
      responses: {
        204: "deleted, or did not exist",
        400: "error",
        500: "deleted, but its file was missing",
      },
      handler: deleteRecording,
    },
  ],
});

function listRecordings(call: RouteRequest, services: HttpServices): Response {
  const params = readListParams(call.query);
  const rows = services.recordings.list(params);
  const items = listItems(rows, params, {
    fields: FIELDS,
    always: ["id", "link"],
    onRequest: ["started", "task"],
  });
  return jsonResponse({ recordings: items });
}

async function recordStream(call: RouteRequest, services: HttpServices): Promise<Response> {
  const request = parseStreamRequest(await jsonOf(call.request));
  return recordingResponse(await services.recordings.recordStream(request), 201);
}

async function recordBatch(call: RouteRequest, services: HttpServices): Promise<Response> {
  const recordings = services.recordings;
  const request = parseBatchRequest(await jsonOf(call.request), services.clock.now());
  return recordingResponse(await recordings.recordBatch(request), 201);
}

async function recordQuery(call: RouteRequest, services: HttpServices): Promise<Response> {
  const recordings = services.recordings;
  const request = parseQueryRequest(await jsonOf(call.request));
  return recordingResponse(await recordings.recordQuery(request), 201);
}

function getRecording(call: RouteRequest, services: HttpServices): Response {
  const recording = services.recordings.get(recordingId(call));
  if (recording === undefined) throw failure("error finding recording: no recording exists");
  return recordingResponse(recording, recording.status === "running" ? 202 : 200);
}

async function deleteRecording(call: RouteRequest, services: HttpServices): Promise<Response> {
  await services.recordings.delete(recordingId(call));
  return noContent();
}

function recordingId(call: RouteRequest): string {
  const id = call.params["*"] ?? "";
  if (id === "") throw badRequest("must specify recording id on path");
  return id;
}

function recordingResponse(recording: StoredRecording, status: number): Response {
  const body: Record<string, unknown> = {};
  for (const field of OBJECT_ORDER) body[field] = FIELDS[field](recording);
  return jsonResponse(body, status);
}

const FIELDS = {
  link: (row: StoredRecording) => link(`/recordings/${pathPart(row.id)}`),
  id: (row: StoredRecording) => row.id,
  type: (row: StoredRecording) => row.type,
  // Release 0ee3ea4 stored −1 for a recording without a file.
  size: (row: StoredRecording) => Math.max(0, row.size),
  date: (row: StoredRecording) => row.date,
  error: (row: StoredRecording) => row.error,
  status: (row: StoredRecording) => row.status,
  progress: (row: StoredRecording) => row.progress,
  started: (row: StoredRecording) => row.started ?? "",
  task: (row: StoredRecording) => row.task ?? "",
} as const;

/** The key order for a single recording. Lists sort their keys. */
const OBJECT_ORDER = ["link", "id", "type", "size", "date", "error", "status", "progress"] as const;

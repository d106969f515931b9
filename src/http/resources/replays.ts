/** `/replays`: feed recordings, or live answers to queries, to tasks. */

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
import { answerJson, answerNothing, link, pathPart, statsJson } from "../response.ts";
import { type Call, defineResource } from "../route.ts";
import type { HttpServices } from "../services.ts";

const created = {
  201: "the replay, running",
  400: "error",
  404: "error",
  500: "error",
} as const;

export const replays = defineResource({
  name: "replays",
  doc: "Replays: recorded or queried points for a separate run of a task.",
  routes: [
    {
      method: "GET",
      path: "/replays",
      summary:
        "Lists replays, the newest first. `started` is given when `fields` names it, empty where unknown.",
      query: LIST_QUERY,
      answers: { 200: '{"replays": […]}', 400: "error" },
      answer: listReplays,
    },
    {
      method: "POST",
      path: "/replays",
      summary: "Sends a recording to a task.",
      body: ReplayBody,
      answers: created,
      answer: replay,
    },
    {
      method: "POST",
      path: "/replays/batch",
      summary: "Sends the answers to its queries to a batch task.",
      body: LiveBatchBody,
      answers: { ...created },
      answer: replayBatch,
    },
    {
      method: "POST",
      path: "/replays/query",
      summary: "Sends the answer to a query to a task.",
      body: LiveQueryBody,
      answers: { ...created },
      answer: replayQuery,
    },
    {
      method: "GET",
      path: "/replays/*",
      summary: "Shows a replay.",
      answers: { 200: "the replay", 202: "the replay, running", 400: "error", 404: "error" },
      answer: getReplay,
    },
    {
      method: "DELETE",
      path: "/replays/*",
      summary: "Forgets a replay; one that runs goes on.",
      answers: { 204: "gone, or was never there", 400: "error" },
      answer: deleteReplay,
    },
  ],
});

function listReplays(call: Call, services: HttpServices): Response {
  const params = readListParams(call.query);
  const rows = services.replays.list(params);
  const items = listItems(rows, params, {
    fields: FIELDS,
    always: ["id", "link"],
    onRequest: ["started"],
  });
  return answerJson({ replays: items });
}

async function replay(call: Call, services: HttpServices): Promise<Response> {
  const request = parseReplayRequest(await jsonOf(call.request));
  return answerReplay(await services.replays.replay(request), 201);
}

async function replayBatch(call: Call, services: HttpServices): Promise<Response> {
  const replays = services.replays;
  const request = parseLiveBatchRequest(await jsonOf(call.request), services.clock.now());
  return answerReplay(await replays.replayBatch(request), 201);
}

async function replayQuery(call: Call, services: HttpServices): Promise<Response> {
  const replays = services.replays;
  const request = parseLiveQueryRequest(await jsonOf(call.request));
  return answerReplay(await replays.replayQuery(request), 201);
}

function getReplay(call: Call, services: HttpServices): Response {
  const found = services.replays.get(replayId(call));
  if (found === undefined) throw unknown("could not find replay: no replay exists");
  return answerReplay(found, found.status === "running" ? 202 : 200);
}

async function deleteReplay(call: Call, services: HttpServices): Promise<Response> {
  await services.replays.delete(replayId(call));
  return answerNothing();
}

function replayId(call: Call): string {
  const id = call.params["*"] ?? "";
  if (id === "") throw badRequest("must specify replay id on path");
  return id;
}

function answerReplay(row: StoredReplay, status: number): Response {
  const body: Record<string, unknown> = {};
  for (const field of OBJECT_ORDER) body[field] = FIELDS[field](row);
  body["stats"] = row.stats === undefined ? {} : statsJson(row.stats);
  return answerJson(body, status);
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

/** Key order of a single replay, which also has `stats` at its end; that of a list is alphabetical. */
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

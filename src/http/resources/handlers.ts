/**
 * `/alerts/topics/T/handlers`: topic handlers.
 *
 * Changes are replicated to all members, and are rejected while an owner of the topic is
 * unreachable, unless `force=true`. As in upstream, any POST under a topic creates a handler.
 */

import { type Static, Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import { type HandlerSpec, sendingOf } from "#alert/handler.ts";
import { matchHint } from "#alert/match.ts";
import type { HandlerEdit } from "#alert/ports.ts";
import type { Principal } from "#auth/permissions.ts";
import { errorMessage } from "#lib/errors.ts";
import { schemaError } from "#lib/formats/schema-error.ts";
import { compileGlob } from "#lib/glob.ts";
import { isAllowedId } from "#tasks/ids.ts";
import { badRequest, failure, unknown } from "../errors.ts";
import { readJson } from "../middleware/body.ts";
import { applyPatch } from "../middleware/json-patch.ts";
import { optionsFor } from "../middleware/redact.ts";
import { stableUriWithQuery } from "../middleware/request-path.ts";
import { jsonResponse, link, noContent, pathPart, sortedDeep } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";
import { misspeltTopicHint } from "../topic-hint.ts";
import { withWarnings } from "../warnings.ts";

const text = Type.Optional(Type.Union([Type.String(), Type.Null()]));

/** Options are checked by the handler's kind, not here. */
export const HandlerBody = Type.Object({
  id: text,
  topic: text,
  kind: text,
  match: text,
  options: Type.Optional(Type.Union([Type.Record(Type.String(), Type.Unknown()), Type.Null()])),
  group: Type.Optional(Type.Unknown()),
  keep: Type.Optional(Type.Unknown()),
  after: Type.Optional(Type.Unknown()),
  repeat: Type.Optional(Type.Unknown()),
});

const FORCE = {
  force:
    "true: makes the change even if an owner of the topic is unreachable, or the handler's service is not configured.",
} as const;
const edits = { 400: "error", 500: "error" } as const;

export const handlers = defineResource({
  name: "handlers",
  doc: "Topic handlers.",
  routes: [
    {
      method: "GET",
      path: "/alerts/handlers",
      summary: "Lists the handlers of all topics, by topic and ID.",
      responses: { 200: '{"handlers": […]}, each with its topic' },
      handler: listAllHandlers,
    },
    {
      method: "GET",
      path: "/alerts/topics/:topic/handlers",
      summary: "Lists a topic's handlers by ID.",
      query: { pattern: "Glob pattern for IDs. Default: all." },
      responses: { 200: '{"link", "topic", "handlers": […]}', 400: "error" },
      handler: listHandlers,
    },
    {
      method: "GET",
      path: "/alerts/topics/:topic/handlers/*",
      summary: "Shows a handler.",
      responses: { 200: "the handler", 404: "error" },
      handler: getHandler,
    },
    {
      method: "POST",
      path: "/alerts/topics/*",
      summary:
        "Creates a handler for the topic. The rest of the path after the topic ID is ignored.",
      query: FORCE,
      body: HandlerBody,
      responses: { 200: "the handler", ...edits },
      handler: createHandler,
    },
    {
      method: "PUT",
      path: "/alerts/topics/:topic/handlers/*",
      summary: "Replaces a handler; its ID may change.",
      query: FORCE,
      body: HandlerBody,
      responses: { 200: "the handler", 404: "error", ...edits },
      handler: replaceHandler,
    },
    {
      method: "PATCH",
      path: "/alerts/topics/:topic/handlers/*",
      summary: "Updates a handler with a JSON Patch (RFC 6902).",
      query: FORCE,
      responses: { 200: "the handler", 404: "error", ...edits },
      handler: patchHandler,
    },
    {
      method: "DELETE",
      path: "/alerts/topics/:topic/handlers/*",
      summary: "Deletes a handler.",
      query: FORCE,
      responses: { 204: "deleted, or did not exist", 500: "error" },
      handler: deleteHandler,
    },
  ],
});

function listHandlers(call: RouteRequest, services: HttpServices): Response {
  const topic = topicOf(call);
  const glob = readGlob(call.query.get("pattern") ?? "");
  const found = services.handlers.list(topic).filter((spec) => glob(spec.id));
  return jsonResponse({
    link: { rel: "self", href: stableUriWithQuery(call.request.url) },
    topic,
    handlers: found.map((spec) => handlerJson(call.user, spec)),
  });
}

function listAllHandlers({ user }: RouteRequest, { handlers }: HttpServices): Response {
  const all = handlers.topics().flatMap((topic) => handlers.list(topic));
  return jsonResponse({
    handlers: all.map((spec) => ({ ...handlerJson(user, spec), topic: spec.topic })),
  });
}

function readGlob(pattern: string) {
  try {
    return compileGlob(pattern);
  } catch (error) {
    throw badRequest(`invalid pattern: ${errorMessage(error)}`);
  }
}

function getHandler(call: RouteRequest, services: HttpServices): Response {
  return jsonResponse(handlerJson(call.user, existingHandler(call, services)));
}

async function createHandler(call: RouteRequest, services: HttpServices): Promise<Response> {
  const [topic = ""] = call.rest;
  if (topic === "") throw badRequest("must specify topic id on path");
  const spec = await readSpec(call, topic);
  check("create", await services.handlers.create(spec, isForced(call)));
  return savedResponse(call, spec, services);
}

async function replaceHandler(call: RouteRequest, services: HttpServices): Promise<Response> {
  const old = existingHandler(call, services);
  const spec = await readSpec(call, old.topic, old);
  check("update", await services.handlers.replace(old.topic, old.id, spec, isForced(call)));
  return savedResponse(call, spec, services);
}

async function patchHandler(call: RouteRequest, services: HttpServices): Promise<Response> {
  const old = existingHandler(call, services);
  const patch = await readJson(call.request);
  if (!patch.ok) throw badRequest(`invalid patch json: ${patch.error}`);
  const patched = applyPatch(documentOf(old), patch.value);
  if (patched.kind === "malformed") throw badRequest(`invalid patch json: ${patched.error}`);
  if (patched.kind === "failed") throw badRequest(`failed to apply patch: ${patched.error}`);
  const spec = checkedSpec(patched.document, old.topic, old);
  check("update", await services.handlers.replace(old.topic, old.id, spec, isForced(call)));
  return savedResponse(call, spec, services);
}

async function deleteHandler(call: RouteRequest, services: HttpServices): Promise<Response> {
  const id = call.params["*"] ?? "";
  const topic = topicOf(call);
  if (services.handlers.get(topic, id) === undefined) return noContent();
  check("delete", await services.handlers.delete(topic, id, isForced(call)));
  return noContent();
}

function savedResponse(
  { user }: RouteRequest,
  spec: HandlerSpec,
  services: HttpServices,
): Response {
  const hints = [misspeltTopicHint(spec.topic, services), matchHint(spec.match, services.clock)];
  const more = [
    ...hints.filter((hint) => hint !== undefined),
    ...services.delivery.staticErrors(spec).map((message) => `handler ${spec.id}: ${message}`),
  ];
  return withWarnings(jsonResponse(handlerJson(user, spec)), services, { spec }, more);
}

function topicOf(call: RouteRequest): string {
  return call.params["topic"] ?? "";
}

function isForced(call: RouteRequest): boolean {
  return call.query.get("force") === "true";
}

function existingHandler(call: RouteRequest, services: HttpServices): HandlerSpec {
  const id = call.params["*"] ?? "";
  const spec = services.handlers.get(topicOf(call), id);
  if (spec === undefined) throw unknown(`unknown handler: "${id}"`);
  return spec;
}

function check(verb: "create" | "update" | "delete", edit: HandlerEdit): void {
  if (edit.kind === "refused") throw failure(`failed to ${verb} handler: ${edit.error}`);
}

async function readSpec(
  call: RouteRequest,
  topic: string,
  old?: HandlerSpec,
): Promise<HandlerSpec> {
  const body = await readJson(call.request, HandlerBody);
  if (!body.ok) throw badRequest(`invalid handler json: ${body.error}`);
  return checkedSpec(body.value, topic, old);
}

/**
 * Existing IDs are not revalidated, because those from files or an imported database may contain
 * other characters.
 */
export function checkedSpec(value: unknown, topic: string, old?: HandlerSpec): HandlerSpec {
  if (!Value.Check(HandlerBody, value)) {
    throw badRequest(`invalid handler json: ${schemaError(HandlerBody, value)}`);
  }
  const spec = specOf(value, topic);
  const error =
    (spec.topic === old?.topic ? undefined : idError("topic", spec.topic)) ??
    (spec.id === old?.id ? undefined : idError("handler", spec.id));
  if (error !== undefined) throw badRequest(`invalid handler spec: ${error}`);
  if (spec.kind === "") throw badRequest("invalid handler spec: handler Kind must not be empty");
  return spec;
}

function idError(noun: "topic" | "handler", id: string): string | undefined {
  if (isAllowedId(id)) return undefined;
  return `${noun} ID must contain only letters, numbers, '-', '.' and '_'. "${id}"`;
}

function specOf(body: Static<typeof HandlerBody>, topic: string): HandlerSpec {
  return {
    id: body.id ?? "",
    topic,
    kind: body.kind ?? "",
    match: body.match ?? "",
    options: body.options ?? null,
    ...sendingOf(body),
  };
}

/** The document to which a JSON Patch applies. */
function documentOf(spec: HandlerSpec): Record<string, unknown> {
  const { id, topic, kind, options, match } = spec;
  return { id, topic, kind, options: structuredClone(options), match, ...sendingOf(spec) };
}

function handlerJson(user: Principal, spec: HandlerSpec): object {
  return {
    link: link(`/alerts/topics/${pathPart(spec.topic)}/handlers/${pathPart(spec.id)}`),
    id: spec.id,
    kind: spec.kind,
    options: sortedDeep(optionsFor(user, spec.kind, spec.options)),
    match: spec.match,
    ...sendingOf({ ...spec, group: sortedDeep(spec.group) }),
  };
}

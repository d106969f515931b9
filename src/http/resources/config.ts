/**
 * `/config`: configuration overrides.
 *
 * A path is `section` or `section/element`. A section that is a single table has the element "". As
 * in upstream, responses are one line of JSON with a trailing line feed.
 */

import { Type } from "@sinclair/typebox";
import { readAction, type Target } from "#config/overrides/override-action.ts";
import type { ConfigService } from "#config/overrides/overrides.ts";
import type { ElementChange, ElementView } from "#config/overrides/redact.ts";
import { encodeJson } from "#lib/formats/json.ts";
import { ApiError, badRequest, failure, unknown } from "../errors.ts";
import { readJson } from "../middleware/body.ts";
import { link, noContent, pathPart } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

const ActionBody = Type.Object({
  set: Type.Optional(Type.Record(Type.String(), Type.Unknown())),
  delete: Type.Optional(Type.Array(Type.String())),
  add: Type.Optional(Type.Record(Type.String(), Type.Unknown())),
  remove: Type.Optional(Type.Array(Type.String())),
});

export const config = defineResource({
  name: "config",
  doc: "Configuration sections and their overrides.",
  routes: [
    {
      method: "GET",
      path: "/config",
      summary: "Shows every section that can be changed.",
      query: {
        overrides:
          "true: overridden elements include `file`, with the file's values of the overridden options. Elements added through the API include `added`.",
      },
      responses: { 200: '{"link", "sections": {…}}', 403: "error" },
      handler: showAll,
    },
    {
      method: "GET",
      path: "/config/*",
      summary:
        "Shows a section, or with /NAME one of its elements. Secrets are shown as true if set, and otherwise as false.",
      responses: { 200: "the section or element", 400: "error", 403: "error", 404: "error" },
      handler: showOne,
    },
    {
      method: "POST",
      path: "/config/*",
      summary: "Sets and deletes options of an element, or adds and removes elements of a section.",
      body: ActionBody,
      query: { everywhere: "true: also applies the change to the other members." },
      responses: {
        204: "changed",
        200: 'with everywhere: {"failed": [{"member", "error"}]}, the members on which the change failed',
        400: "error",
        403: "error",
        500: "a service rejected the change",
      },
      handler: change,
    },
  ],
});

function configOf(services: HttpServices): ConfigService {
  if (!services.config.isEnabled) throw new ApiError(403, "config override service is not enabled");
  return services.config;
}

function showAll({ query }: RouteRequest, services: HttpServices): Response {
  const service = configOf(services);
  const withChanges = query.get("overrides") === "true";
  const sections = [...service.views()].map(([name, elements]) => {
    const changes = withChanges ? service.changed(name) : undefined;
    return [name, sectionJson(name, elements, changes)] as const;
  });
  return jsonLineResponse({ link: link("/config"), sections: Object.fromEntries(sections) });
}

function showOne(call: RouteRequest, services: HttpServices): Response {
  const service = configOf(services);
  const { section, element } = targetOf(call);
  const elements = service.view(section);
  if (elements === undefined) throw unknown(`unknown section: ${section}`);
  if (element === undefined) return jsonLineResponse(sectionJson(section, elements));
  const found = elements.find((each) => each.element === element);
  if (found === undefined) throw unknown(`unknown section/element: ${section}/${element}`);
  return jsonLineResponse(elementJson(section, found));
}

async function change(call: RouteRequest, services: HttpServices): Promise<Response> {
  const service = configOf(services);
  const target = targetOf(call);
  const body = await readJson(call.request, ActionBody);
  const action = body.ok ? readAction(body.value) : body.error;
  if (typeof action === "string") throw badRequest(`failed to decode JSON:${action}`);
  const outcome = await service.update(target, action);
  switch (outcome.kind) {
    case "done":
      return call.query.get("everywhere") === "true"
        ? jsonLineResponse({
            failed: await services.settingsChanges.forwardToOthers({
              ...target,
              action: { ...action },
            }),
          })
        : noContent();
    case "refused":
      throw badRequest(outcome.error);
    case "failed":
      throw failure(outcome.error);
  }
}

/** `smtp` → the section; `smtp/` → its element ""; `influxdb/x` → the element x. */
function targetOf(call: RouteRequest): Target {
  const [section = "", ...element] = call.rest;
  if (section === "") throw badRequest("section not specified, do you have an extra trailing '/'?");
  return { section, element: element.length === 0 ? undefined : element.join("/") };
}

function sectionJson(
  section: string,
  elements: readonly ElementView[],
  changes?: ReadonlyMap<string, ElementChange>,
): unknown {
  return {
    link: link(`/config/${section}`),
    elements: elements.map((element) =>
      elementJson(section, element, changes?.get(element.element)),
    ),
  };
}

function elementJson(
  section: string,
  { element, options, redacted }: ElementView,
  change?: ElementChange,
): unknown {
  return {
    link: link(`/config/${section}/${pathPart(element)}`),
    options,
    redacted,
    ...(change === undefined ? {} : change.isAdded ? { added: true } : { file: change.file }),
  };
}

function jsonLineResponse(value: unknown): Response {
  return new Response(`${encodeJson(value)}\n`);
}

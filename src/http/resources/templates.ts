/** `/templates`: scripts with vars that each task fills in. */

import type { Principal } from "#auth/permissions.ts";
import { sorted } from "#lib/formats/json.ts";
import { parseTemplateChange, TemplateBody } from "#tasks/task-change.ts";
import type { StoredTemplate } from "#tasks/task-store.ts";
import type { TemplateInspection } from "#tasks/template-service.ts";
import { badRequest, unknown } from "../errors.ts";
import { jsonOf } from "../middleware/body.ts";
import { choice, LIST_QUERY, listItems, readListParams } from "../middleware/list-params.ts";
import { scriptFor, varsFor } from "../middleware/redact.ts";
import { jsonResponse, link, noContent, pathPart } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

const VIEW_QUERY = { "script-format": "formatted (default) or raw." } as const;

export const templates = defineResource({
  name: "templates",
  doc: "Templates: scripts with vars that each task fills in.",
  routes: [
    {
      method: "GET",
      path: "/templates",
      summary: "Lists templates by ID.",
      query: { ...LIST_QUERY, ...VIEW_QUERY },
      responses: { 200: '{"templates": […]}', 400: "error" },
      handler: listTemplates,
    },
    {
      method: "POST",
      path: "/templates",
      summary: "Defines a template.",
      body: TemplateBody,
      responses: { 200: "the template", 400: "error" },
      handler: createTemplate,
    },
    {
      method: "GET",
      path: "/templates/*",
      summary: "Shows a template.",
      query: VIEW_QUERY,
      responses: { 200: "the template", 400: "error", 404: "error" },
      handler: getTemplate,
    },
    {
      method: "PATCH",
      path: "/templates/*",
      summary:
        "Updates a template and restarts its running tasks. If one task fails, nothing is changed.",
      body: TemplateBody,
      responses: { 200: "the template", 400: "error", 404: "error", 500: "nothing was changed" },
      handler: updateTemplate,
    },
    {
      method: "DELETE",
      path: "/templates/*",
      summary: "Deletes a template; its tasks keep running.",
      responses: { 204: "deleted, or did not exist", 400: "error" },
      handler: deleteTemplate,
    },
  ],
});

interface View {
  readonly user: Principal;
  readonly format: "formatted" | "raw";
}

function listTemplates(call: RouteRequest, services: HttpServices): Response {
  const params = readListParams(call.query);
  const view = readView(call);
  const rows = services.templates
    .list(params)
    .map((template) => new TemplateRow(template, view, services));
  const items = listItems(rows, params, {
    fields: FIELDS,
    always: ["id", "link"],
    onRequest: ["vars"],
  });
  return jsonResponse({ templates: items });
}

async function createTemplate(call: RouteRequest, services: HttpServices): Promise<Response> {
  return templateResponse(call, await services.templates.create(await readChange(call)), services);
}

async function updateTemplate(call: RouteRequest, services: HttpServices): Promise<Response> {
  const id = templateId(call);
  return templateResponse(
    call,
    await services.templates.update(id, await readChange(call)),
    services,
  );
}

async function deleteTemplate(call: RouteRequest, services: HttpServices): Promise<Response> {
  await services.templates.delete(templateId(call));
  return noContent();
}

function getTemplate(call: RouteRequest, services: HttpServices): Response {
  const id = templateId(call);
  const view = readView(call);
  const template = services.templates.get(id);
  if (template === undefined) throw unknown("no template exists");
  return templateResponse(view, template, services);
}

function readView({ query, user }: RouteRequest): View {
  return { user, format: choice(query, "script-format", ["formatted", "raw"]) };
}

function templateId(call: RouteRequest): string {
  const id = call.params["*"] ?? "";
  if (id === "") throw badRequest("must specify template id on path");
  return id;
}

async function readChange(call: RouteRequest) {
  return parseTemplateChange(await jsonOf(call.request));
}

function templateResponse(
  { user, format = "formatted" }: Pick<View, "user"> & Partial<View>,
  template: StoredTemplate,
  services: HttpServices,
): Response {
  const row = new TemplateRow(template, { user, format }, services);
  return jsonResponse(Object.fromEntries(OBJECT_ORDER.map((field) => [field, FIELDS[field](row)])));
}

/** A template with derived values that are computed at most once per response. */
class TemplateRow {
  readonly template: StoredTemplate;
  readonly #view: View;
  readonly #services: HttpServices;
  #inspection: TemplateInspection | undefined;

  constructor(template: StoredTemplate, view: View, services: HttpServices) {
    this.template = template;
    this.#view = view;
    this.#services = services;
  }

  inspect(): TemplateInspection {
    this.#inspection ??= this.#services.templates.inspect(this.template);
    return this.#inspection;
  }

  script(): string {
    const { user, format } = this.#view;
    return scriptFor(user, this.#services.tasks.script(this.template, format));
  }

  vars(): Readonly<Record<string, unknown>> {
    return varsFor(this.#view.user, this.inspect().vars, this.template.script);
  }

  error(): string {
    return scriptFor(this.#view.user, this.inspect().error);
  }
}

const FIELDS = {
  link: (row: TemplateRow) => link(`/templates/${pathPart(row.template.id)}`),
  id: (row: TemplateRow) => row.template.id,
  type: (row: TemplateRow) => row.template.type,
  script: (row: TemplateRow) => row.script(),
  vars: (row: TemplateRow) => sorted(row.vars()),
  dot: (row: TemplateRow) => row.inspect().dot,
  error: (row: TemplateRow) => row.error(),
  created: (row: TemplateRow) => row.template.created,
  modified: (row: TemplateRow) => row.template.modified,
} as const;

const OBJECT_ORDER = [
  "link",
  "id",
  "type",
  "script",
  "vars",
  "dot",
  "error",
  "created",
  "modified",
] as const;

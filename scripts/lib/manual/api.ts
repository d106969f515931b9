/** Generates the API reference from the OpenAPI document. */

import { type JsonSchema, type OpenApiOperation, openApiDocument } from "#api/openapi.ts";
import { code, prose, table } from "./markdown.ts";

/** The keywords that the document uses. */
interface Schema {
  readonly $ref?: string;
  readonly type?: string;
  readonly description?: string;
  readonly const?: unknown;
  readonly enum?: readonly string[];
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema;
  readonly required?: readonly string[];
}

export function apiReference(): string {
  const { tags, paths, components } = openApiDocument("");
  const sections = tags.flatMap(({ name }) => [
    // Without the suffix, `kapacitor help` would show these sections in place of the guides.
    `## ${name} API`,
    ...Object.entries(paths).flatMap(([path, methods]) =>
      Object.entries(methods)
        .filter(([, operation]) => operation.tags.includes(name))
        .flatMap(([method, operation]) => operationText(method, path, operation)),
    ),
  ]);
  const schemas = Object.entries<Schema>(components.schemas)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([name, schema]) => [
      `### ${name} schema`,
      fieldTable(schema) ?? `${typeOf(schema)}.`,
    ]);
  return [...sections, "## Schemas", ...schemas].join("\n\n");
}

function operationText(method: string, path: string, operation: OpenApiOperation): string[] {
  const { operationId, summary, parameters, requestBody, responses } = operation;
  const query = parameters
    .filter((parameter) => parameter.in === "query")
    .map(({ name, schema, description = "" }) => [code(name), typeOf(schema), prose(description)]);
  const statuses = Object.entries(responses).filter(([status]) => status !== "default");
  const [[success, { content } = { content: undefined }] = []] = statuses;
  const others = statuses
    .slice(1)
    .map(([status, { description }]) => `- ${status}: ${prose(description)}`);
  return [
    `### ${method.toUpperCase()} ${path.replace("/kapacitor/v1/", "/")}`,
    `${prose(summary)} Operation ID: ${code(operationId)}. Access: ${code(operation["x-access"])}.${operation["x-at-root"] ? " This path also works without the `/kapacitor/v1` prefix." : ""}`,
    ...(query.length === 0 ? [] : [table(["Query parameter", "Type", "Description"], query)]),
    ...(requestBody === undefined ? [] : contentText("Request body", requestBody.content)),
    ...contentText(`Response ${success}`, content),
    ...(others.length === 0 ? [] : ["Other statuses:", others.join("\n")]),
  ];
}

function contentText(
  title: string,
  content: Readonly<
    Record<string, { readonly schema: JsonSchema; readonly example?: unknown }>
  > = {},
): string[] {
  const types = Object.keys(content);
  const [first] = Object.values(content);
  if (first === undefined) return [`${title}: no body.`];
  const schema: Schema = first.schema;
  const isJson = types.join() === "application/json";
  const kind = isJson ? typeOf(schema) : types.map(code).join(" or ");
  const example = isJson ? JSON.stringify(first.example) : first.example;
  return [
    `${title}: ${kind}. ${prose(schema.description ?? "")}`.trim(),
    fieldTable(schema) ?? [],
    example === undefined ? [] : `Example: ${code(String(example))}`,
  ].flat();
}

function fieldTable(schema: Schema): string | undefined {
  const rows = fieldRows(schema, "");
  return rows.length === 0 ? undefined : table(["Field", "Type", "Required", "Description"], rows);
}

/** Fields of unnamed nested objects are listed with their paths, such as `nodes[].name`. */
function fieldRows(schema: Schema, path: string): string[][] {
  const { anyOf, items, additionalProperties, properties = {}, required = [] } = schema;
  if (anyOf) return anyOf.flatMap((choice) => fieldRows(choice, path));
  if (items) return fieldRows(items, `${path}[]`);
  if (additionalProperties) return fieldRows(additionalProperties, `${path}.*`);
  return Object.entries(properties).flatMap(([name, field]) => {
    const own = path === "" ? name : `${path}.${name}`;
    const description = field.description ?? field.anyOf?.[0]?.description ?? "";
    const row = [
      code(own),
      typeOf(field),
      required.includes(name) ? "yes" : "no",
      prose(description),
    ];
    return [row, ...fieldRows(field, own)];
  });
}

function typeOf(schema: Schema): string {
  const name = schema.$ref?.split("/").at(-1);
  if (name !== undefined) return `[${name}](#${name.toLowerCase()}-schema)`;
  if (schema.const !== undefined) return code(JSON.stringify(schema.const));
  if (schema.enum) return schema.enum.map((word) => code(JSON.stringify(word))).join(", ");
  if (schema.anyOf) return [...new Set(schema.anyOf.map(typeOf))].join(" or ");
  if (schema.items) return `list of ${typeOf(schema.items)}`;
  if (schema.additionalProperties) return `map of ${typeOf(schema.additionalProperties)}`;
  return schema.type ?? "any";
}

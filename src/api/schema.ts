/** Building blocks of the API's schemas, and the description of an endpoint. */

import {
  type SchemaOptions,
  type Static,
  type TObject,
  type TProperties,
  type TSchema,
  type TUnsafe,
  Type,
} from "@sinclair/typebox";

export interface Endpoint {
  /** The OpenAPI operation ID. */
  readonly id: string;
  readonly summary: string;
  readonly query?: TObject;
  readonly body?: TSchema;
  /** The media type of a body that is not JSON. */
  readonly consumes?: string;
  readonly response?: TSchema;
  /** The media types of a response that is not JSON. */
  readonly produces?: readonly string[];
  /** The status of a success. Default: 200 with a response body, otherwise 204. */
  readonly status?: number;
  /** Error statuses with their usual meaning. */
  readonly errors?: readonly number[];
  /** Further statuses that need an explanation. */
  readonly statuses?: Readonly<Record<number, string>>;
  /** The body of errors, if it is not `ErrorBody`. A string schema means plain text. */
  readonly error?: TSchema;
  readonly examples?: { readonly body?: unknown; readonly response?: unknown };
  /** The router's pattern, if it is wider than the path. A final `*` also matches slashes. */
  readonly pattern?: string;
  /** The endpoint exists only under `/kapacitor/v1preview`. */
  readonly previewOnly?: true;
  /** The response has an ETag, and may be shared between users for a second. */
  readonly cacheable?: true;
}

/** Keyed by method and path below the API root, such as `GET /tasks/:id`. */
export type Endpoints = Readonly<Record<`${string} /${string}`, Endpoint>>;

const described = (description?: string): SchemaOptions =>
  description === undefined ? {} : { description };

export const string = (description?: string) => Type.String(described(description));
export const integer = (description?: string) => Type.Integer(described(description));
export const number = (description?: string) => Type.Number(described(description));
export const boolean = (description?: string) => Type.Boolean(described(description));
export const time = (description = "") => string(`${description} RFC 3339.`.trim());
export const duration = (description = "A duration such as 1m30s.") => string(description);
export const object = Type.Object;
export const optional = <T extends TSchema>(schema: T) => Type.Optional(schema, true);
export const nullable = <T extends TSchema>(schema: T) => Type.Union([schema, Type.Null()]);
/** A property that may be absent or null. */
export const maybe = <T extends TSchema>(schema: T) => optional(nullable(schema));
export const map = <T extends TSchema>(value: T, description?: string) =>
  Type.Record(Type.String(), value, described(description));
/** Options whose names and types depend on a handler kind or a configuration section. */
export const options = (description?: string) => map(Type.Unknown(), description);

/** An object that is a named component of the OpenAPI document. */
export const named = <T extends TProperties>(title: string, properties: T) =>
  Type.Object(properties, { title });

export const list = <T extends TSchema>(item: T, description?: string) =>
  Type.Unsafe<readonly Static<T>[]>(Type.Array(item, described(description)));

export function oneOf<const T extends string>(
  words: readonly T[],
  description?: string,
): TUnsafe<T> {
  const literals = words.map((word) => Type.Literal<string>(word));
  return Type.Unsafe<T>(Type.Union(literals, described(description)));
}

/**
 * Types and documents a value that a service validates, because the service also reads it from
 * files and its error messages suggest a fix. The router accepts any JSON value here.
 */
export const unchecked = <T extends TSchema>(shape: T) =>
  Type.Unsafe<Static<T>>(Type.Unknown({ shape }));

/** Query parameters, all of which are optional. Lists are repeated parameters. */
export const query = <T extends TProperties>(parameters: T) => Type.Partial(object(parameters));
/** A boolean query parameter for which any text other than `true` means false. */
export const flag = (description: string) => Type.Boolean({ description, lenient: true });

export const pattern = string("Glob pattern for IDs. Default: all.");
export const PAGING = {
  pattern,
  fields: list(string(), "The properties to return. Default: all."),
  offset: integer("Number of items to skip. Default: 0."),
  limit: integer("Maximum number of items, or -1 for all. Default: 100."),
};
export const TIME_RANGE = {
  since: string("Start of the range: RFC 3339, or a duration before now such as 24h."),
  until: string("End of the range (exclusive), in the same format."),
};

export const Level = Type.Unsafe<Level>({
  ...oneOf(["OK", "INFO", "WARNING", "CRITICAL"]),
  title: "Level",
});
export type Level = "OK" | "INFO" | "WARNING" | "CRITICAL";
export const LevelCounts = Type.Partial(
  object({ OK: integer(), INFO: integer(), WARNING: integer(), CRITICAL: integer() }),
);

export const Link = named("Link", { rel: string(), href: string() });
export type Link = Static<typeof Link>;

export const ErrorBody = named("ErrorBody", { error: string(), message: optional(string()) });
export type ErrorBody = Static<typeof ErrorBody>;

/**
 * A route as data: method, path, documentation and the function that answers.
 *
 * Resources are lists of routes; `app.ts` puts them into Elysia, `openapi.ts` prints them. Schemas describe
 * queries and bodies for the OpenAPI document; bodies whose refusals have exact texts are checked where
 * they are read.
 */

import type { TSchema } from "@sinclair/typebox";
import type { Principal } from "#auth/permissions.ts";
import { API_ROOT, PREVIEW_ROOT } from "./response.ts";
import type { HttpServices } from "./services.ts";

export type Method = "GET" | "POST" | "PATCH" | "PUT" | "DELETE" | "HEAD";

/** One request, with what the path said. */
export interface Call {
  readonly request: Request;
  /** Values of `:name` parts and of a final `*`, percent-decoded. */
  readonly params: Readonly<Record<string, string>>;
  /** The parts of a final `*`, cut before they were decoded: an escaped slash belongs to its part. */
  readonly rest: readonly string[];
  readonly query: URLSearchParams;
  /** The path as sent, with the preview prefix replaced by the stable one. */
  readonly uri: string;
  /** The user who sends the request; an administrator where authentication is off. */
  readonly user: Principal;
  /** The address that the request came from; `-` where there is none. */
  sender(): string;
  /** Keeps a long answer (a log stream) from being cut by the idle timeout. */
  keepOpen(): void;
}

export type Answerer = (call: Call, services: HttpServices) => Response | Promise<Response>;

export interface Route {
  readonly method: Method;
  /** Below the API root: `/tasks`, `/tasks/*` (the whole subtree), `/alerts/topics/:topic/handlers`. */
  readonly path: string;
  readonly summary: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: TSchema;
  /** Status → what the body is. */
  readonly answers: Readonly<Record<number, string>>;
  /** `both` (default): below v1 and v1preview. `preview`: only there. */
  readonly root?: "both" | "preview";
  /** All who may ask get the same answer, so one answer serves many: see `http/middleware/response-cache.ts`. */
  readonly isShared?: true;
  readonly answer: Answerer;
}

export interface Resource {
  readonly name: string;
  readonly doc: string;
  readonly routes: readonly Route[];
}

export function defineResource(resource: Resource): Resource {
  return resource;
}

/** Clients of InfluxDB 2 write here. */
export const V2_WRITE = "/api/v2/write";

/** All ways to write points, which web pages of others may use, too. They also answer at the server's root. */
export const POINT_WRITES = new Set(["/write", V2_WRITE, "/api/v1/write", "/api/v1/prom/write"]);

/** Alertmanager's clients send alerts here. */
export const V2_ALERTS = "/api/v2/alerts";

/** The routes that receive data. They need the permission to write points, and no other. */
export const DATA_WRITES = new Set([...POINT_WRITES, V2_ALERTS]);

/** Prometheus, and what shows its rules, look for them there. */
const READ_AT_ROOT = new Set([
  "/metrics",
  "/api/v1/rules",
  "/api/v1/alerts",
  "/api/v1/status/buildinfo",
]);

/** The paths of a route. Data, metrics and Prometheus' rules have an alias at the server's root. */
export function pathsOf(route: Route): string[] {
  const preview = `${PREVIEW_ROOT}${route.path}`;
  if (route.root === "preview") return [preview];
  const both = [`${API_ROOT}${route.path}`, preview];
  const isAtRoot = DATA_WRITES.has(route.path) || READ_AT_ROOT.has(route.path);
  return isAtRoot ? [...both, route.path] : both;
}

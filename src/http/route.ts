/**
 * Route definitions. `router.ts` registers them with Elysia, and `openapi.ts` documents them.
 *
 * The schemas here are for documentation only. Handlers validate bodies themselves, because the
 * error texts are part of the API.
 */

import type { TSchema } from "@sinclair/typebox";
import type { Principal } from "#auth/permissions.ts";
import { API_ROOT, PREVIEW_ROOT } from "./response.ts";
import type { HttpServices } from "./services.ts";

export type Method = "GET" | "POST" | "PATCH" | "PUT" | "DELETE" | "HEAD";

/** A request with its parsed path and authenticated user. */
export interface RouteRequest {
  readonly request: Request;
  /** Values of `:name` parts and of a final `*`, percent-decoded. */
  readonly params: Readonly<Record<string, string>>;
  /**
   * The segments of a trailing `*`. They are split before decoding, so an escaped slash stays in
   * its segment.
   */
  readonly rest: readonly string[];
  readonly query: URLSearchParams;
  /** The path as sent, with the preview prefix replaced by the stable one. */
  readonly uri: string;
  /** An administrator if authentication is disabled. */
  readonly user: Principal;
  /** The client's IP address, or `-` if there is none. */
  sender(): string;
  /** Disables the idle timeout for a long-running response. */
  keepOpen(): void;
}

export type RouteHandler = (
  call: RouteRequest,
  services: HttpServices,
) => Response | Promise<Response>;

export interface Route {
  readonly method: Method;
  /** Below the API root: `/tasks`, `/tasks/*` (the whole subtree), `/alerts/topics/:topic/handlers`. */
  readonly path: string;
  readonly summary: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: TSchema;
  /** A description of the body for each status. */
  readonly responses: Readonly<Record<number, string>>;
  /**
   * Whether the route exists under both `v1` and `v1preview` (the default), or only under
   * `v1preview`.
   */
  readonly root?: "both" | "preview";
  /**
   * The response is the same for all users and may be cached; see `middleware/response-cache.ts`.
   */
  readonly isCacheable?: true;
  readonly handler: RouteHandler;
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

/**
 * The routes that receive points. They accept cross-origin requests, and also exist at the server's
 * root.
 */
export const POINT_WRITES = new Set(["/write", V2_WRITE, "/api/v1/write", "/api/v1/prom/write"]);

/** Alertmanager's clients send alerts here. */
export const V2_ALERTS = "/api/v2/alerts";

/** The routes that receive data. They need the permission to write points, and no other. */
export const DATA_WRITES = new Set([...POINT_WRITES, V2_ALERTS]);

/** Prometheus and Grafana expect these at the server's root. */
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

/**
 * Who may call an endpoint when authentication is enabled. This file loads no schema, because writes
 * and pings bypass the router.
 */

/** The least permission that an endpoint needs, or one of the rules described here. */
export type Access =
  /** Credentials are ignored. */
  | "public"
  /** Credentials are optional, so that anyone can sign in, see their session and sign out. */
  | "session"
  /** The route checks an integration key, which each API expects in another place. */
  | "integration"
  /** Any permission is enough. */
  | "any"
  /** Only administrators. */
  | "admin"
  | "read"
  | "respond"
  /** `api`, or `team:NAME`. The route confines such a caller to that team. */
  | "team"
  | "api"
  | "config_api"
  | "write_points"
  | "post_alerts"
  | "all";

export interface AccessRule {
  readonly access: Access;
  /**
   * When no credentials are needed: `profiling` with `[http] pprof-enabled`, and the others for
   * requests from the server's own host while there is no administrator.
   */
  readonly openFor?: "profiling" | "first-user" | "first-join";
  /** `[http] anonymous-access = "alerts"` allows it, although it needs another permission. */
  readonly allowsAnonymous?: true;
  /** With this query parameter, the endpoint is only for administrators. */
  readonly adminQuery?: readonly [name: string, value: string];
}

export const POINT_WRITE = { access: "write_points", atRoot: true } as const;
export const PING_RULES = { GET: { access: "any" }, HEAD: { access: "public" } } as const;

/** True for the endpoints that agents send points or alerts to. */
export const isIngestion = (access: Access): boolean =>
  access === "write_points" || receivesAlerts(access);

export const receivesAlerts = (access: Access): boolean =>
  access === "post_alerts" || access === "integration";

/**
 * User permissions.
 *
 * - `api`: everything except writing points and the configuration. This includes running programs
 *   through `exec`.
 * - `read` (an extension): read-only access, with secrets redacted.
 * - `respond` (an extension): `read`, and also acknowledging, silencing, paging and swapping shifts.
 * - `config_api`: the configuration.
 * - `write_points`: writes to any database. `write_points:DB` (an extension) allows only one.
 *
 * Each of them allows ping. Unlike in upstream, only administrators can manage users and API
 * tokens, which prevents privilege escalation.
 */

import { compareBytes } from "#lib/formats/json.ts";

export const PERMISSIONS = [
  "none",
  "read",
  "respond",
  "api",
  "config_api",
  "write_points",
  "all",
] as const;

const WRITE_ONE = "write_points:";

/** Permission to write to the database named after the colon. */
export type DatabaseWrite = `${typeof WRITE_ONE}${string}`;

export type Permission = (typeof PERMISSIONS)[number] | DatabaseWrite;

export function writeTo(database: string): DatabaseWrite {
  return `${WRITE_ONE}${database}`;
}

export interface Principal {
  readonly name: string;
  readonly isAdmin: boolean;
  readonly permissions: readonly Permission[];
  /** Set if the member shares users with others, but this account is valid only here. */
  readonly isLocal?: true;
  /** Set for a single sign-on user. See `external-users.ts`. */
  readonly external?: {
    readonly source: "oidc" | "proxy";
    readonly username: string;
    readonly email: string;
  };
}

export function isPermission(word: string): word is Permission {
  return PERMISSIONS.some((known) => known === word) || isDatabaseWrite(word);
}

function isDatabaseWrite(word: string): word is DatabaseWrite {
  return word.startsWith(WRITE_ONE) && word.length > WRITE_ONE.length;
}

/** The principal used when authentication is disabled. */
export function administrator(name: string): Principal {
  return { name, isAdmin: true, permissions: [] };
}

/**
 * Normalizes permissions: removes `none` and redundant entries, merges a complete set into `all`,
 * and sorts.
 */
export function collapse(permissions: readonly Permission[]): readonly Permission[] {
  const given = new Set(permissions);
  const whole = ["api", "config_api", "write_points"] as const;
  if (given.has("all") || whole.every((part) => given.has(part))) return ["all"];
  if (given.has("api")) given.delete("respond");
  if (given.has("api") || given.has("respond")) given.delete("read");
  const parts = PERMISSIONS.filter((part) => part !== "none" && given.has(part));
  const databases = [...given].filter(isDatabaseWrite).sort(compareBytes);
  return given.has("write_points") ? parts : [...parts, ...databases];
}

export type Privilege = "read" | "write" | "delete";

/** The privilege that a method needs; `undefined` when it needs none. */
export function privilegeOf(method: string): Privilege | undefined {
  if (method === "HEAD" || method === "OPTIONS") return undefined;
  if (method === "DELETE") return "delete";
  return method === "GET" ? "read" : "write";
}

/**
 * The first path segments that `read` allows. The other paths expose logs, profiles, users or
 * secrets.
 */
const READABLE: ReadonlySet<string> = new Set([
  ...(["alerts", "tasks", "task-errors", "templates", "recordings", "replays"] as const),
  ...(["cluster", "measurements", "metrics", "scripts", "udfs", "prometheus"] as const),
  ...(["oncall", "people", "rotas", "silences"] as const),
  ...(["docs", "openapi.json", ":routes"] as const),
]);
const READABLE_PATHS: ReadonlySet<string> = new Set([
  "/debug/vars",
  "/api/v1/rules",
  "/api/v1/alerts",
  "/api/v1/status/buildinfo",
  ...["alerts", "alerts/groups", "receivers", "status"].map((name) => `/api/v2/${name}`),
]);

/** Silences in Alertmanager's API. */
const V2_SILENCES = /^\/api\/v2\/(silences$|silence\/)/;

function isReadable(part: string, path: string): boolean {
  return READABLE.has(part) || READABLE_PATHS.has(path) || V2_SILENCES.test(path);
}

/** The paths that `respond` may change. None of them can define a task, a handler or a person. */
const RESPONSE_PATH = /^\/(alerts\/(acks|ends|silences)|oncall\/(swaps|pages))(\/|$)/;

/** True if the user may see the secrets in scripts and handler options. */
export function canSeeSecrets({ isAdmin, permissions }: Principal): boolean {
  return isAdmin || permissions.includes("api") || permissions.includes("all");
}

/** `path` is relative to the API root, such as `/tasks/x` or `/write`. */
export function isAllowed(user: Principal, privilege: Privilege, path: string): boolean {
  if (user.isAdmin) return true;
  const [, part = ""] = path.split("/");
  // Every user may see their own session and sign out.
  if (part === "sessions") return true;
  if (part === "tokens") return false;
  if (part === "users" && privilege !== "read") return false;
  const given = new Set(user.permissions);
  if (given.has("all")) return true;
  const writes = given.has("write_points") || user.permissions.some(isDatabaseWrite);
  const reads = given.has("read") || given.has("respond");
  // A reload changes the configuration as well as tasks and handlers, so it needs `all`.
  if (path === "/-/reload") return false;
  switch (part) {
    case "ping":
      return given.has("api") || reads || given.has("config_api") || writes;
    case "write":
      return writes;
    case "config":
      return given.has("config_api");
    default:
      if (given.has("api")) return true;
      if (privilege === "read") return reads && isReadable(part, path);
      return given.has("respond") && (RESPONSE_PATH.test(path) || V2_SILENCES.test(path));
  }
}

/** The per-database check, which follows the check for `/write`. */
export function mayWriteTo(user: Principal, database: string): boolean {
  if (user.isAdmin) return true;
  return user.permissions.some(
    (word) => word === "all" || word === "write_points" || word === writeTo(database),
  );
}

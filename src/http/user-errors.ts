/** Maps the errors of the user service to API errors. */

import { UserError } from "#auth/user-error.ts";
import type { UserService } from "#auth/user-service.ts";
import { ApiError } from "./errors.ts";
import type { RouteRequest } from "./route.ts";
import type { HttpServices } from "./services.ts";

const STATUS = { invalid: 400, forbidden: 403, missing: 500, busy: 503 } as const;

/** Upstream's prefix, and status, for an update of an unknown user. */
const MISSING_PREFIX = "failed to create user: updating user: ";

/** Runs `work` with the user service. Throws 501 if there is none. */
export async function withUsers<T>(
  { users }: Pick<HttpServices, "users">,
  work: (users: UserService) => T | Promise<T>,
): Promise<T> {
  if (users === undefined) {
    const message = "users are not available: [auth] is not enabled";
    throw new ApiError(501, message, "json", "auth-disabled");
  }
  try {
    return await work(users);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    const prefix = error.reason === "missing" ? MISSING_PREFIX : "";
    throw new ApiError(STATUS[error.reason], prefix + error.message);
  }
}

/** Throws 403 unless the user may decide where the cluster's users are valid. */
export async function assertConsent(
  { user }: Pick<RouteRequest, "user">,
  services: Pick<HttpServices, "users">,
  what: string,
): Promise<void> {
  if (services.users !== undefined)
    await withUsers(services, (users) => users.assertConsent(user, what));
}

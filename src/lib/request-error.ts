/**
 * An error about a task, template, recording or replay, with the exact message that clients expect.
 *
 * - `invalid`: the request is wrong, and nothing was changed.
 * - `not-found`: the object does not exist.
 * - `changed`: someone else modified the object first, and nothing was changed.
 * - `failed`: a valid request could not be completed. The definition may have been stored, as for a
 *   task that does not start.
 *
 * `http/errors.ts` maps these reasons to HTTP status codes.
 */

import type { ApiErrorCode } from "./http/error-code.ts";

export type TaskErrorReason = "invalid" | "not-found" | "changed" | "failed";

export class TaskError extends Error {
  override name = "TaskError";
  readonly reason: TaskErrorReason;
  readonly code: ApiErrorCode | undefined;

  constructor(
    reason: TaskErrorReason,
    message: string,
    options?: ErrorOptions & { readonly code?: ApiErrorCode },
  ) {
    super(message, options);
    this.reason = reason;
    this.code = options?.code;
  }
}

export function invalid(message: string): TaskError {
  return new TaskError("invalid", message);
}

export function notFound(message: string): TaskError {
  return new TaskError("not-found", message);
}

export function failed(message: string): TaskError {
  return new TaskError("failed", message);
}

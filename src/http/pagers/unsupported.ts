/** Explains requests to the parts of PagerDuty's and Opsgenie's APIs that are not served. */

import { ApiError } from "../errors.ts";
import type { Visit } from "../middleware/access.ts";

const PAGERDUTY_PATH = /^\/(v2\/(change\/)?enqueue|integration\/|generic\/|x-ere\/)/;
const OPSGENIE_PATH = /^\/(v2\/(alerts|heartbeats)|v1\/(json|incidents))(\/|$)/;

/** Call it for a request without a route. The error never repeats the path, which may hold a key. */
export function unsupportedOperation({ request, target }: Visit): ApiError | undefined {
  if (PAGERDUTY_PATH.test(target.path)) {
    const served = "send Events API v2 alerts to POST /v2/enqueue or POST /integration/KEY/enqueue";
    return new ApiError(404, `this PagerDuty operation is not supported; ${served}`);
  }
  const hasGenieKey = /^GenieKey\s/i.test(request.headers.get("authorization") ?? "");
  if (!hasGenieKey && !OPSGENIE_PATH.test(target.path)) return undefined;
  const served =
    "a key can create, acknowledge and close alerts, and set their note, message and description";
  return new ApiError(404, `this Opsgenie operation is not supported; ${served}`);
}

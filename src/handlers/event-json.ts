/** The event's JSON as a request body. */

import { encodeAlertData } from "#alert/data.ts";
import type { Delivery } from "#alert/handler.ts";

/** The JSON, with a trailing newline. */
export function eventJson(delivery: Delivery): string {
  return `${encodeAlertData(delivery)}\n`;
}

/** The message of an event, for receivers that need a non-empty one. */

import type { AlertEvent } from "#alert/event.ts";
import { levelName } from "#alert/level.ts";

/** A template may render to nothing, such as one that prints a missing tag. */
export function messageOf({ id, level, message }: AlertEvent): string {
  return /\S/.test(message) ? message : `${id} is ${levelName(level)}`;
}

/** The `hours` of a file as the server stores them, so that comparing the two finds no false change. */

import { reading } from "#lib/input/validation.ts";
import { normalizeHours } from "#lib/input/weekly-hours.ts";

/** Invalid hours are returned as they are: the server rejects them with the cause. */
export function storedHours(hours: unknown): unknown {
  const read = reading(() => normalizeHours(hours));
  return read.ok ? read.value : hours;
}

/** Validates the `zone` key of a definition. */

import { isZone } from "../zones/wall-time.ts";
import { quoteValue, ValidationError } from "./validation.ts";

export function readZone(given: unknown): string {
  if (typeof given === "string" && isZone(given)) return given;
  const why = given == null ? "is missing" : `${quoteValue(given)} is no time zone`;
  throw new ValidationError(
    `zone: ${why}; write zone: Europe/Berlin, or another name of that kind`,
  );
}

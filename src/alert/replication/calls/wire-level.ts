/** Reads an alert level from an RPC payload. */

import { WireError } from "#cluster/ports.ts";
import type { Level } from "../../level.ts";

export function readLevel(input: unknown): Level {
  if (input === 0 || input === 1 || input === 2 || input === 3) return input;
  throw new WireError("level: 0 to 3 expected");
}

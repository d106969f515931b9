/**
 * Numbers where a duration belongs: `timeout = 10`.
 *
 * People who write this mean seconds, not nanoseconds. The original refuses every number but 0. Earlier releases took numbers as
 * nanoseconds, so numbers from a millisecond on still work, with a note in the log.
 */

import { knownName } from "#lib/case-insensitive.ts";
import { MILLISECOND } from "#lib/duration.ts";
import { type ConfigPath, FieldError } from "./config-error.ts";
import { isTable } from "./decode.ts";
import type { Fields } from "./field.ts";

/** Gets the numbers found: `refuse` those that cannot be meant, `note` the others. */
export interface NumberJudge {
  refuse(mistake: FieldError): void;
  note(mistake: FieldError): void;
}

/** The table has been decoded. */
export function checkDurations(
  fields: Fields,
  table: Readonly<Record<string, unknown>>,
  path: ConfigPath,
  judge: NumberJudge,
): void {
  const keys = Object.keys(fields);
  for (const [written, value] of Object.entries(table)) {
    const shape = fields[knownName(written, keys) ?? ""]?.shape;
    const at = [...path, written];
    if (shape?.kind === "duration") checkNumber(value, at, judge);
    else if (shape?.kind === "table" && isTable(value))
      checkDurations(shape.fields, value, at, judge);
    else if (shape?.kind === "table-map" && isTable(value))
      for (const [name, inner] of Object.entries(value))
        if (isTable(inner)) checkDurations(shape.fields, inner, [...at, name], judge);
  }
}

function checkNumber(value: unknown, path: ConfigPath, judge: NumberJudge): void {
  if ((typeof value !== "number" && typeof value !== "bigint") || Number(value) === 0) return;
  if (Math.abs(Number(value)) < MILLISECOND) {
    const advice = `a number has no unit, write "${value}s" or "${value}ms"`;
    const expected = `expected a duration such as "10s", found the number ${value}: ${advice}`;
    judge.refuse(new FieldError(path, expected));
    return;
  }
  const taken = `the number ${value} is taken as nanoseconds; write a duration such as "10s"`;
  judge.note(new FieldError(path, taken));
}

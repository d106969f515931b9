/** Finds out why a stream filter or an InfluxQL query yields nothing. */

import type { EngineHost } from "#engine/ports.ts";
import { excludedValues, type FilterProblem, seenValues } from "#engine/status/filters.ts";
import type { RuleInput } from "#engine/status/rule-inputs.ts";
import type { InputSample } from "#engine/status/rule-status.ts";
import { MINUTE_MS } from "#lib/time-units.ts";

/** Rules for rare events are empty for months, so InfluxDB is asked at most this often. */
const SCHEMA_AGE_MS = 10 * MINUTE_MS;

export interface DiagnoseDeps {
  readonly engine: Pick<EngineHost, "measurements">;
  readonly schemas:
    | {
        diagnose(
          query: NonNullable<RuleInput["query"]>,
          maxAgeMs: number,
        ): Promise<FilterProblem | undefined>;
      }
    | undefined;
}

export async function diagnoseInput(
  { dbrps }: InputSample,
  { filter, query }: RuleInput,
  { engine, schemas }: DiagnoseDeps,
): Promise<FilterProblem | undefined> {
  if (filter === undefined)
    return query?.isFlux === false ? schemas?.diagnose(query, SCHEMA_AGE_MS) : undefined;
  const seen = engine
    .measurements(filter.measurement)
    .filter((one) => dbrps.some(({ db, rp }) => db === one.db && rp === one.rp));
  return excludedValues(filter.tests, (tag) => seenValues(seen, tag));
}

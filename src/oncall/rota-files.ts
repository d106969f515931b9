/** A rota as a file: its definition, with the start and the swaps that reproduce its schedule. */

import { FILE_SWAPS_MAX } from "#alert/limits.ts";
import {
  quoteValue,
  type Read,
  readId,
  readList,
  readMap,
  ValidationError,
  validating,
} from "#lib/input/validation.ts";
import { isRecord } from "#lib/is-record.ts";
import { formatTime, parseTime } from "#lib/time.ts";
import type { Span } from "./person.ts";
import type { RotaRecord, Swap } from "./records.ts";
import { type Rota, readRota, ruleOf } from "./rota.ts";
import { formatStart } from "./rota-start.ts";

export interface FileSwap extends Span {
  readonly who: string;
}

export interface RotaFile {
  readonly rota: Rota;
  readonly swaps: readonly FileSwap[];
}

export interface ExportedRota extends Rota {
  /** In the order in which they were made, with RFC 3339 times. */
  readonly swaps?: readonly Readonly<Record<keyof FileSwap, string>>[];
}

export function readRotaFile(given: unknown): Read<RotaFile> {
  const { swaps, ...definition } = isRecord(given) ? given : { swaps: undefined };
  const rota = readRota(isRecord(given) ? definition : given);
  if (!rota.ok) return rota;
  return validating(() => ({ rota: rota.value, swaps: swaps == null ? [] : readSwaps(swaps) }));
}

/** `swaps` are those of all rotas. Requests, and swaps that are over, are left out. */
export function exportedRota(
  { definition, start: anchor }: RotaRecord,
  swaps: readonly Swap[],
  about: { readonly nowMs: number; isPerson(id: string): boolean },
): ExportedRota {
  const start = definition.start ?? formatStart({ ...ruleOf(definition), ...anchor });
  const own = swaps
    .filter(({ isAsked, rota, who }) => rota === definition.id && !isAsked && about.isPerson(who))
    .filter(({ from, until }) => until > Math.max(from, about.nowMs))
    .toSorted((a, b) => a.at - b.at)
    .map(({ from, until, who }) => ({
      who,
      from: formatTime(from, 0),
      until: formatTime(until, 0),
    }));
  return { ...definition, start, ...(own.length === 0 ? {} : { swaps: own }) };
}

function readSwaps(given: unknown): readonly FileSwap[] {
  const right =
    "write swaps: [{who: ben, from: 2027-07-26T09:00:00Z, until: 2027-08-02T09:00:00Z}]";
  return readList("swaps", given, { max: FILE_SWAPS_MAX, right }).map((one, i) => {
    const place = `swaps[${i}]`;
    const swap = readMap(one, ["who", "from", "until"], { place, right });
    const timeOf = (key: "from" | "until"): number => {
      const text = swap[key];
      const time = typeof text === "string" ? parseTime(text) : undefined;
      if (time !== undefined) return time.ms;
      const why = text == null ? "is missing" : `${quoteValue(text)} is not an RFC 3339 time`;
      throw new ValidationError(`${place}.${key}: ${why}; ${right}`);
    };
    const [from, until] = [timeOf("from"), timeOf("until")];
    if (until <= from) throw new ValidationError(`${place}: it ends before it begins; ${right}`);
    return { who: readId(`${place}.who`, swap["who"], "ben"), from, until };
  });
}

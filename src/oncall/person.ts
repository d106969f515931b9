/** Parses and validates the definition of a person who can be on call. */

import { LEVEL_NAMES, type Level, type LevelName } from "#alert/level.ts";
import {
  CONTACT_AFTER_MAX_MS,
  CONTACT_METHODS_MAX,
  PERSON_NAME_MAX,
  TIME_OFF_MAX,
} from "#alert/limits.ts";
import { parseInfluxDuration } from "#lib/duration.ts";
import {
  quoteValue,
  type Read,
  readId,
  readList,
  readMap,
  ValidationError,
  validating,
} from "#lib/input/validation.ts";
import { readZone } from "#lib/input/zone.ts";
import { momentOf, readDay } from "#lib/zones/wall-time.ts";
import type { ContactMethod } from "./directory.ts";

/** The content of a file such as `people/anna.yaml`. */
export interface PersonDefinition {
  readonly id: string;
  readonly name: string;
  /** The IANA time zone in which the days in `away` are interpreted. */
  readonly zone: string;
  /** The contact methods, in the order in which they are tried. */
  readonly ways: readonly ContactMethodDefinition[];
  /** Time off, as single days or inclusive ranges such as `2027-04-02/2027-04-09`. */
  readonly away: readonly string[];
}

export interface ContactMethodDefinition {
  readonly kind: string;
  /** A delay such as `3m`. If absent, the method is used immediately. */
  readonly after?: string;
  /** The alert levels for which the method is used. If absent, it is used for all. */
  readonly levels?: readonly LevelName[];
  readonly options?: Readonly<Record<string, unknown>>;
}

/** A time range in ms. `until` is exclusive. */
export interface Span {
  readonly from: number;
  readonly until: number;
}

const KEYS = ["id", "name", "zone", "ways", "away"] as const;
const EXAMPLE =
  "write {id: anna, zone: Europe/Berlin, ways: [{kind: ntfy, options: {topic: anna}}]}";

export function readPerson(given: unknown): Read<PersonDefinition> {
  return validating(() => {
    const { id, name, zone, ways, away } = readMap(given, KEYS, { place: "", right: EXAMPLE });
    const known = readId("id", id, "anna");
    return {
      id: known,
      name: name == null ? known : readName(name),
      zone: readZone(zone),
      ways: ways == null ? [] : readContactMethods(ways),
      away: away == null ? [] : readTimeOff(away),
    };
  });
}

/** Returns a person's time off as time ranges. */
export function absencesOf({ zone, away }: Pick<PersonDefinition, "zone" | "away">): Span[] {
  return away.map((text, i) => {
    const { first, last } = readDays(text, i);
    return { from: momentOf(zone, first, 0), until: momentOf(zone, last + 1, 0) };
  });
}

export function contactMethodOf(method: ContactMethodDefinition): ContactMethod {
  const { kind, after, options } = method;
  const levels = method.levels?.map((name) => LEVEL_NAMES.indexOf(name) as Level);
  const afterMs = after === undefined ? 0 : Number(parseInfluxDuration(after) ?? 0n) / 1e6;
  return { kind, options: options ?? null, afterMs, ...(levels && { levels }) };
}

function readName(given: unknown): string {
  const name = typeof given === "string" ? given.trim() : "";
  if (name !== "" && name.length <= PERSON_NAME_MAX) return name;
  throw new ValidationError(
    `name: ${quoteValue(given)} is not a name of 1 to ${PERSON_NAME_MAX} characters; write name: Anna`,
  );
}

function readContactMethods(given: unknown): readonly ContactMethodDefinition[] {
  const right = "write ways: [{kind: ntfy, after: 3m, options: {topic: anna}}]";
  return readList("ways", given, { max: CONTACT_METHODS_MAX, right }).map((one, i) => {
    const place = `ways[${i}]`;
    const method = readMap(one, ["kind", "after", "levels", "options"], { place, right });
    const { kind, ...options } = readReceiver(method, { place, right });
    const { after, levels } = method;
    return {
      kind,
      ...(after == null ? {} : { after: readAfter(`${place}.after`, after) }),
      ...(levels == null ? {} : { levels: readLevels(`${place}.levels`, levels) }),
      ...options,
    };
  });
}

/** Reads a handler kind with its options. Throws `ValidationError`. */
export function readReceiver(
  { kind, options }: { readonly kind?: unknown; readonly options?: unknown },
  { place, right }: { readonly place: string; readonly right: string },
): Pick<ContactMethodDefinition, "kind" | "options"> {
  if (typeof kind !== "string" || kind === "") {
    const why = kind == null ? "is missing" : `${quoteValue(kind)} is not a handler kind`;
    throw new ValidationError(`${place}.kind: ${why}; write kind: ntfy`);
  }
  if (options != null && (typeof options !== "object" || Array.isArray(options))) {
    throw new ValidationError(`${place}.options: ${quoteValue(options)} is not a map; ${right}`);
  }
  return { kind, ...(options == null ? {} : { options: { ...options } }) };
}

function readLevels(key: string, given: unknown): readonly LevelName[] {
  const right = "write levels: [CRITICAL]";
  const [, ...firing] = LEVEL_NAMES;
  const names = readList(key, given, { max: firing.length, right });
  if (names.length === 0) throw new ValidationError(`${key}: the list is empty; ${right}`);
  return names.map((one, i) => {
    const name = firing.find((level) => level === one);
    if (name !== undefined) return name;
    const why = `${quoteValue(one)} is not one of ${firing.join(", ")}`;
    throw new ValidationError(`${key}[${i}]: ${why}; ${right}`);
  });
}

function readAfter(key: string, given: unknown): string {
  const duration = typeof given === "string" ? parseInfluxDuration(given) : undefined;
  const ms = duration === undefined ? Number.NaN : Number(duration) / 1e6;
  if (typeof given === "string" && ms >= 0 && ms <= CONTACT_AFTER_MAX_MS) return given;
  const why = Number.isNaN(ms) ? "is not a duration" : "is not between 0s and 1d";
  throw new ValidationError(`${key}: ${quoteValue(given)} ${why}; write after: 3m`);
}

function readTimeOff(given: unknown): readonly string[] {
  const right = "write away: [2027-04-02/2027-04-09], both days included";
  return readList("away", given, { max: TIME_OFF_MAX, right }).map((one, i) => {
    const text = typeof one === "string" ? one.trim() : quoteValue(one);
    readDays(text, i);
    return text;
  });
}

function readDays(text: string, i: number): { readonly first: number; readonly last: number } {
  const [from = "", until = from, ...more] = text.split("/");
  const [first, last] = [readDay(from), readDay(until)];
  const right = "write 2027-04-02/2027-04-09, both days included";
  if (first === undefined || last === undefined || more.length > 0) {
    throw new ValidationError(
      `away[${i}]: ${quoteValue(text)} is not a date or date range; ${right}`,
    );
  }
  if (first <= last) return { first, last };
  throw new ValidationError(`away[${i}]: ${quoteValue(text)} ends before it begins; ${right}`);
}

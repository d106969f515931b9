/** The disk and wire format of incidents. */

import type { Incident } from "#alert/incident.ts";
import { nanosText, type Time, timeFromNanos } from "#lib/time.ts";

/** Caches the encoding, because every event of an ongoing incident stores the same object. */
const texts = new WeakMap<Incident, readonly string[]>();

/** Encodes `[since, back, over]` as nanosecond strings. A missing time is an empty string. */
export function encodeIncident(incident: Incident): readonly string[] {
  const known = texts.get(incident);
  if (known !== undefined) return known;
  const { since, back, over } = incident;
  const text = [textOf(since), textOf(back), textOf(over)];
  texts.set(incident, text);
  return text;
}

const textOf = (time: Time | undefined): string =>
  time === undefined ? "" : nanosText(time.ms, time.ns);

/** Throws if the input is malformed. */
export function readIncident(input: unknown): Incident {
  const [since, back, over] = Array.isArray(input) ? input.map(readTime) : [];
  if (since === undefined) throw new Error("incident of an unknown form");
  return {
    since,
    ...(back === undefined ? {} : { back }),
    ...(over === undefined ? {} : { over }),
  };
}

function readTime(input: unknown): Time | undefined {
  if (input === "") return undefined;
  if (typeof input === "string" && /^-?\d{1,20}$/.test(input)) return timeFromNanos(BigInt(input));
  throw new Error("incident of an unknown form");
}

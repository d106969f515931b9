/** The form of incidents on disk and between members. */

import type { Incident } from "#alert/incident.ts";
import { nanosText, type Time, timeFromNanos } from "#lib/time.ts";

/** The texts of incidents that go on: each further event is stored with the same one. */
const texts = new WeakMap<Incident, readonly string[]>();

/** `[since, back, over]` in nanoseconds as text; empty: absent. */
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

/** Throws `Error` for anything else. */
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

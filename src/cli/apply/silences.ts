/**
 * Silences as files. A silence has no stable name, so its matchers and end time identify it.
 * Author, comment and start time are compared only if the file sets them.
 */

import { readSilence } from "#lib/formats/definition-file.ts";
import { compareBytes, encodeJson } from "#lib/formats/json.ts";
import { parseTypedTime, TimeError } from "#lib/input/time.ts";
import { formatTime } from "#lib/time.ts";
import { type JsonRecord, record, text } from "../api-client/api.ts";
import type { Definition } from "./definition.ts";
import { settingsText } from "./settings-text.ts";

const MATCHER = /^(topic|id|level|tag:[^=!~]+)(=~|!~|!=|=)(.*)$/s;

/** Parses a matcher such as `tag:host=db1`. Returns `undefined` if it is invalid. */
export function parseMatcher(arg: string): JsonRecord | undefined {
  const match = MATCHER.exec(arg);
  if (match === null) return undefined;
  const [, name, operator = "", value] = match;
  return { name, value, isRegex: operator.endsWith("~"), isEqual: operator.startsWith("=") };
}

export function formatMatcher(matcher: JsonRecord): string {
  const isEqual = matcher["isEqual"] === true;
  const operator = matcher["isRegex"] === true ? (isEqual ? "=~" : "!~") : isEqual ? "=" : "!=";
  return `${text(matcher, "name")}${operator}${text(matcher, "value")}`;
}

/** Returns `undefined` for an expired silence. Throws `Error` for an invalid one. */
export function silenceOf(given: JsonRecord, nowMs: number): Definition | undefined {
  const { matchers, ends, duration, starts, author, comment } = given;
  if (duration !== undefined)
    throw new Error("duration is not allowed in a silence file: set ends instead");
  if (!Array.isArray(matchers)) throw new Error("matchers must be a list");
  const endsAt = timeOf("ends", ends);
  if (Date.parse(endsAt) <= nowMs) return undefined;
  const read = matchers.map(matcherOf).sort((a, b) => compareBytes(encodeJson(a), encodeJson(b)));
  const more = {
    ...(starts === undefined ? {} : { starts: timeOf("starts", starts) }),
    ends: endsAt,
    ...(author === undefined ? {} : { author: String(author) }),
    ...(comment === undefined || comment === "" ? {} : { comment: String(comment) }),
  };
  return {
    kind: "silence",
    key: encodeJson([read, endsAt]),
    name: read.map(formatMatcher).join(" ") || "of everything",
    body: { matchers: read, ...more },
    texts: { ".yaml": settingsText({ matchers: read.map(matcherForFile), ...more }, readSilence) },
    ...(typeof given["id"] === "string" ? { id: given["id"] } : {}),
  };
}

/** Fills in omitted properties from the silence on the server. A new silence gets `author`. */
export function withDefaults(
  wanted: Definition,
  actual: Definition | undefined,
  { nowMs, author }: { readonly nowMs: number; readonly author: string },
): Definition {
  const { starts, author: known = author } = actual?.body ?? {};
  const open = { author: known, ...(starts === undefined ? {} : { starts }) };
  return silenceOf({ ...open, ...wanted.body }, nowMs) ?? wanted;
}

/** A file must mean the same on every machine and every day, so it needs a date and a time zone. */
function timeOf(key: string, given: unknown): string {
  const expected = `${key} must be a time such as "2026-11-22T06:00:00Z"`;
  if (typeof given !== "string") throw new Error(expected);
  try {
    const { ms, ns } = parseTypedTime(given, {});
    return formatTime(ms, ns);
  } catch (error) {
    throw error instanceof TimeError ? new Error(`${expected}: ${error.message}`) : error;
  }
}

export function matcherOf(given: unknown): JsonRecord {
  if (typeof given === "string") {
    const matcher = parseMatcher(given);
    if (matcher !== undefined) return matcher;
    throw new Error(
      `invalid matcher ${given}: expected topic, id, level or tag:KEY, followed by =, !=, =~ or !~ and a value`,
    );
  }
  const { name, value, isRegex = false, isEqual = true } = record(given);
  return { name, value, isRegex, isEqual };
}

/** Uses the short string form if it round-trips. */
export function matcherForFile(matcher: JsonRecord): unknown {
  const arg = formatMatcher(matcher);
  return Bun.deepEquals(parseMatcher(arg), matcher) ? arg : matcher;
}

/**
 * Silences as files. A silence has no name that a file could keep, so its matchers and its end identify it. Its author, reason
 * and start are compared where a file has them.
 */

import { readSilence } from "#lib/formats/definition-file.ts";
import { compareBytes, encodeJson } from "#lib/formats/json.ts";
import { parseTypedTime, TimeError } from "#lib/input/time.ts";
import { formatTime } from "#lib/time.ts";
import { type JsonRecord, record, text } from "../api-client/api.ts";
import type { Definition } from "./definition.ts";
import { settingsText } from "./settings-text.ts";

const MATCHER = /^(topic|id|level|tag:[^=!~]+)(=~|!~|!=|=)(.*)$/s;

/** `tag:host=db1` as the API wants it; `undefined` when it is none. */
export function parseMatcher(word: string): JsonRecord | undefined {
  const match = MATCHER.exec(word);
  if (match === null) return undefined;
  const [, name, how = "", value] = match;
  return { name, value, isRegex: how.endsWith("~"), isEqual: how.startsWith("=") };
}

export function shownMatcher(matcher: JsonRecord): string {
  const isEqual = matcher["isEqual"] === true;
  const how = matcher["isRegex"] === true ? (isEqual ? "=~" : "!~") : isEqual ? "=" : "!=";
  return `${text(matcher, "name")}${how}${text(matcher, "value")}`;
}

/** `undefined` for one that is over. Throws `Error` for what defines none. */
export function silenceOf(given: JsonRecord, nowMs: number): Definition | undefined {
  const { matchers, ends, duration, starts, author, comment } = given;
  if (duration !== undefined)
    throw new Error("a file says when a silence ends, not how long it is: give ends");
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
    name: read.map(shownMatcher).join(" ") || "of everything",
    body: { matchers: read, ...more },
    texts: { ".yaml": settingsText({ matchers: read.map(written), ...more }, readSilence) },
    ...(typeof given["id"] === "string" ? { id: given["id"] } : {}),
  };
}

/** Completes a silence: members that the file lacks come from the silence on the server, and a new silence gets `author`. */
export function completed(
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
      `not a matcher: ${given}; write topic, id, level or tag:KEY, then =, !=, =~ or !~`,
    );
  }
  const { name, value, isRegex = false, isEqual = true } = record(given);
  return { name, value, isRegex, isEqual };
}

/** In a word, where a word can say it. */
export function written(matcher: JsonRecord): unknown {
  const word = shownMatcher(matcher);
  return Bun.deepEquals(parseMatcher(word), matcher) ? word : matcher;
}

/** Plans of silences as files: their matchers are words, as on the command line. */

import { readOncall } from "#lib/formats/definition-file.ts";
import { type JsonRecord, text } from "../api-client/api.ts";
import type { Definition } from "./definition.ts";
import { storedHours } from "./hours.ts";
import { settingsText } from "./settings-text.ts";
import { matcherOf, written } from "./silences.ts";

/** From the API's JSON, or a file. Keys that nobody knows go to the server, which refuses them. Throws `Error` for a bad matcher. */
export function planDefinition(given: JsonRecord, author = ""): Definition {
  const { id, matchers, zone, hours, author: by = author, comment, ...strange } = given;
  if (!Array.isArray(matchers)) throw new Error("matchers must be a list");
  const read = matchers.map(matcherOf);
  const more = {
    zone,
    hours: storedHours(hours),
    author: by,
    ...(comment === undefined || comment === "" ? {} : { comment }),
    ...strange,
  };
  const key = String(id ?? "");
  return {
    kind: "plan",
    key,
    name: key,
    body: { id: key, matchers: read, ...more },
    texts: { ".yaml": settingsText({ id: key, matchers: read.map(written), ...more }, readOncall) },
  };
}

/** The author stays, where the file names nobody. */
export const authorOf = (actual: Definition | undefined, author: string): string =>
  actual === undefined ? author : text(actual.body, "author");

/** The `filter` parameter of Alertmanager's lists. */

import { parseLabelMatcher } from "#alert/silences/label-matchers.ts";
import type { SilenceMatcher } from "#alert/silences/silence.ts";
import { badRequest } from "../errors.ts";

/** Throws 400 for an invalid matcher. */
export function parseFilter(texts: readonly string[] = []): readonly SilenceMatcher[] {
  return texts.map((text) => {
    const matcher = parseLabelMatcher(text);
    if (typeof matcher !== "string") return matcher;
    throw badRequest(`invalid filter ${JSON.stringify(text)}: ${matcher}`);
  });
}

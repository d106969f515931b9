/** Health alerts that are listed, but sent to nobody. See `[alert] notify-all-health-alerts`. */

import type { EventMatch, MatchVerdict } from "../options/match.ts";
import type { AlertEvent } from "./event.ts";

export const LISTED_ONLY_TAG = "kapacitor_listed_only";

const NOT_SENT: MatchVerdict = {
  kind: "differs",
  why: "this health alert is sent only with notify-all-health-alerts or report-unreached in [alert]",
};

export function isListedOnly(tags: AlertEvent["tags"] | undefined): boolean {
  return tags?.[LISTED_ONLY_TAG] !== undefined;
}

export function unlessListedOnly(match: EventMatch): EventMatch {
  return (event, previous) => (isListedOnly(event.tags) ? NOT_SENT : match(event, previous));
}

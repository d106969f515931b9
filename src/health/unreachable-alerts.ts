/** Counts the firing health alerts that have reached nobody and cannot, for the heartbeat. */

import { eventOf } from "#alert/event.ts";
import { WARNING } from "#alert/level.ts";
import type { Obstacle } from "#alert/recipient.ts";
import { HEALTH_TOPIC } from "#alert/topic-table.ts";
import type { Reach } from "#delivery/ports.ts";
import type { Matcher } from "#matchers/matcher.ts";
import { issueKindOf } from "./checks/registry.ts";
import type { WatchedAlerts } from "./self-monitoring.ts";

export interface UnreachableAlertsDeps {
  readonly alerts: Pick<WatchedAlerts, "events">;
  readonly reach: Reach;
  matchersOf(silence: string): readonly Matcher[];
}

export function countUnreachable({ alerts, matchersOf, reach }: UnreachableAlertsDeps): number {
  // Whoever silences an alert by its ID knows of it.
  const isKnown = ({ silence = "" }: Obstacle): boolean =>
    matchersOf(silence).some(({ isEqual, isRegex, name }) => name === "id" && isEqual && !isRegex);
  return (alerts.events(HEALTH_TOPIC, WARNING) ?? []).filter((state) => {
    const event = eventOf(HEALTH_TOPIC, state);
    if (issueKindOf(state) === undefined || reach.hasReached(event)) return false;
    const obstacles = reach.obstacles(event);
    return obstacles.length > 0 && !obstacles.some(isKnown);
  }).length;
}

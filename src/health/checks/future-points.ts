/** Reports that points arrive with timestamps in the future. All senders share one alert. */

import { WARNING } from "#alert/level.ts";
import type { FuturePoint } from "#engine/time/future-points.ts";
import { formatTime } from "#lib/time.ts";
import { HOUR_MS } from "#lib/time-units.ts";
import type { HealthCheck } from "../health-check.ts";
import type { HealthIssue } from "../health-issue.ts";

export const futurePoints: HealthCheck = {
  alerts: [
    {
      id: "clock:future-points",
      fires: "Points arrive with [timestamps in the future](tickscript.md#wrong-timestamps).",
      advice: "check the clock and the timestamp precision of the sender",
    },
  ],
  sentWith: ["notify-all-health-alerts"],
  delay: "trouble-after",
  redetectMs: () => HOUR_MS,
};

/** How long the alert keeps firing after the last such point. */
const REPORTED_MS = HOUR_MS;

export function futurePointIssues(last: FuturePoint | undefined, nowMs: number): HealthIssue[] {
  if (last === undefined || nowMs - last.arrivedMs >= REPORTED_MS) return [];
  const { db, name, tagKeys, tagValues } = last.series;
  const series = [name, ...tagKeys.map((key, i) => `${key}=${tagValues[i]}`)].join(",");
  const message =
    `Points arrive with timestamps in the future, such as ${series} in the database ${db}, dated ` +
    `${formatTime(last.timeMs, 0)}. Check the clock and the timestamp precision of the sender`;
  return [{ kind: "clock", name: "future-points", level: WARNING, message }];
}

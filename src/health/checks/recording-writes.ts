/** The health check for the remote write of recording rules. All groups of a store share one alert. */

import { CRITICAL } from "#alert/level.ts";
import type { HealthCheck } from "../health-check.ts";
import type { HealthIssue } from "../health-issue.ts";

export const recordingWrites: HealthCheck = {
  alerts: [
    {
      id: "input:remote-write:NAME",
      fires: "The series of [recording rules](recording-rules.md) cannot be written.",
      advice: "check remote-write-url and the log of the store; see kapacitor help recording-rules",
    },
  ],
  delay: "trouble-after",
};

export function recordingWriteIssues(
  problems: readonly { readonly entry: string; readonly problem: string }[],
): readonly HealthIssue[] {
  return problems.map(({ entry, problem }) => ({
    kind: "input",
    name: `remote-write:${entry}`,
    level: CRITICAL,
    message: `Recording rules cannot write to the Prometheus source ${entry}, so the alerts that read their series may not fire: ${problem}`,
  }));
}

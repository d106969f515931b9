/** A check-up names open alerts that nothing ends, and what alerts about alerting say. */

import type { OpenAlert, OpenAlerts } from "#tasks/orphans/open-alerts.ts";
import type { StuckAlerts } from "#tasks/orphans/orphaned-alerts.ts";
import { troubleFindings } from "./health-findings.ts";
import { few } from "./inventory.ts";
import type { ClusterDoctor, Problem } from "./report.ts";

export interface StuckParts {
  readonly openAlerts: Pick<OpenAlerts, "all">;
  readonly stuck: Pick<StuckAlerts, "learn" | "why">;
}

/** The same check-ups, which also find such alerts, and troubles that alerts tell of. */
export function findingAlerts(doctor: ClusterDoctor, parts: StuckParts): ClusterDoctor {
  return {
    async examine() {
      const [report, open] = await Promise.all([doctor.examine(), parts.openAlerts.all()]);
      const found = [...troubleFindings(open), ...(await stuckFindings(open, parts.stuck))];
      return { ...report, problems: [...report.problems, ...found] };
    },
  };
}

/** One for each reason, which names the task: it may have left thousands. */
export async function stuckFindings(
  open: readonly OpenAlert[],
  stuck: StuckParts["stuck"],
): Promise<readonly Problem[]> {
  await stuck.learn(open);
  const byReason = Map.groupBy(open, (alert) => stuck.why(alert));
  byReason.delete("");
  return [...byReason].map(([why, alerts]) => ({
    from: "all",
    to: "all",
    check: "alert",
    problem: `nothing ends ${few(alerts.map(({ topic, state }) => `${topic}/${state.id}`))}: ${why}`,
    advice: `end them: kapacitor alert end ${whichOf(alerts[0])}`,
  }));
}

/** Alerts of other programs have no task. */
function whichOf(alert: OpenAlert | undefined): string {
  const { task = "" } = alert?.state ?? {};
  return task === "" ? `${alert?.topic} EVENT_ID` : `-task ${task}`;
}

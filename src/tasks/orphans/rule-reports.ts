/**
 * Reads the current state of a task's Prometheus rules, from another member if the task does not
 * run here.
 */

import type { EngineHost } from "#engine/ports.ts";
import { RULE_REPORT, type RuleReport, readRuleReport } from "#engine/prometheus/rule-report.ts";
import { parseJson } from "#lib/formats/json.ts";
import type { Result } from "#model/result.ts";
import type { ClusterTasks } from "../cluster/cluster-tasks.ts";
import type { StoredTask } from "../task-store.ts";

export interface RuleReportsDeps {
  readonly engine: Pick<EngineHost, "endpoint">;
  readonly clusterTasks: Pick<ClusterTasks, "endpointOf">;
}

/** True if the script may contain a PromQL query. */
export function usesPromql({ type, script }: Pick<StoredTask, "type" | "script">): boolean {
  return type === "batch" && script.includes("queryProm");
}

export async function ruleReportOf(
  { id, cluster }: Pick<StoredTask, "id" | "cluster">,
  { engine, clusterTasks }: RuleReportsDeps,
): Promise<RuleReport> {
  const here = engine.endpoint(id, RULE_REPORT);
  if (here !== undefined || cluster === undefined) return readRuleReport(here ?? { series: null });
  const text = await clusterTasks.endpointOf(id, RULE_REPORT).catch(() => undefined);
  const parsed = parseJson(text ?? "");
  // The JSON was produced by `endpoint` on another member.
  return readRuleReport(parsed.ok ? (parsed.value as Result) : { series: null });
}

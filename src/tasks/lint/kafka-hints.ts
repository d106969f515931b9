/** Finds parts of a task that do not fit its points because members divide these among themselves by Kafka. */

import type { DaemonConfig } from "#config/daemon-config.ts";
import { partitionWarnings } from "#engine/runtime/partition-lint.ts";
import type { TickEnvironment } from "#tick/environment.ts";
import { evaluateScript } from "#tick/evaluate.ts";
import { parseVars, varValues } from "#tick/vars.ts";
import type { StoredTask } from "../task-store.ts";

export function kafkaAdvice(
  config: Pick<DaemonConfig, "kafka-input" | "default-retention-policy">,
  environment: TickEnvironment,
  { script, type, vars, dbrps }: StoredTask,
): readonly string[] {
  const input = config["kafka-input"].find((section) => {
    const rp = section["retention-policy"] || config["default-retention-policy"];
    return section.enabled && dbrps.some((one) => one.db === section.database && one.rp === rp);
  });
  if (input === undefined || type !== "stream") return [];
  try {
    // Only lines are shown, so the tree may be one that other scripts share.
    const given = { environment, type, vars: varValues(parseVars(vars)), isToRun: true };
    const advice = partitionWarnings(evaluateScript(script, given).nodes, input["partitioned-by"]);
    return advice.length === 0 ? [] : [`members share its points by Kafka: ${advice.join(", ")}`];
  } catch {
    // It was stored by force; why it does not run is said elsewhere.
    return [];
  }
}

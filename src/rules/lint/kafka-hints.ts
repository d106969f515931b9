/** Warns about nodes that do not work well when Kafka partitions a task's input among members. */

import type { DaemonConfig } from "#config/daemon-config.ts";
import { partitionWarnings } from "#engine/runtime/partition-lint.ts";
import type { StoredTask } from "#tasks/task-store.ts";
import type { TickEnvironment } from "#tick/environment.ts";
import { evaluateScript } from "#tick/evaluate.ts";
import { parseVars, varValues } from "#tick/vars.ts";

export function kafkaHints(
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
    // Only line numbers are reported, so a cached syntax tree can be used.
    const given = { environment, type, vars: varValues(parseVars(vars)), isToRun: true };
    const warnings = partitionWarnings(
      evaluateScript(script, given).nodes,
      input["partitioned-by"],
    );
    return warnings.length === 0
      ? []
      : [`Kafka partitions its points among members: ${warnings.join(", ")}`];
  } catch {
    // An invalid script can be stored by force. Its error is reported elsewhere.
    return [];
  }
}

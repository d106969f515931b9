/** Advises of definitions that mute health alerts, or that cannot notice a silent host. */

import { matcherOf } from "#definitions/kinds/silence.ts";
import { mutedHealthWarnings } from "#silences/health-warning.ts";
import { alertTargets } from "#tasks/alert-targets.ts";
import type { AdvisorServices, Subjects } from "./advisories.ts";

export function silenceAdvisories({ definitions }: Subjects): readonly string[] {
  return definitions.flatMap(({ body, kind, name }) => {
    if (kind !== "silence" && kind !== "plan") return [];
    const matchers = [body["matchers"]].flat().map(matcherOf);
    return mutedHealthWarnings({ matchers }).map((warning) => `${kind} ${name}: ${warning}`);
  });
}

export function silentHostAdvisories(
  { tasks }: Subjects,
  services: AdvisorServices,
): readonly string[] {
  if (services.comparesHosts) return [];
  return tasks
    .filter(({ script }) => script.includes("missingData"))
    .filter((task) =>
      alertTargets(task, services).some(
        ({ firesWhenStopped, groupBy }) => firesWhenStopped && groupBy.join() === "host",
      ),
    )
    .map(
      ({ id }) =>
        `task ${id}: missingData('fire') does not notice a host that stops, because the rule groups only by host; add a deadman, or set compare-hosts = true in [task]`,
    );
}

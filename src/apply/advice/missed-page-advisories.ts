/** Advises of definitions that mute or discard health alerts, or that cannot notice a silent host. */

import { HEALTH_TOPIC } from "#alert/topic-table.ts";
import type { Definition } from "#definitions/definition.ts";
import { matcherOf } from "#definitions/kinds/silence.ts";
import { HEALTH_LOSS_ADVICE, healthAlertLosses } from "#delivery/reports/reach.ts";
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

/** Asks the running routes and handlers, which a plan has not changed yet. */
export function healthRouteAdvisories(
  { inEffect = [] }: Subjects,
  { clock, delivery }: AdvisorServices,
): readonly string[] {
  const decides = ({ body, kind }: Definition): boolean =>
    kind === "alertmanager" || (kind === "handler" && body["topic"] === HEALTH_TOPIC);
  if (!inEffect.some(decides)) return [];
  return healthAlertLosses(delivery.reach(), clock.now()).map(
    (loss) => `${loss}; ${HEALTH_LOSS_ADVICE}`,
  );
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

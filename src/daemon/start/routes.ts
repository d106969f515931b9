/** Opens the routes of `alertmanager.yml`. */

import { alertmanagerConfigs, teamConfigs } from "#alertmanager/source.ts";
import { CAPABILITIES } from "#cluster/capabilities/capabilities.ts";
import { newestReleaseWithout } from "#cluster/capabilities/peer-capabilities.ts";
import type { ClusterView } from "#cluster/ports.ts";
import { RouteService } from "#delivery/handlers/routing/route-service.ts";
import { taskKind } from "#tasks/task-store.ts";
import type { Member } from "../member.ts";
import { unsupported } from "../member.ts";
import type { Alerting } from "./alerting.ts";
import type { Delivery } from "./delivery.ts";

export function openRoutes(
  member: Member,
  { alerts }: Alerting,
  { ownership }: Delivery,
  isAlertmanager: boolean,
): RouteService {
  let fewest: number = CAPABILITIES.length;
  const observe = ({ members }: ClusterView): void => {
    for (const { capabilityCount = 0 } of members) fewest = Math.min(fewest, capabilityCount);
  };
  observe(member.membership.view());
  member.membership.onChange(observe);
  const routes = new RouteService({
    olderReleaseWithout: (capabilities) => newestReleaseWithout(capabilities, fewest),
    table: member.shared.of(alertmanagerConfigs),
    teamTable: member.shared.of(teamConfigs),
    log: member.log.with({ service: "alert" }),
    topicPatterns: member.settings.routeTopics,
    replayTopics: alerts.replayTopics,
    isTaskWithoutTeam(id) {
      const task = member.store.table(taskKind).get(id);
      return task !== undefined && task.team === undefined;
    },
    openHandlers: (topics) =>
      alerts.openRoutedHandlers(topics, {
        reopensGroups: member.settings.reopensGroups,
        dropsMutedRecoveries: isAlertmanager,
      }),
    unsupported: (capabilities) => unsupported(member, capabilities),
    requireOfOwners: (capabilities, topics) => ownership.requireOfOwners({ capabilities, topics }),
  });
  member.registry.definitions.push(() => [
    { name: "alertmanager.yml", words: routes.capabilities },
  ]);
  return routes;
}

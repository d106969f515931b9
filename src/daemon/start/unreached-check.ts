/** Connects the daily summary to this member's topics, tasks and notification log. */

import { CRITICAL } from "#alert/level.ts";
import { HEALTH_TOPIC, isInlineTopicId } from "#alert/topic-table.ts";
import { UnreachedCheck } from "#health/checks/unreached.ts";
import type { Clock } from "#lib/clock.ts";
import { PEOPLE_TOPIC } from "#oncall/notifications/shift-notification-event.ts";
import { alertTargets } from "#tasks/alert-targets.ts";
import type { StoredTask } from "#tasks/task-store.ts";
import type { Features } from "../features.ts";

export function unreachedCheck(
  { alerting: { alerts }, delivery, engine, tasks }: Features,
  clock: Clock,
): UnreachedCheck {
  const targetsOf = (task: StoredTask) => alertTargets(task, tasks.services);
  return new UnreachedCheck({
    clock,
    alerts: alerts.topics,
    reports: alerts.reports,
    rules: engine.engine.rules,
    topics: () =>
      alerts.topics
        .list("", CRITICAL)
        .map(({ id }) => id)
        .filter(
          (id) =>
            id !== PEOPLE_TOPIC && (isInlineTopicId(id) || delivery.ownership.isHomeOwner(id)),
        ),
    tasks: () => tasks.tasks.slices({ pattern: "", offset: 0, limit: -1 }),
    targetsOf,
    hasUnknownHandlers(id) {
      if (id === "" || id === HEALTH_TOPIC || engine.engine.isRunning(id)) return false;
      const task = tasks.tasks.get(id);
      if (task === undefined) return true;
      const hasGlobals = alerts.nodes.globals([]).kinds.length > 0;
      return hasGlobals || targetsOf(task).some(({ handlers }) => handlers.length > 0);
    },
  });
}

/** Shows health alerts above the alert list, because they mean that the list may be unreliable. */

import { formatDuration } from "../components/format.ts";
import { LevelIcon, StatusIcon, Time } from "../components/level-icon.tsx";
import { escapeHidden } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";
import { editLink } from "../handlers/edit-link.ts";
import { HEALTH_TOPIC, withoutHandlerFailures } from "./alert.ts";
import type { Alerts } from "./load-alerts.ts";

export function HealthAlerts({ alerts }: { alerts: Alerts }) {
  const { hasOneReceiver, health, isHealthKnown, firing } = alerts;
  // Handler warnings are shown only while alerts are firing, so only then are there duplicates.
  const healthAlerts =
    isHealthKnown && firing.length > 0
      ? withoutHandlerFailures(alerts.healthAlerts, health)
      : alerts.healthAlerts;
  if (healthAlerts.length === 0 && !hasOneReceiver) return null;
  return (
    <section class="own page" aria-label="Health alerts">
      {healthAlerts.length > 0 && (
        <ul>
          {healthAlerts.map(({ key, topic, id, level, title, beganMs }) => (
            <li key={key}>
              <LevelIcon level={level} isNamed />
              <a href={linkTo("event", { topic, id })} title={escapeHidden(title)} dir="auto">
                {escapeHidden(title)}
              </a>
              <Time at={beganMs} text={formatDuration(Date.now() - beganMs)} />
            </li>
          ))}
        </ul>
      )}
      {hasOneReceiver && (
        <p class="fault">
          <StatusIcon name="refused" />
          <span>
            <strong>All handlers of the topic {HEALTH_TOPIC} lead to one receiver.</strong> When it
            breaks, nobody is notified of that.{" "}
            <a class="link" href={editLink(HEALTH_TOPIC)}>
              Add another one
            </a>
          </span>
        </p>
      )}
    </section>
  );
}

/** Shows health alerts above the alert list, because they mean that the list may be unreliable. */

import { span } from "../components/format.ts";
import { Mark, Sign, Time } from "../components/level-icon.tsx";
import { visible } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";
import { mendLink } from "../handlers/edit-link.ts";
import { OWN_TOPIC, withoutFaults } from "./alert.ts";
import type { Alerts } from "./load-alerts.ts";

export function OwnTroubles({ alerts }: { alerts: Alerts }) {
  const { hasOneReceiver, health, isHealthKnown, open } = alerts;
  // Handler warnings are shown only while alerts are firing, so only then are there duplicates.
  const own = isHealthKnown && open.length > 0 ? withoutFaults(alerts.own, health) : alerts.own;
  if (own.length === 0 && !hasOneReceiver) return null;
  return (
    <section class="own page" aria-label="Health alerts">
      {own.length > 0 && (
        <ul>
          {own.map(({ key, topic, id, level, title, beganMs }) => (
            <li key={key}>
              <Mark level={level} isNamed />
              <a href={linkTo("event", { topic, id })} title={visible(title)} dir="auto">
                {visible(title)}
              </a>
              <Time at={beganMs} text={span(Date.now() - beganMs)} />
            </li>
          ))}
        </ul>
      )}
      {hasOneReceiver && (
        <p class="fault">
          <Sign name="refused" />
          <span>
            <strong>All handlers of the topic {OWN_TOPIC} lead to one receiver.</strong> When it
            breaks, nobody is notified of that.{" "}
            <a class="link" href={mendLink(OWN_TOPIC)}>
              Add another one
            </a>
          </span>
        </p>
      )}
    </section>
  );
}

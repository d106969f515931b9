/** Shows where `alertmanager.yml` routes an alert, what inhibits it, and which handlers reject it. */

import { formatLabels } from "#matchers/label-text.ts";
import { formatList } from "../acks/ack-format.ts";
import type { Alert } from "../alerts/alert.ts";
import { escapeHidden } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";
import { InhibitedBy } from "../routes/inhibited-by.tsx";
import { RecipientList, useRouting } from "../routes/recipients.tsx";

export function RoutingPanel({ alert: { id, level, topic } }: { alert: Alert }) {
  const data = useRouting({ topic, id });
  const selected = data?.routes.filter(({ result }) => result === "selected") ?? [];
  // The page lists past and coming notifications itself, from the state of their delivery.
  const recipients =
    level === "OK" ? [] : (data?.recipients ?? []).filter(({ notified }) => notified === false);
  if (data === undefined || selected.length + recipients.length === 0) return null;
  const receivers = [...new Set(selected.map(({ receiver }) => receiver))];
  return (
    <section class="explanation second" aria-labelledby="routing-title">
      <h2 id="routing-title">Routing</h2>
      {level !== "OK" && <InhibitedBy found={data} />}
      {receivers.length > 0 && (
        <p>
          Routed to {escapeHidden(formatList(receivers))}.{" "}
          <a class="link" href={linkTo("routes", { labels: formatLabels(data.labels ?? {}) })}>
            Show routes
          </a>
        </p>
      )}
      {recipients.length > 0 && <RecipientList recipients={recipients} />}
    </section>
  );
}

/** Shows where `alertmanager.yml` routes an alert, and what inhibits it. */

import { formatList } from "../acks/ack-format.ts";
import type { Alert } from "../alerts/alert.ts";
import { call } from "../api/api.ts";
import { usePolled } from "../api/polled.ts";
import { escapeHidden } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";
import { InhibitedBy } from "../routes/inhibited-by.tsx";
import { formatLabels } from "../routes/labels.ts";

const EVERY_MS = 5000;

export function RoutingPanel({ alert }: { alert: Alert }) {
  const { id, level } = alert;
  const tags = alert.tags ?? {};
  const label = Object.entries(tags).map(([name, value]) => `${name}=${value}`);
  const { data } = usePolled(
    `routes of ${id}`,
    (signal) => call("GET /alerts/routes", { query: { label }, signal }),
    EVERY_MS,
  );
  const selected = data?.routes.filter(({ result }) => result === "selected") ?? [];
  if (data === undefined || selected.length === 0) return null;
  const receivers = [...new Set(selected.map(({ receiver }) => receiver))];
  return (
    <section class="explanation second" aria-labelledby="routing-title">
      <h2 id="routing-title">Routing</h2>
      {level !== "OK" && <InhibitedBy found={data} />}
      <p>
        Routed to {escapeHidden(formatList(receivers))}.{" "}
        <a class="link" href={linkTo("routes", { labels: formatLabels(tags) })}>
          Show routes
        </a>
      </p>
    </section>
  );
}

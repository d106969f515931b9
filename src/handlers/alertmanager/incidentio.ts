/** Posts an alert group to an Alertmanager source of incident.io. */

import type { GroupNotification } from "#alert/group-notification.ts";
import type { ConfigOf } from "#alertmanager/receivers/registry.ts";
import { dataJson } from "#alertmanager/templates/data.ts";
import { encodePlainJson } from "#lib/formats/json.ts";
import { checkedUrl, httpSender, type Sender } from "./sender.ts";

/** incident.io rejects a larger body, in bytes. */
const BODY_LIMIT = 512 * 1024;

export function incidentio(config: ConfigOf<"incidentio">): Sender {
  return httpSender(config, {
    kind: "incidentio",
    account: [config.url],
    rules: { service: "incident.io" },
    build(attempt) {
      const { max_alerts } = config;
      const { group } = max_alerts === 0 ? attempt : attempt.withFirstAlerts(max_alerts);
      const url = checkedUrl("url", attempt.value(config.url));
      const token = attempt.secret(config.alert_source_token);
      const headers = token === "" ? {} : { Authorization: `Bearer ${token}` };
      const truncated = attempt.group.alerts.length - group.alerts.length;
      return bodiesOf(group, truncated).map((body) => ({ url, headers, body }));
    },
  });
}

/** incident.io makes an alert of each entry, so a large group is split instead of truncated. */
function bodiesOf(group: GroupNotification, truncatedAlerts: number): readonly string[] {
  const { alerts, groupKey } = group;
  const body = `${encodePlainJson({ ...dataJson(group), version: "1", groupKey, truncatedAlerts })}\n`;
  const parts = Math.min(alerts.length, Math.ceil(Buffer.byteLength(body) / BODY_LIMIT));
  if (parts <= 1) return [body];
  const size = Math.ceil(alerts.length / parts);
  const bodies: string[] = [];
  for (let first = 0; first < alerts.length; first += size)
    bodies.push(
      ...bodiesOf({ ...group, alerts: alerts.slice(first, first + size) }, truncatedAlerts),
    );
  return bodies;
}

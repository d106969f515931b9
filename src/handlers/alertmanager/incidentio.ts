/** Posts an alert group to an Alertmanager source of incident.io. */

import { type GroupNotification, type NotifiedAlert, statusOf } from "#alert/group-notification.ts";
import type { ConfigOf } from "#alertmanager/receivers/registry.ts";
import { dataJson } from "#alertmanager/templates/data.ts";
import { encodePlainJson } from "#lib/formats/json.ts";
import { checkedUrl, httpSender, type Sender } from "./sender.ts";

/** incident.io rejects a larger body, in bytes. */
const BODY_LIMIT = 512 * 1024;
/** A notification without an attempt for this long was given up. Retries are at most a minute apart. */
const RESUME_WITHIN_MS = 10 * 60_000;

interface Part {
  readonly alerts: readonly NotifiedAlert[];
  readonly body: string;
}

/** The alerts that incident.io has accepted of a notification that is not complete. */
interface Progress {
  readonly atMs: number;
  readonly attempts: number;
  readonly accepted: Set<string>;
}

export function incidentio(config: ConfigOf<"incidentio">): Sender {
  // If each retry began with the first part, a rate limit could keep the last one from being sent.
  const unfinished = new Map<string, Progress>();
  return httpSender(config, {
    kind: "incidentio",
    account: [config.url],
    rules: { service: "incident.io" },
    build(attempt) {
      const { max_alerts } = config;
      const { group, now } = max_alerts === 0 ? attempt : attempt.withFirstAlerts(max_alerts);
      const url = checkedUrl("url", attempt.value(config.url));
      const token = attempt.secret(config.alert_source_token);
      const headers = token === "" ? {} : { Authorization: `Bearer ${token}` };
      const truncated = attempt.group.alerts.length - group.alerts.length;
      for (const [key, { atMs }] of unfinished)
        if (now.ms - atMs > RESUME_WITHIN_MS) unfinished.delete(key);
      const { accepted: before, attempts = 0 } = unfinished.get(group.groupKey) ?? {};
      const accepted = new Set(
        before && group.alerts.map(stateOf).filter((one) => before.has(one)),
      );
      const rest = group.alerts.filter((alert) => !accepted.has(stateOf(alert)));
      const parts = partsOf(group, rest.length > 0 ? rest : group.alerts, truncated);
      if (before !== undefined || parts.length > 1)
        unfinished.set(group.groupKey, { atMs: now.ms, attempts: attempts + 1, accepted });
      // Each attempt begins with another part, so that a rejected one does not block the others.
      const first = attempts % parts.length;
      return [...parts.slice(first), ...parts.slice(0, first)].map(({ alerts, body }, i) => ({
        url,
        headers,
        body,
        onSuccess() {
          if (i === parts.length - 1) unfinished.delete(group.groupKey);
          else for (const alert of alerts) accepted.add(stateOf(alert));
          return [];
        },
      }));
    },
  });
}

function stateOf({ fingerprint, startsAt, status }: NotifiedAlert): string {
  return `${fingerprint} ${startsAt.ms} ${status}`;
}

/** incident.io makes an alert of each entry, so a large group is split instead of truncated. */
function partsOf(
  group: GroupNotification,
  alerts: readonly NotifiedAlert[],
  truncatedAlerts: number,
): readonly Part[] {
  const own = { status: statusOf(group), version: "1", groupKey: group.groupKey, truncatedAlerts };
  const body = `${encodePlainJson({ ...dataJson({ ...group, alerts }), ...own })}\n`;
  const count = Math.min(alerts.length, Math.ceil(Buffer.byteLength(body) / BODY_LIMIT));
  if (count <= 1) return [{ alerts, body }];
  const size = Math.ceil(alerts.length / count);
  const parts: Part[] = [];
  for (let first = 0; first < alerts.length; first += size)
    parts.push(...partsOf(group, alerts.slice(first, first + size), truncatedAlerts));
  return parts;
}

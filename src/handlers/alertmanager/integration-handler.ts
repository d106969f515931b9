/** The handler of one integration of an Alertmanager receiver. */

import type { Handler, HandlerServices } from "#alert/handler.ts";
import { ConfigError, configFromJson } from "#alertmanager/config/reader.ts";
import type { IntegrationOptions } from "#alertmanager/integration.ts";
import { commonPairs, statusOf } from "#alertmanager/notification.ts";
import { webhook } from "#alertmanager/receivers/webhook.ts";
import { sorted } from "#lib/formats/json.ts";
import { formatTime } from "#lib/time.ts";
import { JSON_HEADERS, sendHttp } from "../http/http-sender.ts";
import { jsonBody } from "../service-handler.ts";

function read({ config }: Partial<IntegrationOptions>) {
  const map = configFromJson("config", config).map(webhook.shape.keys);
  return webhook.shape.read(map, { templates: [], files: [] });
}

export function optionsProblem(options: Partial<IntegrationOptions>): string | undefined {
  try {
    read(options);
    return options.type === "webhook" ? undefined : "type: expected webhook";
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
}

export function openIntegration(
  options: Partial<IntegrationOptions>,
  services: HandlerServices,
): Handler {
  const { url, max_alerts } = read(options);
  return {
    async send({ event: { groupNotification: whole } }, signal) {
      if (whole === undefined) return { kind: "rejected", error: "the event has no alert group" };
      if ("file" in url) return { kind: "rejected", error: "url_file is not supported" };
      const group = { ...whole, alerts: whole.alerts.slice(0, max_alerts || undefined) };
      const body = jsonBody({
        receiver: group.receiver,
        status: statusOf(group),
        alerts: group.alerts.map((alert) => ({
          ...alert,
          startsAt: formatTime(alert.startsAt.ms, alert.startsAt.ns),
          endsAt: formatTime(alert.endsAt.ms, alert.endsAt.ns),
        })),
        groupLabels: sorted(group.groupLabels),
        commonLabels: sorted(commonPairs(group, "labels")),
        commonAnnotations: sorted(commonPairs(group, "annotations")),
        externalURL: group.externalURL,
        version: "4",
        groupKey: group.groupKey,
        truncatedAlerts: whole.alerts.length - group.alerts.length,
      });
      const request = { service: "webhook", url: url.value, headers: JSON_HEADERS, body };
      return sendHttp(services, request, signal);
    },
  };
}

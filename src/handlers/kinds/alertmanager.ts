/**
 * `alertmanager`: sends alerts to Prometheus Alertmanager (API v2).
 *
 * Alertmanager identifies alerts by their labels, including severity, so a level change resolves
 * the old alert and fires a new one. Only alerts that fired are resolved, because each resolution
 * notifies people. Firing alerts must be resent, because Alertmanager expires them and loses them
 * on restart.
 */

import type { AlertEvent } from "#alert/event.ts";
import { levelName, OK } from "#alert/level.ts";
import { formatTime } from "#lib/time.ts";
import type { SectionReader } from "../options/section-reader.ts";
import { basicAuth, joinUrl, jsonBody } from "../service-handler.ts";
import { plainDetails } from "../text/plain-details.ts";
import { rejected, textKind } from "../text-kind.ts";

export const alertmanager = textKind({
  kind: "alertmanager",
  doc: "Sends alerts to Prometheus Alertmanager and resolves them there.",
  property: "alertmanager",
  keepsIncidents: true,
  properties: {
    alertName: ["alert-name", "Value of the alertname label."],
    generatorURL: ["generator-url", "URL of the alert's source link."],
  },
  contract: { service: "Alertmanager", account: ["username"], destination: ["urls"] },
  groupsItself: true,
  remindMs: (section) => Math.min(REMIND_MS, resolveAfterMs(section) / RESENDS_PER_EXPIRY),
  build(ask, delivery, section, nowMs) {
    const { event, standing } = delivery;
    const token = section.text("token");
    const auth =
      token === ""
        ? basicAuth(section.text("username"), section.text("password"))
        : { headers: { Authorization: `Bearer ${token}` }, secrets: [token] };
    const urls = section.texts("urls");
    if (urls.length === 0) return rejected("Alertmanager: no urls are configured");
    const generatorURL = ask("generator-url");
    const alertOf = (one: AlertEvent, endsMs: number) => ({
      labels: labelsOf(one, ask("alert-name", one) || one.taskName || one.name),
      annotations: { summary: event.message, description: plainDetails(event.details) },
      ...(generatorURL === "" ? {} : { generatorURL }),
      startsAt: formatTime(Math.trunc(startOf(one, nowMs)), 0),
      endsAt: formatTime(Math.trunc(endsMs), 0),
    });
    const firing = event.level === OK ? undefined : alertOf(event, nowMs + resolveAfterMs(section));
    const previous = standing === undefined ? undefined : alertOf(standing, nowMs);
    const resolved =
      previous !== undefined && isEqual(previous.labels, firing?.labels) ? undefined : previous;
    const body = jsonBody([firing, resolved].filter((one) => one !== undefined));
    // Alertmanager peers do not replicate alerts, so send to each of them.
    return urls.map((url) => ({ ...auth, url: joinUrl(url, "api/v2/alerts"), body }));
  },
});

/** The Alertmanager API asks clients to resend firing alerts every 30 s to 3 minutes. */
const REMIND_MS = 60_000;
/** Resend several times before an alert would expire. */
const RESENDS_PER_EXPIRY = 3;

/** The time after which Alertmanager resolves an alert that is not resent. */
function resolveAfterMs(section: SectionReader): number {
  return section.number("resolve-after") / 1e6;
}

function startOf({ time, duration }: AlertEvent, nowMs: number): number {
  return Math.min(nowMs, time.ms - Number(duration) / 1e6);
}

type Labels = Readonly<Record<string, string>>;

function isEqual(a: Labels, b: Labels = {}): boolean {
  const names = Object.keys(a);
  return names.length === Object.keys(b).length && names.every((name) => a[name] === b[name]);
}

/**
 * The tags, plus labels that distinguish alerts with the same tags. Alertmanager ignores empty
 * labels.
 */
function labelsOf(event: AlertEvent, alertname: string): Labels {
  const tags = Object.entries(event.tags).map(([key, tag]) => [labelName(key), tag]);
  const severity = levelName(event.level).toLowerCase();
  return { ...Object.fromEntries(tags), alertname, alert_id: event.id, severity };
}

/** Label names consist of letters, digits and underscores, and cannot start with a digit. */
function labelName(key: string): string {
  return key.replace(/[^A-Za-z0-9_]/g, "_").replace(/^(?=\d|$)/, "_");
}

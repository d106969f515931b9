/**
 * `alertmanager`: the alert in Prometheus' Alertmanager (API v2), which groups, silences and routes it.
 *
 * It identifies alerts by their labels, and the severity is one: when the severity changes, a new alert begins and the one before
 * ends. People are notified of each end, so only what fired may end. It forgets alerts that it does not get again, and all when
 * it starts anew.
 */

import type { AlertEvent } from "#alert/event.ts";
import { levelName, OK } from "#alert/level.ts";
import { formatTime } from "#lib/time.ts";
import type { SectionReader } from "../options/section-reader.ts";
import { basicAuth, joinUrl, jsonBody } from "../service-handler.ts";
import { plainDetails } from "../text/plain-details.ts";
import { refused, textKind } from "../text-kind.ts";

export const alertmanager = textKind({
  kind: "alertmanager",
  doc: "Sends alerts to Prometheus Alertmanager and resolves them there.",
  property: "alertmanager",
  properties: {
    alertName: ["alert-name", "Value of the alertname label."],
    generatorURL: ["generator-url", "URL of the alert's source link."],
  },
  contract: { service: "Alertmanager", account: ["username"], place: ["urls"] },
  groupsItself: true,
  remindMs: (section) => Math.min(REMIND_MS, holdsMs(section) / REMINDERS_WHILE_IT_HOLDS),
  build(ask, delivery, section, nowMs) {
    const { event, standing } = delivery;
    const token = section.text("token");
    const auth =
      token === ""
        ? basicAuth(section.text("username"), section.text("password"))
        : { headers: { Authorization: `Bearer ${token}` }, secrets: [token] };
    const urls = section.texts("urls");
    if (urls.length === 0) return refused("Alertmanager: no urls are configured");
    const generatorURL = ask("generator-url");
    const alertOf = (one: AlertEvent, endsMs: number) => ({
      labels: labelsOf(one, ask("alert-name", one) || one.taskName || one.name),
      annotations: { summary: event.message, description: plainDetails(event.details) },
      ...(generatorURL === "" ? {} : { generatorURL }),
      startsAt: formatTime(Math.trunc(startOf(one, nowMs)), 0),
      endsAt: formatTime(Math.trunc(endsMs), 0),
    });
    const fires = event.level === OK ? undefined : alertOf(event, nowMs + holdsMs(section));
    const known = standing === undefined ? undefined : alertOf(standing, nowMs);
    const ends = known !== undefined && isEqual(known.labels, fires?.labels) ? undefined : known;
    const body = jsonBody([fires, ends].filter((one) => one !== undefined));
    // Members of a cluster of Alertmanagers do not pass alerts on: each gets them.
    return urls.map((url) => ({ ...auth, url: joinUrl(url, "api/v2/alerts"), body }));
  },
});

/** Prometheus: clients send alerts again after 30 s to 3 minutes as long as they go on. */
const REMIND_MS = 60_000;
/** … and more than once before they would count as over. */
const REMINDERS_WHILE_IT_HOLDS = 3;

/** The time after which Alertmanager ends an alert that is not sent again, ms. */
function holdsMs(section: SectionReader): number {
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

/** Tags, and the labels that distinguish alerts with the same tags. For Alertmanager an empty label is none. */
function labelsOf(event: AlertEvent, alertname: string): Labels {
  const tags = Object.entries(event.tags).map(([key, tag]) => [labelName(key), tag]);
  const severity = levelName(event.level).toLowerCase();
  return { ...Object.fromEntries(tags), alertname, alert_id: event.id, severity };
}

/** Prometheus: letters, digits and underscores, not a digit first. */
function labelName(key: string): string {
  return key.replace(/[^A-Za-z0-9_]/g, "_").replace(/^(?=\d|$)/, "_");
}

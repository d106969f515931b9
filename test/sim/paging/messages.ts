/** Reads a receiver's request as its reader would. */

import { HOSTS, LATE_HOST } from "./story.ts";

export const PEOPLE = ["anna", "ben", "chris", "dana", "emil"];

const hostsIn = (text) => [...HOSTS, LATE_HOST].filter((host) => text.includes(host));

/**
 * `pages` are the hosts that the message names as firing, and `recoveries` those that it names as
 * resolved. `isFiring` means that it asks for a response.
 */
export function readRequest(path, body) {
  if (path.startsWith("/ntfy")) {
    const { actions = [], message, title, topic } = JSON.parse(body);
    const link = actions.find(({ label }) => label === "Acknowledge")?.url;
    const [to, address] = topic.split("-");
    const isAlarm = topic.endsWith("-alarm");
    return { to, address: Number(address), isAlarm, link, ...readText(`${title}\n${message}`) };
  }
  if (path.startsWith("/twilio")) {
    const { Body, To, Twiml = "" } = Object.fromEntries(new URLSearchParams(body));
    const keyUrl = /action="([^"]+)"/.exec(Twiml)?.[1];
    const speech = /<Say[^>]*>([^<]+)/.exec(Twiml)?.[1].replace(" alert from kapacitor.", ":");
    const text = Body ?? speech.replaceAll(". ", "\n");
    const link = keyUrl?.replace(/\/key.*/, "");
    return { to: PEOPLE[To.at(-1)], address: Number(To.at(-2)), link, keyUrl, ...readText(text) };
  }
  const { alerts, dedup_key: key, event_action: action, groupKey, payload } = JSON.parse(body);
  const textOf = (status) =>
    JSON.stringify(
      alerts?.filter((one) => one.status === status).map((one) => one.labels) ??
        payload?.custom_details?.[status] ??
        "",
    );
  const listed = (status) => hostsIn(textOf(status));
  const pages = action === undefined || action === "trigger" ? listed("firing") : [];
  const recoveries = listed("resolved");
  const text = `${action ?? ""} ${key?.slice(0, 6) ?? ""} +${pages} -${recoveries}`;
  const hosts = [...pages, ...recoveries];
  const isFiring = pages.length > 0;
  return {
    to: path.slice(1),
    address: 0,
    action,
    key,
    incident: key ?? groupKey,
    text,
    hosts,
    pages,
    recoveries,
    resolvedText: textOf("resolved"),
    isFiring,
  };
}

/** Returns the IDs of a webhook's firing health alerts, and the names of its other alerts. */
export function readReport(body) {
  const firing = JSON.parse(body).alerts.filter(({ status }) => status === "firing");
  return firing.map(({ labels }) => labels.kapacitor_id ?? labels.alertname);
}

function readText(whole) {
  // The list in a shift reminder pages nobody. `handoff.test.ts` checks it.
  const text = whole.replace(/http\S+/g, "").replace(/Open critical incidents:.*/s, "");
  const [title, ...rest] = text.split("\n");
  const lines = rest.filter((line) => /is \d+|failed with/.test(line));
  const statusOf = (line) =>
    /^(Resolved|Acknowledged|New|Escalated|Changed)\b/.exec(
      line.replace(/^Snoozed/, "Acknowledged"),
    )?.[1];
  const textOf = (...statuses) =>
    lines.filter((line) => statuses.includes(statusOf(line) ?? statusOf(title))).join();
  const named = (...statuses) => hostsIn(textOf(...statuses));
  return {
    text,
    hosts: hostsIn(text),
    pages: named("New", "Escalated", "Changed", undefined),
    recoveries: named("Resolved"),
    resolvedText: textOf("Resolved"),
    isFiring: statusOf(title) === undefined,
    level: title.startsWith("Critical") ? 2 : 1,
    count: Number(/.*\b(\d) (alert|host|instance|source)s/.exec(title)?.[1] ?? 1),
  };
}

/** Converts an alert in the Alertmanager API format into an event of the topic `prometheus`. */

import type { AlertEvent, EventState, Expiry } from "#alert/event.ts";
import { type Level, levelName } from "#alert/level.ts";
import type { Revision } from "#alert/revision.ts";
import { RULES_TOPIC } from "#alert/topic-table.ts";
import { compareBytes } from "#lib/formats/json.ts";
import { formatTime, type Time } from "#lib/time.ts";
import { groupIdOf } from "#model/group.ts";
import { DESCRIPTIVE_ANNOTATIONS } from "#tasks/prometheus-rules/severity.ts";

/** An alert as posted by its sender. */
export interface PostedAlert {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly starts?: Time | undefined;
  /** A time in the future means that the alert is firing at least until then. */
  readonly ends?: Time | undefined;
  /** The alert's URL at the sender. Its origin names the sender. */
  readonly generatorUrl: string;
}

/**
 * Builds the same ID as imported rule files do, so that it is stable when a rule moves from
 * Prometheus to a task.
 */
export function idOf({ labels }: Pick<PostedAlert, "labels">): string {
  const tagNames = Object.keys(labels).sort(compareBytes);
  const values = tagNames.map((name) => labels[name] ?? "");
  return groupIdOf("", { byName: false, tagNames }, values);
}

export function senderOf({ generatorUrl }: PostedAlert): string {
  const origin = URL.parse(generatorUrl)?.origin ?? "null";
  return origin === "null" ? "unknown sender" : origin;
}

/** Events from `aggregate` handlers also have no task, but they have no name either. */
export function isPosted({ task, name = "" }: EventState): boolean {
  return task === "" && name !== "";
}

export function revisionOf(id: string, level: Level, alert: PostedAlert): Revision {
  const { labels, annotations, generatorUrl } = alert;
  const fields = generatorUrl === "" ? annotations : { ...annotations, generatorURL: generatorUrl };
  const message = `${levelName(level)}: ${textOf(labels, annotations) || id}`;
  return { id, level, message, details: detailsOf(fields), fields };
}

/** Ignores `generatorURL`, which alternates if two servers evaluate the same rules. */
export function hasAnnotationsOf({ fields }: EventState, { annotations }: PostedAlert): boolean {
  if (fields === undefined) return false;
  for (const name in annotations) {
    if (name !== "generatorURL" && annotations[name] !== fields[name]) return false;
  }
  for (const name in fields) {
    if (name !== "generatorURL" && !Object.hasOwn(annotations, name)) return false;
  }
  return true;
}

/** `name` is that of the sender. */
export function firingEvent(
  { name, tags }: Pick<AlertEvent, "name" | "tags">,
  revision: Revision,
  times: Pick<AlertEvent, "time" | "dataTime"> & { readonly expiry: Expiry },
): AlertEvent {
  const { id, level, message, details, fields } = revision;
  const { ms, ns } = times.dataTime ?? times.time;
  const columns = ["time", ...Object.keys(fields)];
  const event: AlertEvent = {
    id,
    level,
    message,
    details,
    fields,
    time: times.time,
    expiry: times.expiry,
    topic: RULES_TOPIC,
    duration: 0,
    name,
    taskName: "",
    category: "",
    group: id,
    tags,
    recoverable: true,
    series: [{ name, tags, columns, values: [[formatTime(ms, ns), ...Object.values(fields)]] }],
    hops: 0,
  };
  return times.dataTime === undefined ? event : { ...event, dataTime: times.dataTime };
}

/** Builds the HTML details, which are used as the email body. */
function detailsOf(fields: Readonly<Record<string, string>>): string {
  const lines = Object.values(fields).map((text) => {
    const escaped = Bun.escapeHTML(text);
    return /^https?:\/\/\S+$/i.test(text) ? `<a href="${escaped}">${escaped}</a>` : escaped;
  });
  return lines.map((line) => `<p>${line}</p>`).join("\n");
}

/**
 * Returns the summary, plus the description if the summary mentions no label value such as the
 * host.
 */
function textOf(labels: PostedAlert["labels"], annotations: PostedAlert["annotations"]): string {
  const [first = "", second] = DESCRIPTIVE_ANNOTATIONS.map((name) => annotations[name]).filter(
    Boolean,
  );
  if (second === undefined) return first;
  const { alertname: _, severity: _severity, ...others } = labels;
  const isEnough = Object.values(others).some((value) => first.includes(value));
  return isEnough ? first : `${first} ${second}`;
}

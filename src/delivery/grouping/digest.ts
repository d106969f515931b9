/**
 * A digest: an event that stands for several others, so that a handler sends them in one message.
 *
 * Its ID is the group's. Its level is the worst in the group once the message is read, also of alerts that were sent earlier and
 * are not over: so a service that keeps incidents has one for the group, which ends when all is well.
 */

import type { DigestTexts } from "#alert/digest-texts.ts";
import type { AlertEvent } from "#alert/event.ts";
import type { Delivery } from "#alert/handler.ts";
import { type Level, OK } from "#alert/level.ts";
import { compareTime, type Time } from "#lib/time.ts";

export interface DigestParts {
  readonly topic: string;
  readonly id: string;
  /** For people. */
  readonly name: string;
  /** At least one, the worst first. */
  readonly parts: readonly Delivery[];
  /** The address of the page that shows the topic's alerts; empty where people cannot reach it. */
  readonly url: string;
  /** The address of the page that answers all alerts of the group that had begun by then; empty: there is none. */
  answerUrl(until: Time): string;
  /** Alerts of the group that were sent earlier and are not over. */
  readonly others: { readonly count: number; readonly level: Level };
}

export function digestOf(
  { topic, id, name, parts, others, url: all, answerUrl }: DigestParts,
  texts: DigestTexts,
  problem: (error: string) => void,
): AlertEvent {
  const events = parts.map(({ event }) => event);
  const latest = events.reduce((a, b) => (isLater(b, a) ? b : a));
  const level = events.reduce<Level>((a, b) => (b.level > a ? b.level : a), others.level);
  const tags = commonTags(events);
  const [only] = events;
  const url = events.length === 1 ? (only?.url ?? all) : all;
  const ackUrl = events.length === 1 ? only?.ackUrl : level === OK ? "" : answerUrl(latest.time);
  const addresses = { url, ackUrl: ackUrl || url };
  const subject = { group: name, level, tags, others: others.count, parts, ...addresses };
  const rows = events.flatMap(({ series }) => series ?? []);
  return {
    topic,
    id,
    level,
    tags,
    parts,
    ...(url === "" ? {} : { url }),
    ...(ackUrl ? { ackUrl } : {}),
    message: texts.message(subject, problem),
    details: texts.details(subject, problem),
    time: latest.time,
    duration: events.reduce((a, b) => (b.duration > a.duration ? b : a)).duration,
    name: common(events, "name"),
    taskName: common(events, "taskName"),
    category: common(events, "category"),
    group: common(events, "group"),
    fields: events.length === 1 ? latest.fields : {},
    fieldTypes: Object.assign({}, ...events.map((event) => event.fieldTypes)),
    recoverable: events.some((event) => event.recoverable),
    series: rows.length === 0 ? null : rows,
    hops: Math.max(...events.map((event) => event.hops)),
  };
}

function isLater({ time: a }: AlertEvent, { time: b }: AlertEvent): boolean {
  return compareTime(a.ms, a.ns, b.ms, b.ns) > 0;
}

/** The value that all events have, else nothing. */
function common(
  events: readonly AlertEvent[],
  key: "name" | "taskName" | "category" | "group",
): string {
  const [first] = events;
  return first !== undefined && events.every((event) => event[key] === first[key])
    ? first[key]
    : "";
}

function commonTags([first, ...others]: readonly AlertEvent[]): AlertEvent["tags"] {
  const tags = Object.entries(first?.tags ?? {});
  return Object.fromEntries(
    tags.filter(([tag, value]) =>
      others.every((event) => Object.hasOwn(event.tags, tag) && event.tags[tag] === value),
    ),
  );
}

/**
 * Creates the events for shift notifications. They are not alerts: they cannot be acknowledged and
 * are never listed as firing.
 */

import type { AlertEvent } from "#alert/event.ts";
import { escapeHtml } from "#template/html/escapes.ts";

/** The colon prevents a collision with user-defined topics. */
export const PEOPLE_TOPIC = "kapacitor:oncall";

/** The handler ID for a person's contact method at 0-based index `at`: `anna`, then `anna:2`. */
export function contactMethodId(person: string, at: number): string {
  return at === 0 ? person : `${person}:${at + 1}`;
}

/**
 * A placeholder in messages, replaced by the URL of the on-call page if a public URL is configured.
 */
export const ONCALL_PAGE = "the on-call page";

/** The optional tag `until` is the RFC 3339 time at which the notification expires. */
export function shiftNotificationEvent(
  about: Pick<AlertEvent, "id" | "time" | "level" | "message" | "tags">,
): AlertEvent {
  return {
    ...about,
    topic: PEOPLE_TOPIC,
    name: PEOPLE_TOPIC,
    taskName: "kapacitor",
    category: "",
    details: `<p>${escapeHtml(about.message)}</p>`,
    duration: 0,
    group: "nil",
    fields: {},
    recoverable: true,
    series: null,
    hops: 0,
  };
}

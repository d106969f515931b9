/** Messages to people that are no alerts: nobody can have them, and no list shows them as open. */

import type { AlertEvent } from "#alert/event.ts";
import { escapeHtml } from "#template/html/escapes.ts";

/** Topics of users have other names. */
export const PEOPLE_TOPIC = "kapacitor:oncall";

/** ID of the handler of a person's way, which counts from 0: `anna`, `anna:2` for the second one. */
export function wayId(person: string, at: number): string {
  return at === 0 ? person : `${person}:${at + 1}`;
}

/** In messages it stands for the address of that page, where people reach it by one. */
export const ONCALL_PAGE = "the page On call";

/** The tag `until` says until when it is worth something, as RFC 3339; absent: always. */
export function noticeEvent(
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

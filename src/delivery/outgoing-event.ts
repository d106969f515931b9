/** An event as handlers send it to their receivers. */

import { type AnswerableAlert, withAckAddress } from "#alert/acks/ack-url.ts";
import type { AlertEvent } from "#alert/event.ts";
import { levelName, OK } from "#alert/level.ts";
import { alertAddress } from "#alert/page-url.ts";

/** The addresses in a notification. */
export interface Addresses {
  /** The address of the web pages; empty where nobody has said it. */
  readonly publicUrl: string;
  /** Opens the alert's answer page without a login; empty: nothing does. */
  ackUrl(alert: AnswerableAlert): string;
  /** The reason why no task will end an open alert; empty when one may. */
  stuck(event: AlertEvent): string;
}

/** With the time of its data, and with addresses where people can reach them. */
export function outgoingEvent(event: AlertEvent, { publicUrl, ackUrl }: Addresses): AlertEvent {
  const told = event.toldTime === undefined ? event : { ...event, time: event.toldTime };
  if (publicUrl === "" || told.url !== undefined) return told;
  // People take the alert where the pages show it, and other handlers wait.
  const { topic, shownIn = topic, id } = event;
  const answer = event.level === OK ? "" : ackUrl({ ...event, topic: shownIn });
  return {
    ...told,
    url: alertAddress(publicUrl, shownIn, id),
    ...(answer === "" ? {} : { ackUrl: answer }),
    message: withAckAddress(event.message, answer),
    details: withAckAddress(event.details, answer),
  };
}

/**
 * A default message leads to a page; those that people write have `{{ .URL }}` and `{{ .AckURL }}`. `hasButton`: `ackUrl` is
 * shown beside the message.
 */
export function withAddress(event: AlertEvent, hasButton = false): AlertEvent {
  const { message, parts, url = "", ackUrl = url } = event;
  if (url === "" && ackUrl === "") return event;
  if (hasButton && event.ackUrl !== undefined) return event;
  if (parts !== undefined && parts.length > 1) {
    // A default digest ends with the address of the topic's page.
    const isDefault = url !== "" && message.endsWith(`\n${url}`);
    return isDefault ? { ...event, message: `${message.slice(0, -url.length)}${ackUrl}` } : event;
  }
  const [only] = parts ?? [];
  const alone = parts?.length === 1 ? only?.event : event;
  const isDefault = message === `${alone?.id} is ${levelName(alone?.level ?? event.level)}`;
  return isDefault ? { ...event, message: `${message} ${ackUrl}` } : event;
}

function isLate({ level, owedTo, isReminder }: AlertEvent): boolean {
  return level !== OK && owedTo !== undefined && isReminder !== true;
}

/** A late or repeated notification says why nothing ends the alert. */
export function withReason(event: AlertEvent, { stuck }: Addresses): AlertEvent {
  if (event.parts === undefined && !isLate(event)) return event;
  const late = (event.parts?.map((part) => part.event) ?? [event]).filter(isLate);
  const reasons = new Set(late.map(stuck).filter((reason) => reason !== ""));
  if (reasons.size === 0) return event;
  const end = "nothing ends the alert until somebody does";
  return { ...event, message: `${event.message}\n(${[...reasons].join(", ")}: ${end})` };
}

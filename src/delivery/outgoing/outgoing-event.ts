/** Prepares an event for a receiver by restoring its data timestamp and adding links. */

import { type AckTarget, withAckUrl } from "#alert/acks/ack-url.ts";
import { alertView, ruleOf } from "#alert/alert-view.ts";
import { type AlertEvent, needsAnswer } from "#alert/event.ts";
import { INFO, levelName, OK } from "#alert/level.ts";
import { alertPageUrl } from "#alert/page-url.ts";
import { escapeHtml } from "#template/html/escapes.ts";

/** Provides the links in a notification. */
export interface Addresses {
  /** The public URL of the web UI. Empty if it is not configured. */
  readonly publicUrl: string;
  /** The public URL, or else the URL of the API. */
  readonly externalUrl?: string;
  /** Returns the acknowledgement link, or an empty string if links are not available. */
  ackUrl(alert: AckTarget): string;
  /** Returns why the alert is orphaned, or an empty string. */
  orphanReason(event: AlertEvent): string;
  /** True if the receiver is a person, who gets an acknowledgement as a message. */
  readonly isPerson?: boolean;
  /** See `HandlerKind.isForPrograms`. */
  readonly isProgram?: boolean;
}

/** Returns the event with its original data timestamp and, if there is a public URL, its links. */
export function outgoingEvent(given: AlertEvent, addresses: Addresses): AlertEvent {
  const { ackUrl, isPerson = false, publicUrl } = addresses;
  const isAck = isPerson && given.takenBy !== undefined;
  const event = isAck ? ackMessage(given, addresses) : given;
  const outgoing = event.dataTime === undefined ? event : { ...event, time: event.dataTime };
  if (publicUrl === "" || outgoing.url !== undefined) return outgoing;
  // Link to the named topic, because that is where the alert is listed and acknowledged.
  const { topic, shownIn = topic, id } = event;
  const answer = event.level === OK || isAck ? "" : ackUrl({ ...event, topic: shownIn });
  return {
    ...outgoing,
    url: alertPageUrl(publicUrl, shownIn, id),
    ...(answer === "" ? {} : { ackUrl: answer }),
    message: withAckUrl(event.message, answer),
    details: withAckUrl(event.details, answer),
  };
}

/** A message that the person reads has the level INFO, so that it does not wake them again. */
function ackMessage(event: AlertEvent, { isProgram = false }: Addresses): AlertEvent {
  const message = `${event.takenBy} has acknowledged: ${event.message}`;
  return {
    ...event,
    level: isProgram ? event.level : INFO,
    message,
    details: `<p>${escapeHtml(message)}</p>`,
  };
}

/**
 * Appends a link to a default message. Custom messages use `{{ .URL }}` and `{{ .AckURL }}`
 * instead. `hasButton` means that the receiver shows `ackUrl` separately.
 */
export function withLink(event: AlertEvent, hasButton = false): AlertEvent {
  const { message, parts, url = "", ackUrl = url } = event;
  if (url === "" && ackUrl === "") return event;
  if (hasButton && event.ackUrl !== undefined) return event;
  if (parts !== undefined && parts.length > 1) {
    // A default digest ends with the URL of the topic's page.
    const isDefault = url !== "" && message.endsWith(`\n${url}`);
    return isDefault ? { ...event, message: `${message.slice(0, -url.length)}${ackUrl}` } : event;
  }
  const [only] = parts ?? [];
  const alone = parts?.length === 1 ? only?.event : event;
  const isDefault = message === `${alone?.id} is ${levelName(alone?.level ?? event.level)}`;
  return isDefault ? { ...event, message: `${message} ${ackUrl}` } : event;
}

/** More links would push the alerts out of a phone's preview. */
const ALERT_LINKS_MAX = 4;

/**
 * Appends runbook and graph links for a person who gets the event's own texts instead of a
 * `Message`. A digest gets the links of each rule's first alert.
 */
export function withAlertLinks(event: AlertEvent, isPush: boolean): AlertEvent {
  const firing = (event.parts?.map((part) => part.event) ?? [event]).filter(needsAnswer);
  const byRule = Map.groupBy(firing, (one) => ruleOf(one.topic, one));
  const links = [...byRule]
    .flatMap(([rule, [first = event]]) =>
      alertView(first.topic, first).links.map(({ name, url }) => ({
        name: byRule.size > 1 ? `${name} of ${rule}` : name,
        url,
      })),
    )
    .filter(({ url }) => !event.message.includes(url))
    .slice(0, ALERT_LINKS_MAX);
  if (links.length === 0) return event;
  const anchors = links.map(
    ({ name, url }) => `<a href="${escapeHtml(url)}">${escapeHtml(name)}</a>`,
  );
  return {
    ...event,
    // The message of an email is its subject.
    message: [
      event.message,
      ...(isPush ? links : []).map(({ name, url }) => `${name}: ${url}`),
    ].join("\n"),
    details: event.details && `${event.details}<p>${anchors.join(" ")}</p>`,
  };
}

function isLate({ level, resendTo, isReminder }: AlertEvent): boolean {
  return level !== OK && resendTo !== undefined && isReminder !== true;
}

/** Adds a note to a late or repeated notification if its alert is orphaned. */
export function withReason(event: AlertEvent, { orphanReason }: Addresses): AlertEvent {
  if (event.parts === undefined && !isLate(event)) return event;
  const late = (event.parts?.map((part) => part.event) ?? [event]).filter(isLate);
  const reasons = new Set(late.map(orphanReason).filter((reason) => reason !== ""));
  if (reasons.size === 0) return event;
  const end = "nothing ends the alert until somebody does";
  return { ...event, message: `${event.message}\n(${[...reasons].join(", ")}: ${end})` };
}

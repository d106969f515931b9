/**
 * Addresses that open an alert's answer page without signing in.
 *
 * Only what is sent holds one. Texts that are stored have the address of the alert's page in its place, which asks for a login,
 * with a word at its end by which the place is found again.
 */

import type { AlertEvent } from "../event.ts";

/** The claim of such an address. */
export interface AckClaim extends Pick<AlertEvent, "topic" | "id" | "time"> {
  /** ID of the handler whose notification holds it. */
  readonly handler: string;
  /** For a message about several alerts: the tags that they share. Its `id` is empty. */
  readonly tags?: AlertEvent["tags"];
  /** Name of the only one who got it; absent: nobody knows who reads what the handler sends. */
  readonly person?: string;
}

/** The subject of an answer page: an alert, or those of a message that share tags. */
export interface AnswerableAlert extends Pick<AlertEvent, "topic" | "id" | "time"> {
  readonly shared?: AlertEvent["tags"];
}

export function claimOf(
  { topic, id, time, shared }: AnswerableAlert,
  handler: string,
  person = "",
): AckClaim {
  const whose = person === "" ? { handler } : { handler, person };
  return { topic, id, time, ...whose, ...(shared === undefined ? {} : { tags: shared }) };
}

/** The text of `.AckURL` in an event's own texts. `page`: the address of the alert's page, which may be empty. */
export function ackPlace(page: string): string {
  return page === "" ? "" : `${page}&ack=1`;
}

/** In HTML and in JSON some characters are written in another way. */
const AND = "(?:&(?:amp;|#38;)?|\\\\u0026)";
const VALUE = "(?:[\\w.%+-]|&#43;)*";
const PLACE = new RegExp(
  `(https?://[^\\s"'<>#]*/#event\\?topic=${VALUE}${AND}id=${VALUE})${AND}ack=1`,
  "g",
);

/** The text with the address where its place is; empty: the page's address stays. */
export function withAckAddress(text: string, address: string): string {
  if (!text.includes("ack=1")) return text;
  return text.replace(PLACE, (_, page: string) => (address === "" ? page : address));
}

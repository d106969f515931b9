/** URL paths of acknowledgement pages and rota calendars, and redaction of their tokens. */

export const ACK_PATH = "/ack/";

/** Appended to an acknowledgement URL to form the webhook for a key press in a voice call. */
export const KEY_PATH = "/key";

/** Returns the key press webhook for an acknowledgement URL. */
export const keyAddress = (ackUrl: string): string => `${ackUrl}${KEY_PATH}`;

/** Appended for Twilio's report on a call or text message, followed by `?at=` and the send time. */
export const STATUS_PATH = "/status";

/** Appended for Pushover's report that an emergency notification was acknowledged. */
export const RECEIPT_PATH = "/receipt";

/** The webhook for text messages to the Twilio number. No token is this short. */
export const REPLY_PATH = `${ACK_PATH}twilio`;

/** Rota calendars are served at this path, followed by a token and `CALENDAR_END`. */
export const CALENDAR_PATH = `${ACK_PATH}calendar/`;
export const CALENDAR_END = ".ics";

/**
 * Matches tokens of 16 or more characters. A shorter prefix is too little to recover a token from.
 */
const TOKEN = /(\/ack\/(?:calendar\/)?)[0-9A-Za-z]{16,}/g;

/** Redacts tokens from text that is logged or stored. */
export function withoutAckTokens(text: string): string {
  return text.includes(ACK_PATH) ? text.replace(TOKEN, "$1REDACTED") : text;
}

/**
 * Prefixes of the reasons in delivery traces and history. Released versions store and send these
 * texts without a code, so they must not change.
 */

export const ANOTHER_OWNER = "another owner";
/** Only older releases write this reason. */
export const SUPERSEDED = "superseded";
/** Followed by the silence's ID. */
export const SILENCE_PREFIX = "silence ";

/**
 * The reason of a step on an owner that did not have to send. The API and the web UI show the
 * notification as sent.
 */
export const SENT_ELSEWHERE = `${ANOTHER_OWNER} has sent it`;

export type ReasonCode = "sent-elsewhere" | "other-owner" | "superseded";

/** Decodes a stored or received reason. Server code branches on the code, never on the text. */
export function reasonCode(reason: string): ReasonCode | undefined {
  if (reason === SENT_ELSEWHERE) return "sent-elsewhere";
  if (reason.startsWith(ANOTHER_OWNER)) return "other-owner";
  return reason.startsWith(SUPERSEDED) ? "superseded" : undefined;
}

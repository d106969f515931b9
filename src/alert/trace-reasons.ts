/**
 * Prefixes of the reasons in delivery traces and history. Released versions store and send these
 * texts without a code, so they must not change.
 */

export const ANOTHER_OWNER = "another owner";
export const SUPERSEDED = "superseded";
/** Followed by the silence's ID. */
export const SILENCE_PREFIX = "silence ";

/** The reason of a step on an owner that did not have to send. The API and the UI show it as sent. */
export const SENT_ELSEWHERE = `${ANOTHER_OWNER} has sent it`;

/** Describes an alert's acknowledgement and its effect on escalation. */

import { receiverName, receiverNames } from "#alert/receiver-name.ts";
import type { Ack } from "#api/acks.ts";
import { formatAckTime, formatDue, formatList } from "../acks/ack-format.ts";
import type { Alert } from "../alerts/alert.ts";
import { formatDuration, formatTime } from "../components/format.ts";
import { type Receiver, receiversOf } from "./delivery-explanation.ts";
import type { AlertContext } from "./timeline.ts";

export interface AckState {
  /** `others`: acknowledged by another user. `asked`: reassigned. `over`: resolved. */
  readonly state: "waiting" | "mine" | "others" | "asked" | "over";
  readonly title: string;
  readonly headline: string;
  readonly detail: string;
}

/** Returns undefined for a resolved alert that was not acknowledged. `name` is the current user. */
export function ackStateOf(
  alert: Alert,
  known: AlertContext,
  { name, now }: { readonly name: string; readonly now: number },
): AckState | undefined {
  const title = "Acknowledgement";
  const { acknowledged: ack } = alert;
  const quiet = skippedHandlers(known);
  if (alert.level === "OK") return resolvedState(alert, known.ack, quiet);
  if (ack === null) {
    const [next] = known.next;
    const coming =
      next === undefined
        ? ""
        : ` ${receiverName(next.handler)} will be notified ${formatDue(next, now)}.`;
    return {
      state: "waiting",
      title,
      headline: `Unacknowledged.${coming}`,
      detail: formatNotified(receiversOf(known)),
    };
  }
  const isMine = name !== "" && ack.user === name;
  const who = isMine ? "you" : ack.user;
  if (ack.asked !== null) {
    const { handler, since } = ack.asked;
    return {
      state: "asked",
      title,
      headline: `Reassigned to ${receiverName(handler)} at ${formatTime(Date.parse(since))}.`,
      detail: `The alert stays assigned to ${who} until someone else acknowledges it.`,
    };
  }
  return {
    state: isMine ? "mine" : "others",
    title,
    headline: `Acknowledged by ${who} ${ack.until === null ? `at ${formatTime(Date.parse(ack.since))}` : formatAckTime(ack)}.`,
    detail:
      quiet.length === 0
        ? ""
        : `${formatList(receiverNames(quiet))} will not be notified unless the level increases.`,
  };
}

function resolvedState(
  { beganMs }: Alert,
  ack: Ack | undefined,
  quiet: readonly string[],
): AckState | undefined {
  if (ack === undefined || ack.ended === "given back") return undefined;
  const after = formatDuration(Math.max(0, Date.parse(ack.since) - beganMs));
  return {
    state: "over",
    title: "Acknowledgement",
    headline: `Acknowledged by ${ack.user} after ${after}.`,
    detail:
      quiet.length === 0
        ? ""
        : `The alert did not escalate to ${formatList(receiverNames(quiet))}.`,
  };
}

/** Returns the escalation handlers that have not sent this alert. */
function skippedHandlers(known: AlertContext): readonly string[] {
  const notified = new Set(
    receiversOf(known)
      .filter(({ icon }) => icon === "success")
      .map(({ handler }) => handler),
  );
  return known.defined
    .filter(({ id, after }) => after !== undefined && !notified.has(id))
    .map(({ id }) => id);
}

function formatNotified(receivers: readonly Receiver[]): string {
  const notified = receivers.filter(({ icon }) => icon === "success").map(({ handler }) => handler);
  if (notified.length === 0) return "";
  const names = receiverNames(notified);
  return `${formatList(names)} ${names.length === 1 ? "was" : "were"} notified.`;
}

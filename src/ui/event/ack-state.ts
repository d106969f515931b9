/** Describes an alert's acknowledgement and its effect on escalation. */

import { receiverName, receiverNames } from "#alert/receiver-name.ts";
import { dueIn, heldWhen, listed } from "../acks/holder.ts";
import type { Alert } from "../alerts/alert.ts";
import type { Acknowledgement } from "../api/answers.ts";
import { clock, span } from "../components/format.ts";
import { type Receiver, receiversOf } from "./delivery-explanation.ts";
import type { Known } from "./timeline.ts";

export interface Held {
  /** `others`: acknowledged by another user. `asked`: reassigned. `over`: resolved. */
  readonly state: "waiting" | "mine" | "others" | "asked" | "over";
  readonly question: string;
  readonly answer: string;
  readonly more: string;
}

/** Returns undefined for a resolved alert that was not acknowledged. `name` is the current user. */
export function whoHasIt(
  alert: Alert,
  known: Known,
  { name, now }: { readonly name: string; readonly now: number },
): Held | undefined {
  const question = "Acknowledgement";
  const { acknowledged: ack } = alert;
  const quiet = quietHandlers(known);
  if (alert.level === "OK") return over(alert, known.ack, quiet);
  if (ack === null) {
    const [next] = known.next;
    const coming =
      next === undefined
        ? ""
        : ` ${receiverName(next.handler)} will be notified ${dueIn(next, now)}.`;
    return {
      state: "waiting",
      question,
      answer: `Unacknowledged.${coming}`,
      more: notified(receiversOf(known)),
    };
  }
  const isMine = name !== "" && ack.user === name;
  const who = isMine ? "you" : ack.user;
  if (ack.asked !== null) {
    const { handler, since } = ack.asked;
    return {
      state: "asked",
      question,
      answer: `Reassigned to ${receiverName(handler)} at ${clock(Date.parse(since))}.`,
      more: `The alert stays assigned to ${who} until someone else acknowledges it.`,
    };
  }
  return {
    state: isMine ? "mine" : "others",
    question,
    answer: `Acknowledged by ${who} ${ack.until === null ? `at ${clock(Date.parse(ack.since))}` : heldWhen(ack)}.`,
    more:
      quiet.length === 0
        ? ""
        : `${listed(receiverNames(quiet))} will not be notified unless the level increases.`,
  };
}

function over(
  { beganMs }: Alert,
  ack: Acknowledgement | undefined,
  quiet: readonly string[],
): Held | undefined {
  if (ack === undefined || ack.ended === "given back") return undefined;
  const after = span(Math.max(0, Date.parse(ack.since) - beganMs));
  return {
    state: "over",
    question: "Acknowledgement",
    answer: `Acknowledged by ${ack.user} after ${after}.`,
    more:
      quiet.length === 0 ? "" : `The alert did not escalate to ${listed(receiverNames(quiet))}.`,
  };
}

/** Returns the escalation handlers that have not sent this alert. */
function quietHandlers(known: Known): readonly string[] {
  const told = new Set(
    receiversOf(known)
      .filter(({ sign }) => sign === "told")
      .map(({ handler }) => handler),
  );
  return known.defined
    .filter(({ id, after }) => after !== undefined && !told.has(id))
    .map(({ id }) => id);
}

function notified(receivers: readonly Receiver[]): string {
  const told = receivers.filter(({ sign }) => sign === "told").map(({ handler }) => handler);
  if (told.length === 0) return "";
  const names = receiverNames(told);
  return `${listed(names)} ${names.length === 1 ? "was" : "were"} notified.`;
}

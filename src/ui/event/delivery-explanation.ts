/** Explains the outcome of an alert's notifications, overall and for each handler. */

import { receiverName, receiverNames } from "#alert/receiver-name.ts";
import { listed } from "../acks/holder.ts";
import { clock } from "../components/format.ts";
import type { SignName } from "../components/level-icon.tsx";
import { short } from "../components/name.tsx";
import { mendLink } from "../handlers/edit-link.ts";
import {
  capital,
  episode,
  type Known,
  laterHandlers,
  lineOf,
  refusal,
  silenceWords,
} from "./timeline.ts";

/** One handler's outcome since the alert started firing. */
export interface Receiver {
  readonly handler: string;
  readonly sign: SignName;
  /** The status, such as "notified at 02:30" or "not notified". */
  readonly word: string;
  readonly more: string;
}

export function receiversOf(known: Known): readonly Receiver[] {
  const all = episode(known.evaluations);
  // Ignore recoveries, so that a handler that sent only the recovery does not count as notified.
  const raised = all.filter(({ level }) => level !== "OK");
  const steps = (raised.length === 0 ? all : raised).flatMap((one) => one.steps);
  // Pending escalations are listed separately.
  const later = laterHandlers(steps);
  const names = [...new Set(steps.map(({ handler }) => handler))];
  const heard = names.filter((name) => name !== "" && !later.has(name));
  return heard.map((handler) => {
    const own = steps.filter((step) => step.handler === handler);
    const told = own.find(({ verdict }) => verdict === "sent");
    const last = own.at(-1);
    if (told !== undefined || last === undefined) {
      const word = told === undefined ? "" : `notified at ${clock(Date.parse(told.at))}`;
      const isWorse = last !== undefined && last.verdict === "failed";
      const more = isWorse ? `A later notification: ${refusal(last.reason).join(" ")}` : "";
      return { handler, sign: "told", word, more };
    }
    const { sign, what, more } = lineOf(last, known);
    const isRefused = sign === "refused";
    return { handler, sign, word: isRefused ? "not notified" : what.replace(/\.$/, ""), more };
  });
}

export interface Answer {
  readonly question: string;
  /** A notification failed, is delayed, or was suppressed. */
  readonly isTrouble: boolean;
  readonly answer: string;
  /** The receiver's error message. */
  readonly quote: string;
  readonly more: string;
  /** A CLI command for further investigation, or an empty string. */
  readonly command: string;
  readonly mend?: { readonly does: string; readonly link: string };
}

const ORDER: readonly SignName[] = ["refused", "held", "waiting", "moved", "told"];

/** Returns the single most important fact about the alert's notifications. */
export function answerOf(topic: string, known: Known, quote: (word: string) => string): Answer {
  const why = "Notification problem";
  const receivers = receiversOf(known);
  const of = (sign: SignName): readonly Receiver[] => receivers.filter((one) => one.sign === sign);
  const [refused] = of("refused");
  const told = of("told");
  const names = receiverNames(told.map(({ handler }) => handler));
  const toldWords =
    names.length === 0
      ? "Nobody else was notified."
      : `${listed(names)} ${names.length === 1 ? "was" : "were"} notified.`;
  const answer = (given: Partial<Answer> & { readonly answer: string }): Answer => {
    const { question = why } = given;
    return { quote: "", more: "", command: "", ...given, question, isTrouble: question === why };
  };
  if (known.evaluations.length === 0) {
    return answer({
      question: "Notifications",
      answer: "No record on this member",
      more: "The history has expired, or another member sends the notifications for this topic. Check the logs of the topic's owners.",
      command: `kapacitorctl topic owners ${quote(topic)}`,
    });
  }
  if (refused !== undefined) {
    const refusing = receiverName(refused.handler);
    const words = /“(.*)”/s.exec(refused.more)?.[1] ?? "";
    return answer({
      answer: words === "" ? `${refusing} was not notified` : `Notification to ${refusing} failed:`,
      quote: words,
      more: words === "" ? `${refused.more} ${toldWords}` : toldWords,
      mend: { does: `Edit ${short(refusing)}`, link: mendLink(topic, refused.handler) },
    });
  }
  const steps = known.evaluations.at(-1)?.steps ?? [];
  const inhibited = steps.find(({ stage }) => stage === "inhibit");
  if (inhibited !== undefined)
    return answer({ answer: "Inhibited by another alert", more: `${capital(inhibited.reason)}.` });
  if (receivers.length === 0 && laterHandlers(steps).size > 0)
    return answer({ question: "Notifications", answer: "None sent yet" });
  if (receivers.length === 0 && known.defined.length + known.health.length > 0) {
    const names = [
      ...new Set(
        [...known.defined, ...known.health.map(({ handler: id }) => ({ id }))].map(({ id }) => id),
      ),
    ];
    return answer({
      answer: "Nobody was notified",
      more: `${listed(names)} ${names.length === 1 ? "was" : "were"} added after this alert fired, and will be notified of the next level change.`,
    });
  }
  if (receivers.length === 0) {
    return answer({
      answer: "This topic has no handlers",
      more: "Its alerts appear only in the web UI. Add a handler to send notifications.",
      mend: { does: "Add handler", link: mendLink(topic) },
    });
  }
  const next = [...receivers].sort((a, b) => ORDER.indexOf(a.sign) - ORDER.indexOf(b.sign))[0];
  if (told.length > 0 || next === undefined) {
    return answer({
      question: "Notifications",
      answer: `Sent to ${listed(names)}`,
      more: told
        .map(({ word }) => capital(word))
        .join(", ")
        .concat("."),
    });
  }
  const silenced = steps.find(({ stage }) => stage === "silence");
  if (silenced !== undefined) {
    return answer({
      answer: silenced.reason.startsWith("silence ")
        ? "Muted by a silence"
        : "This member does not send notifications",
      more: silenceWords(silenced.reason, known),
    });
  }
  if (next.sign === "held")
    return answer({ answer: "No handler matched this alert", more: next.more });
  if (next.sign === "waiting")
    return answer({ answer: `Queued for ${receiverName(next.handler)}`, more: next.more });
  return answer({
    answer: "Sent by another member",
    more: "See that member's web UI for the receiver's response.",
    command: `kapacitorctl topic owners ${quote(topic)}`,
  });
}

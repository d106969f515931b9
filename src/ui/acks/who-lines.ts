/**
 * Builds the Notifications column of an alert row: the assignee, or else who was notified and who
 * is next. A folded row shows the worst outcome of its alerts.
 */

import { receiverName, receiverNames } from "#alert/receiver-name.ts";
import type { Alert } from "../alerts/alert.ts";
import type { Told } from "../api/answers.ts";
import type { SignName } from "../components/level-icon.tsx";
import { dueIn, heldWhen, isUntaken, nextOf } from "./holder.ts";

export interface WhoLine {
  readonly sign: SignName;
  /** The handler or person. Empty for a line that only has a label. */
  readonly name: string;
  readonly word: string;
  /** The tooltip, such as the receiver's error message. */
  readonly why: string;
}

const SHOWN: Readonly<Record<Told["outcome"], readonly [sign: SignName, word: string]>> = {
  told: ["told", ""],
  elsewhere: ["moved", "sent by another member"],
  waiting: ["waiting", "queued"],
  failing: ["refused", "failed, retrying"],
  failed: ["refused", "failed"],
  silenced: ["held", "silenced"],
  inhibited: ["held", "inhibited"],
  unwanted: ["held", "not matched"],
  overtaken: ["held", "superseded"],
};
const ORDER = Object.keys(SHOWN);

/** Further lines are summarized as "and N more". */
const LINES_MAX = 3;
/** Further names in a line are summarized as "and N more". */
const NAMES_MAX = 3;

export function whoLines(alerts: readonly Alert[], now: number): readonly WhoLine[] {
  const held = heldLine(alerts);
  if (held !== undefined && !alerts.some(isUntaken)) return [held, ...askedLines(alerts)];
  const next = nextOf(alerts);
  const ends = endLines(alerts);
  const bad = ends.filter(({ sign }) => sign === "refused");
  const lines = [
    ...(held === undefined ? [] : [held]),
    ...bad,
    ...(next === undefined
      ? []
      : [
          line(
            "waiting",
            receiverName(next.handler),
            dueIn(next, now),
            "Unless the alert is acknowledged",
          ),
        ]),
    ...ends.filter(({ sign }) => sign !== "refused"),
  ];
  if (lines.length === 0) return [nobody(alerts)];
  const more = lines.length - LINES_MAX;
  if (more <= 0) return lines;
  return [...lines.slice(0, LINES_MAX), line("held", "", `and ${more} more`)];
}

const line = (sign: SignName, name: string, word: string, why = ""): WhoLine => ({
  sign,
  name,
  word,
  why,
});

/** The line with the assignees. In a folded row, only some alerts may be acknowledged. */
function heldLine(alerts: readonly Alert[]): WhoLine | undefined {
  const acks = alerts.flatMap(({ acknowledged }) => acknowledged ?? []);
  const [first] = acks;
  if (first === undefined) return undefined;
  const names = [...new Set(acks.map(({ user }) => user))];
  const isAll = acks.length === alerts.length;
  const word = !isAll
    ? `acknowledged ${acks.length} of ${alerts.length}`
    : names.length === 1
      ? heldWhen(first)
      : "";
  return line("has", short(names), word, alerts.length === 1 ? first.comment : "");
}

function askedLines(alerts: readonly Alert[]): readonly WhoLine[] {
  const asked = alerts.flatMap(({ acknowledged }) => acknowledged?.asked?.handler ?? []);
  return asked.length === 0 ? [] : [line("waiting", short(receiverNames(asked)), "notified")];
}

/** Successful handlers share one line. Every other outcome gets its own line. */
function endLines(alerts: readonly Alert[]): readonly WhoLine[] {
  const worst = new Map<string, Told>();
  for (const told of alerts.flatMap(({ handlers }) => handlers)) {
    const known = worst.get(told.handler);
    if (known === undefined || (isBad(told) && !isBad(known))) worst.set(told.handler, told);
  }
  // Handlers that did not match are shown only in the alert's timeline.
  const all = [...worst.values()]
    .filter(({ outcome }) => outcome !== "unwanted")
    .sort((a, b) => ORDER.indexOf(a.outcome) - ORDER.indexOf(b.outcome));
  const told = all.filter(({ outcome }) => outcome === "told").map(({ handler }) => handler);
  const others = all.filter(({ outcome }) => outcome !== "told");
  return [
    ...(told.length === 0 ? [] : [line("told", short(receiverNames(told)), "")]),
    ...others.map(({ handler, outcome, reason }) => {
      const [sign, word] = SHOWN[outcome];
      return line(sign, handler === "" ? "all" : receiverName(handler), word, reason);
    }),
  ];
}

/** "anna, ops and 2 more". */
function short(names: readonly string[]): string {
  const all = names.slice(0, NAMES_MAX).join(", ");
  return names.length > NAMES_MAX ? `${all} and ${names.length - NAMES_MAX} more` : all;
}

const isBad = ({ outcome }: Told): boolean => SHOWN[outcome][0] === "refused";

function nobody(alerts: readonly Alert[]): WhoLine {
  if (alerts.some(({ handlers }) => handlers.length > 0))
    return line("refused", "", "no matching handler");
  return alerts.some(({ hasNobody }) => hasNobody)
    ? line("refused", "", "no handler")
    : line("held", "", "unknown");
}

/**
 * The words of a row about people: who has the alert; else who is notified next, and who was. Several alerts in one row show
 * the worst.
 */

import { receiverName, receiverNames } from "#alert/receiver-name.ts";
import type { Alert } from "../alerts/alert.ts";
import type { Told } from "../api/answers.ts";
import type { SignName } from "../components/level-icon.tsx";
import { dueIn, heldWhen, isUntaken, nextOf } from "./holder.ts";

export interface WhoLine {
  readonly sign: SignName;
  /** Empty where the word says it all. */
  readonly name: string;
  readonly word: string;
  /** The receiver's own words, and others that only some want to read. */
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

/** Lines in one row; more are counted. */
const LINES_MAX = 3;
/** Names in one line. */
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

/** The person who has them; of several alerts perhaps only some. */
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

/** The outcome at each handler: people who were notified stand in one line, all others in one of their own. */
function endLines(alerts: readonly Alert[]): readonly WhoLine[] {
  const worst = new Map<string, Told>();
  for (const told of alerts.flatMap(({ handlers }) => handlers)) {
    const known = worst.get(told.handler);
    if (known === undefined || (isBad(told) && !isBad(known))) worst.set(told.handler, told);
  }
  // Handlers that did not want it matter only with its story.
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

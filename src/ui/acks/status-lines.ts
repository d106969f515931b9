/**
 * Builds the Notifications column of an alert row: the assignee, or else who was notified and who
 * is next. A folded row shows the worst outcome of its alerts.
 */

import { receiverName, receiverNames } from "#alert/receiver-name.ts";
import type { HandlerOutcome } from "#api/topics.ts";
import type { Alert } from "../alerts/alert.ts";
import type { StatusIconName } from "../components/level-icon.tsx";
import { formatAckTime, formatDue, isUnacknowledged, nextEscalation } from "./ack-format.ts";

export interface StatusLine {
  readonly icon: StatusIconName;
  /** The handler or person. Empty for a line that only has a label. */
  readonly name: string;
  readonly word: string;
  /** The tooltip, such as the receiver's error message. */
  readonly tooltip: string;
}

const SHOWN: Readonly<
  Record<HandlerOutcome["outcome"], readonly [icon: StatusIconName, word: string]>
> = {
  told: ["success", ""],
  elsewhere: ["moved", "sent by another member"],
  waiting: ["waiting", "queued"],
  failing: ["failure", "failed, retrying"],
  failed: ["failure", "failed"],
  silenced: ["muted", "silenced"],
  inhibited: ["muted", "inhibited"],
  unwanted: ["muted", "not matched"],
  overtaken: ["muted", "superseded"],
};
const ORDER = Object.keys(SHOWN);

/** Further lines are summarized as "and N more". */
const LINES_MAX = 3;
/** Further names in a line are summarized as "and N more". */
const NAMES_MAX = 3;

export function statusLines(alerts: readonly Alert[], now: number): readonly StatusLine[] {
  const held = assigneeLine(alerts);
  if (held !== undefined && !alerts.some(isUnacknowledged))
    return [held, ...reassignmentLines(alerts)];
  const next = nextEscalation(alerts);
  const ends = outcomeLines(alerts);
  const bad = ends.filter(({ icon }) => icon === "failure");
  const lines = [
    ...(held === undefined ? [] : [held]),
    ...bad,
    ...(next === undefined
      ? []
      : [
          line(
            "waiting",
            receiverName(next.handler),
            formatDue(next, now),
            "Unless the alert is acknowledged",
          ),
        ]),
    ...ends.filter(({ icon }) => icon !== "failure"),
  ];
  if (lines.length === 0) return [noRecipientLine(alerts)];
  const more = lines.length - LINES_MAX;
  if (more <= 0) return lines;
  return [...lines.slice(0, LINES_MAX), line("muted", "", `and ${more} more`)];
}

const line = (icon: StatusIconName, name: string, word: string, tooltip = ""): StatusLine => ({
  icon,
  name,
  word,
  tooltip,
});

/** The line with the assignees. In a folded row, only some alerts may be acknowledged. */
function assigneeLine(alerts: readonly Alert[]): StatusLine | undefined {
  const acks = alerts.flatMap(({ acknowledged }) => acknowledged ?? []);
  const [first] = acks;
  if (first === undefined) return undefined;
  const names = [...new Set(acks.map(({ user }) => user))];
  const isAll = acks.length === alerts.length;
  const word = !isAll
    ? `acknowledged ${acks.length} of ${alerts.length}`
    : names.length === 1
      ? formatAckTime(first)
      : "";
  return line("acked", short(names), word, alerts.length === 1 ? first.comment : "");
}

function reassignmentLines(alerts: readonly Alert[]): readonly StatusLine[] {
  const asked = alerts.flatMap(({ acknowledged }) => acknowledged?.asked?.handler ?? []);
  return asked.length === 0 ? [] : [line("waiting", short(receiverNames(asked)), "notified")];
}

/** Successful handlers share one line. Every other outcome gets its own line. */
function outcomeLines(alerts: readonly Alert[]): readonly StatusLine[] {
  const worst = new Map<string, HandlerOutcome>();
  for (const one of alerts.flatMap(({ handlers }) => handlers)) {
    const known = worst.get(one.handler);
    if (known === undefined || (isFailure(one) && !isFailure(known))) worst.set(one.handler, one);
  }
  // Handlers that did not match are shown only in the alert's timeline.
  const all = [...worst.values()]
    .filter(({ outcome }) => outcome !== "unwanted")
    .sort((a, b) => ORDER.indexOf(a.outcome) - ORDER.indexOf(b.outcome));
  const notified = all.filter(({ outcome }) => outcome === "told").map(({ handler }) => handler);
  const others = all.filter(({ outcome }) => outcome !== "told");
  return [
    ...(notified.length === 0 ? [] : [line("success", short(receiverNames(notified)), "")]),
    ...others.map(({ handler, outcome, reason }) => {
      const [icon, word] = SHOWN[outcome];
      return line(icon, handler === "" ? "all" : receiverName(handler), word, reason);
    }),
  ];
}

/** "anna, ops and 2 more". */
function short(names: readonly string[]): string {
  const all = names.slice(0, NAMES_MAX).join(", ");
  return names.length > NAMES_MAX ? `${all} and ${names.length - NAMES_MAX} more` : all;
}

const isFailure = ({ outcome }: HandlerOutcome): boolean => SHOWN[outcome][0] === "failure";

function noRecipientLine(alerts: readonly Alert[]): StatusLine {
  if (alerts.some(({ handlers }) => handlers.length > 0))
    return line("failure", "", "no matching handler");
  return alerts.some(({ hadNoHandler }) => hadNoHandler)
    ? line("failure", "", "no handler")
    : line("muted", "", "unknown");
}

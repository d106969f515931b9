/** Builds the timeline of an alert from its trace. */

import { decodeReason, reasonCode } from "#alert/trace-reasons.ts";
import type { Ack } from "#api/acks.ts";
import type { Handler, HandlerHealth } from "#api/handlers.ts";
import type { Level as LevelName } from "#api/schema.ts";
import type { Silence } from "#api/silences.ts";
import type { Evaluation, PendingEscalation, TraceStep } from "#api/topics.ts";
import { DAY_MS } from "#lib/time-units.ts";
import { formatTime } from "../components/format.ts";
import type { StatusIconName } from "../components/level-icon.tsx";
import { withoutRepeats } from "./repeats.ts";

export interface AlertContext {
  /** Oldest first. */
  readonly evaluations: readonly Evaluation[];
  readonly silences: readonly Silence[];
  /** The health of the topic's handlers. */
  readonly health: readonly HandlerHealth[];
  readonly defined: readonly Handler[];
  /** The current or last acknowledgement of this occurrence of the alert. */
  readonly ack: Ack | undefined;
  /** Pending escalations. */
  readonly next: readonly PendingEscalation[];
  /** API addresses by member ID. */
  readonly members: ReadonlyMap<string, string>;
  /** Formatted field values, by `evaluationKey`. */
  readonly values: ReadonlyMap<string, string>;
}

/** Identifies an evaluation in both the trace and the history. */
export function evaluationKey({ time, level }: Pick<Evaluation, "time" | "level">): string {
  return `${level} ${time}`;
}

export interface TimelineEntry {
  readonly at: number;
  readonly icon: StatusIconName | LevelName;
  readonly handler: string;
  readonly what: string;
  readonly more: string;
}

/** An entry for the outcome at one handler. */
interface StepLine extends TimelineEntry {
  readonly icon: StatusIconName;
}

const RANK: readonly LevelName[] = ["OK", "INFO", "WARNING", "CRITICAL"];

/**
 * Merges evaluations of the same event. A deferred event, for example after a silence, is evaluated
 * again with a slightly later timestamp.
 */
export function mergeEvaluations(evaluations: readonly Evaluation[]): readonly Evaluation[] {
  const found: Evaluation[] = [];
  for (const one of evaluations) {
    const at = found.findIndex(
      ({ time, level }) =>
        level === one.level && Math.abs(Date.parse(time) - Date.parse(one.time)) <= 1,
    );
    const same = found[at];
    if (same === undefined) found.push(one);
    else found[at] = { ...same, steps: [...same.steps, ...one.steps] };
  }
  return found;
}

export function entriesOf(known: AlertContext): readonly TimelineEntry[] {
  const lines = known.evaluations.flatMap((evaluation) => {
    const { steps, time } = evaluation;
    const dataAt = Date.parse(time);
    const first = steps[0];
    // Prefer the processing time, because the data timestamp may be much older.
    const at = first === undefined ? dataAt : Math.min(...steps.map((step) => Date.parse(step.at)));
    const outcomes = steps
      .filter((step) => !isSettled(step, steps))
      .map((step) => entryOf(step, known));
    const values = known.values.get(evaluationKey(evaluation)) ?? "";
    return [raisedLine(evaluation, { at, dataAt, values }), ...withoutRepeats(outcomes)];
  });
  return [...lines, ...ackLines(known.ack)].sort((a, b) => a.at - b.at);
}

/** Returns the entries for the acknowledgement, its notes, and any reassignment. */
function ackLines(ack: Ack | undefined): readonly TimelineEntry[] {
  if (ack === undefined) return [];
  const { user, since, until, comment, asked, ended } = ack;
  const at = Date.parse(since);
  const more =
    ended === "given back"
      ? "Later unacknowledged."
      : ended === "worse"
        ? "The acknowledgement ended when the level increased."
        : until === null
          ? ""
          : `Until ${formatTime(Date.parse(until))}.`;
  const notes = comment.split("\n").filter((one) => one !== "");
  return [
    { at, icon: "acked", handler: "", what: `Acknowledged by ${user}.`, more },
    ...notes.map(
      (note): TimelineEntry => ({ at, icon: "note", handler: "", what: "", more: note }),
    ),
    ...(asked === null
      ? []
      : [
          {
            at: Date.parse(asked.since),
            icon: "moved" as const,
            handler: asked.handler,
            what: "was asked to take over.",
            more: `Reassigned by ${user}.`,
          },
        ]),
  ];
}

/**
 * Whether an intermediate step can be hidden, because the handler has a final outcome or a pending
 * escalation.
 */
function isSettled(step: TraceStep, steps: readonly TraceStep[]): boolean {
  const { verdict, handler } = step;
  if (isElsewhere(step)) return steps.some((one) => one.handler === handler && isSent(one));
  const isNews = (step: TraceStep): boolean =>
    step.handler === handler && (step.verdict !== "passed" || step.stage === ESCALATION_STAGE);
  return verdict === "passed" && handler !== "" && steps.some(isNews);
}

const isSent = ({ verdict }: TraceStep): boolean => verdict === "sent" || verdict === "failed";

const isElsewhere = ({ stage, reason }: TraceStep): boolean =>
  stage === "own" && ["other-owner", "sent-elsewhere"].includes(reasonCode(reason) ?? "");

/** The trace stage at which a handler waits for its escalation delay. */
const ESCALATION_STAGE = "answer";

/** Returns the handlers that are still waiting for their escalation delay. */
export function pendingHandlers(steps: readonly TraceStep[]): ReadonlySet<string> {
  const waiting = steps
    .filter(({ stage }) => stage === ESCALATION_STAGE)
    .map(({ handler }) => handler);
  return new Set(
    waiting.filter((name) => !steps.some((one) => one.handler === name && isSent(one))),
  );
}

/** The data timestamp is shown if the data arrived at least this late. */
const LATE_MS = 60_000;

function raisedLine(
  { level, previousLevel }: Evaluation,
  { at, dataAt, values }: { readonly at: number; readonly dataAt: number; readonly values: string },
): TimelineEntry {
  const [now, before] = [RANK.indexOf(level), RANK.indexOf(previousLevel)];
  const word = level.toLowerCase();
  const late = at - dataAt > LATE_MS ? `Data timestamp: ${formatTime(dataAt)}.` : "";
  const line = (what: string, more: string): TimelineEntry => ({
    at,
    icon: level,
    handler: "",
    what,
    more: [more, values, late].filter((one) => one !== "").join(" "),
  });
  if (now === 0) return line("Resolved.", "");
  if (before === 0) return line("Firing.", `Level: ${word}.`);
  if (now === before) return line(`Still ${word}.`, "");
  return line(now > before ? "Level increased." : "Level decreased.", `Now ${word}.`);
}

export function entryOf(step: TraceStep, known: AlertContext): StepLine {
  const { handler, reason, verdict, stage } = step;
  const at = Date.parse(step.at);
  const line = (icon: StatusIconName, what: string, more = ""): StepLine => ({
    at,
    icon,
    handler,
    what,
    more,
  });
  const by = step.member === undefined ? "" : (known.members.get(step.member) ?? "another member");
  if (verdict === "sent") return line("success", "notified.", by === "" ? "" : `Sent by ${by}.`);
  if (verdict === "failed") {
    const [what, more] = formatFailure(reason);
    // A superseded notification is not a failure.
    const icon = reasonCode(reason) === "superseded" ? "muted" : "failure";
    return line(icon, what, by === "" ? more : `${more} Attempted by ${by}.`);
  }
  if (verdict === "passed" && handler === "") return line("moved", "Note.", reason);
  if (verdict === "passed") return line("waiting", "queued.", waitingFor(handler, known));
  if (stage === "silence") return line("muted", "not notified.", formatSilence(reason, known));
  if (stage === "match" && reasonCode(reason) !== "no-integrations")
    return line("muted", "did not match.", formatMismatch(handler, reason, known));
  if (stage === "inhibit")
    return line("muted", handler === "" ? "Inhibited." : "inhibited.", `${capitalize(reason)}.`);
  if (isElsewhere(step) && reasonCode(reason) === "sent-elsewhere")
    return line("success", "notified.", "Sent by another member.");
  return isElsewhere(step)
    ? line("moved", "handled by another member.", `${capitalize(reason)}.`)
    : line("muted", handler === "" ? "Not notified." : "not notified.", `${capitalize(reason)}.`);
}

/** Formats the reason of a failed step. */
export function formatFailure(reason: string): readonly [what: string, more: string] {
  const { code, detail } = decodeReason(reason);
  const lastError = detail === "" ? "" : `Last error: “${detail}”.`;
  switch (code) {
    case "service-disabled":
      return [
        "not notified.",
        "The service is disabled. The notification will be sent when it is enabled.",
      ];
    case "failed":
      return [
        "failed.",
        detail === "" ? "" : `“${detail}”. Retrying until the receiver accepts the notification.`,
      ];
    case "expired":
      return ["expired.", `The notification could not be sent in time. ${lastError}`.trim()];
    case "superseded":
      return ["not notified.", "Superseded by a newer event."];
    case "dropped":
      return ["dropped.", `The handler's queue is full. ${lastError}`.trim()];
    case "passed-on":
      return ["handled by another member.", ""];
    default:
      return ["not notified.", `${capitalize(reason)}.`];
  }
}

function waitingFor(handler: string, { health }: AlertContext): string {
  const one = health.find((each) => each.handler === handler);
  if (one?.health === "failing") return `Retrying. Last error: “${one.reason}”.`;
  if (one?.health === "slow") return "The receiver is rate limiting notifications.";
  if (one?.health === "broken") return `The handler is misconfigured: ${one.reason}.`;
  return "";
}

export function formatSilence(reason: string, { silences }: AlertContext): string {
  const { code, detail: id } = decodeReason(reason);
  if (code !== "silenced") return `${capitalize(reason)}.`;
  const silence = silences.find((one) => one.id === id);
  if (silence === undefined) return "A silence matched this alert.";
  const { author, comment, ends } = silence;

  const why = comment === "" ? "" : ` (“${comment}”)`;
  return `Silenced by ${author}${why} until ${formatTime(Date.parse(ends))}.`;
}

function formatMismatch(handler: string, reason: string, { defined }: AlertContext): string {
  const match = defined.find(({ id }) => id === handler)?.match ?? "";
  if (reasonCode(reason) !== "match-false") return `The match expression failed: ${reason}.`;
  return match === ""
    ? "The match expression is false."
    : `The match expression is false: ${match}`;
}

export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** The time range of a chart, in milliseconds since the epoch. */
export interface TimeRange {
  readonly from: number;
  readonly to: number;
}

/** The visible part of the timeline. */
export interface Timeline {
  readonly lines: readonly TimelineEntry[];
  readonly hours: TimeRange;
  /** There are earlier entries that the user can expand. */
  readonly hasMore: boolean;
  /** The start of the alert is no longer in the history. */
  readonly isTruncated: boolean;
}

interface TimelineOptions {
  readonly now: number;
  /** Show all entries instead of only the last 24 hours. */
  readonly isWhole: boolean;
}

export function buildTimeline(
  { beganMs, endedMs }: { readonly beganMs: number; readonly endedMs: number },
  known: AlertContext,
  { now, isWhole }: TimelineOptions,
): Timeline {
  const evaluations = isWhole ? known.evaluations : latest(known.evaluations, now);
  const hasMore = evaluations.length < known.evaluations.length;
  const lines = entriesOf({ ...known, evaluations });
  const times = [beganMs, Math.min(endedMs, now), ...lines.map(({ at }) => at)];
  const [first, last] = [Math.min(...times), Math.max(...times)];
  const room = Math.max(1000, (last - first) * 0.04);
  const earliest = evaluations[0];
  return {
    lines,
    hours: { from: first - room, to: last + room },
    hasMore,
    isTruncated: !hasMore && earliest !== undefined && earliest.previousLevel !== "OK",
  };
}

/** Returns the evaluations of the last 24 hours, and at least the whole latest occurrence. */
export function latest(evaluations: readonly Evaluation[], now: number): readonly Evaluation[] {
  const begun = evaluations.length - latestOccurrence(evaluations).length;
  const today = evaluations.findIndex(({ time }) => Date.parse(time) > now - DAY_MS);
  return evaluations.slice(today < 0 ? begun : Math.min(begun, today));
}

/** Returns the evaluations since the alert last started firing. */
export function latestOccurrence(evaluations: readonly Evaluation[]): readonly Evaluation[] {
  const start = evaluations.findLastIndex(
    ({ level, previousLevel }) => previousLevel === "OK" && level !== "OK",
  );
  return start < 0 ? evaluations : evaluations.slice(start);
}

/** Merges what happened to the alerts of an incident into one timeline. */

import { alertView } from "#alert/alert-view.ts";
import { assigneesOf, type HistoryEvent, outcomeOf } from "#alert/history/entry.ts";
import type { AlertFiring } from "#alert/history/firings.ts";
import type { Mark } from "#alert/history/mark.ts";
import { levelName, OK } from "#alert/level.ts";
import { headlineOf } from "#alert/message/headline.ts";
import { decodeReason } from "#alert/trace-reasons.ts";
import type { IncidentEntry } from "#api/incidents.ts";
import { outcomeText } from "#domain/outcome-text.ts";
import { pluralize } from "#lib/formats/readable.ts";
import { MINUTE_MS } from "#lib/time-units.ts";
import type { PersonDefinition } from "#oncall/person.ts";
import { nameOf } from "#oncall/report/format.ts";
import { handlerNamer, type Named } from "./names.ts";

type People = ReadonlyMap<string, PersonDefinition>;

interface Step extends Pick<IncidentEntry, "kind" | "text"> {
  readonly atMs: number;
  readonly event: HistoryEvent;
}

/** The same step of several alerts within a minute is one entry. */
export function timelineOf(
  firings: readonly AlertFiring[],
  notesOf: (firing: AlertFiring) => readonly Mark[],
  people: People,
  isOfOneAlert = false,
): readonly IncidentEntry[] {
  const named = handlerNamer(people.values());
  const steps = firings.flatMap((firing) => [
    ...firing.events.flatMap((event) => [...deliverySteps(event, named)]),
    ...responseSteps(firing, people),
    ...notesOf(firing).map(({ text, time, user }): Step => {
      const author = user && `${nameOf(user, people)}: `;
      return { kind: "note", text: author + text, atMs: time.ms, event: firing.worst };
    }),
  ]);
  const entries: [Step, ...Step[]][] = [];
  const latest = new Map<string, [Step, ...Step[]]>();
  for (const step of steps.sort((a, b) => a.atMs - b.atMs)) {
    const same = latest.get(step.text);
    if (same !== undefined && step.atMs - same[0].atMs < MINUTE_MS) same.push(step);
    else {
      const entry: [Step] = [step];
      entries.push(entry);
      latest.set(step.text, entry);
    }
  }
  return entries.map((same) => {
    const [{ atMs, event, kind, text }] = same;
    const events = [...new Set(same.map((step) => step.event))];
    const isPart = kind !== "note" && events.length < firings.length;
    const suffix =
      kind === "level"
        ? `: ${headlineOf(events.map((one) => alertView(one.topic, one)))}`
        : isPart
          ? ` (${pluralize(events.length, "alert")})`
          : "";
    return {
      time: new Date(atMs).toISOString(),
      kind,
      level: levelName(event.level),
      text: isOfOneAlert ? text : text + suffix,
    };
  });
}

const LEVEL_TEXTS = ["Resolved", "Info", "Warning", "Critical"] as const;

function* deliverySteps(event: HistoryEvent, named: (handler: string) => Named): Generator<Step> {
  const { dataTime, ends, level, previousLevel } = event;
  if (level !== previousLevel)
    yield { kind: "level", text: LEVEL_TEXTS[level], atMs: dataTime.ms, event };
  for (const end of ends) {
    const { method, name, person } = named(end.handler);
    const via = method && ` via ${method}`;
    const step = { atMs: end.atMs, event };
    const outcome = outcomeOf(end);
    const verb = level === OK ? "got the recovery" : person ? "was paged" : "was notified";
    if (outcome === "told") yield { ...step, kind: "notified", text: `${name} ${verb}${via}` };
    if (outcome === "failed")
      yield {
        ...step,
        kind: "failed",
        text: `${name} was not reached${via}: ${decodeReason(end.reason).detail || end.reason}`,
      };
    if (outcome === "silenced" || outcome === "inhibited")
      yield {
        ...step,
        kind: "muted",
        text: `Notifications were ${outcomeText({ outcome, reason: end.reason })}`,
      };
  }
}

function* responseSteps({ events, worst: event }: AlertFiring, people: People): Generator<Step> {
  let previous: string | undefined;
  // A comment moves to the next assignee with its alert.
  const comments = new Set([""]);
  for (const { atMs, comment, who } of assigneesOf(
    events.flatMap(({ assignees = [] }) => assignees),
  )) {
    const name = nameOf(who, people);
    yield previous === undefined
      ? { atMs, event, kind: "acknowledged", text: `${name} acknowledged` }
      : { atMs, event, kind: "handover", text: `${name} took over from ${previous}` };
    previous = name;
    for (const line of comment.split("\n")) {
      if (!comments.has(line)) yield { atMs, event, kind: "note", text: line };
      comments.add(line);
    }
  }
}

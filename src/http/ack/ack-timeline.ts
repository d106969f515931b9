/**
 * Renders the timeline of the acknowledgement page. Steps that several alerts share appear once.
 * Notes and the comments of silences are left out, because a link needs no login.
 */

import { ANONYMOUS_USER } from "#alert/acks/acknowledgement.ts";
import { outcomeOf } from "#alert/history/entry.ts";
import type { HandlerEnd } from "#alert/history/timeline.ts";
import { type Level, levelName, OK } from "#alert/level.ts";
import { outcomeText } from "#api/outcome-text.ts";
import {
  beganAt,
  type FiringAlert,
  type Located,
  type ResolvedView,
} from "#incidents/links/ack-view.ts";
import type { Time } from "#lib/time.ts";
import type { Services } from "../services.ts";
import {
  at,
  formatDuration,
  levelIcon,
  type Names,
  nameFor,
  nameOf,
  type SignName,
  signOf,
  text,
} from "./html.ts";

interface Item {
  readonly time: Time;
  readonly icon: string;
  readonly html: string;
}

/** The history of this many alerts is enough to tell who was notified. */
const HISTORY_ALERTS_MAX = 50;
const HISTORY_EVENTS_MAX = 500;

export function firingTimeline(alerts: readonly FiringAlert[], names: Names, now: Time): string {
  const past = alerts.flatMap((alert): readonly Item[] => {
    const { ack, timeline, worse } = alert;
    const changes = timeline.changes.filter(({ time }) => time.ms > beganAt(alert).ms);
    return [
      ...(alerts.length === 1 ? changes.map(({ level, time }) => changeItem(level, time)) : []),
      ...timeline.handlers.flatMap((end) => endItem(end, names)),
      ...[worse, ack].flatMap((one) => (one ? ackItem(nameOf(one, names), one.at) : [])),
      ...(ack?.asked
        ? [
            item(
              ack.asked.at,
              "waiting",
              nameFor(ack.asked.handler, names),
              "was asked to take over",
            ),
          ]
        : []),
    ];
  });
  const told = new Set(
    alerts
      .flatMap(({ timeline }) => timeline.handlers)
      .flatMap(({ handler, outcome }) => (outcome === "told" ? nameFor(handler, names) : [])),
  );
  const steps = alerts.flatMap(({ ack, next }) => (ack === undefined ? next : []));
  const coming = earliest(
    steps.map((step) => item(step.at, "waiting", nameFor(step.handler, names), "")),
  );
  const isTold = ({ html }: Item): boolean => [...told].some((name) => html === `<b>${name}</b> `);
  return section([
    startItem(alerts),
    ...earliest(past),
    ...coming.map((one) => ({
      ...one,
      html: `${one.html}${isTold(one) ? "again " : ""}in ${formatDuration(one.time.ms - now.ms)}`,
    })),
  ]);
}

export async function resolvedTimeline(
  { alerts, over }: ResolvedView,
  names: Names,
  { history }: Services<"history">,
): Promise<string> {
  const start = startItem(alerts);
  const some = alerts.slice(0, HISTORY_ALERTS_MAX);
  const { events } = await history.read({
    topics: [...new Set(some.map(({ topic }) => topic))],
    ids: some.map(({ state }) => state.id),
    levels: [],
    match: "",
    limit: HISTORY_EVENTS_MAX,
    sinceMs: Math.floor(start.time.ms),
    untilMs: over.ms + 1,
  });
  const past = events
    .filter(({ level }) => level !== OK)
    .flatMap(({ assignees = [], ends }) => [
      ...ends
        .filter((end) => outcomeOf(end) === "told")
        .flatMap((end) => endItem({ ...end, outcome: "told", at: { ms: end.atMs, ns: 0 } }, names)),
      ...assignees.map(({ atMs, who }) =>
        ackItem(who === ANONYMOUS_USER ? "Someone" : text(names(who)), { ms: atMs, ns: 0 }),
      ),
    ]);
  return section([start, ...earliest(past), changeItem(OK, over)]);
}

function startItem(alerts: readonly Located[]): Item {
  const time = alerts.map(beganAt).reduce((a, b) => (b.ms < a.ms ? b : a));
  return {
    time,
    icon: signOf("fired"),
    html: alerts.length === 1 ? "Fired" : "The first alert fired",
  };
}

function changeItem(level: Level, time: Time): Item {
  const name = levelName(level).toLowerCase();
  return { time, icon: levelIcon(name), html: level === OK ? "Resolved" : `Became ${name}` };
}

const OUTCOME_LABELS: Partial<
  Record<HandlerEnd["outcome"], readonly [sign: SignName, more?: string]>
> = {
  told: ["success", "was notified"],
  waiting: ["waiting", "is being notified"],
  elsewhere: ["waiting", "is being notified"],
  failed: ["failure", "could not be reached"],
  silenced: ["muted"],
};

function endItem(end: HandlerEnd, names: Names): readonly Item[] {
  const [sign, more = outcomeText(end)] = OUTCOME_LABELS[end.outcome] ?? [];
  if (sign === undefined || end.handler === "") return [];
  return [item(end.at, sign, nameFor(end.handler, names), more)];
}

const ackItem = (who: string, time: Time): Item => item(time, "acked", who, "acknowledged");

function item(time: Time, sign: SignName, who: string, more: string): Item {
  return { time, icon: signOf(sign), html: `<b>${who}</b> ${more}` };
}

/** Sorts by time, and keeps the first of equal steps, such as a person's contact methods. */
function earliest(items: readonly Item[]): readonly Item[] {
  const sorted = items.toSorted((a, b) => a.time.ms - b.time.ms);
  return [...Map.groupBy(sorted, ({ html }) => html).values()].flatMap((same) => same.slice(0, 1));
}

function section(items: readonly Item[]): string {
  const rows = items.map(({ html, icon, time }) => `<li>${at(time)}${icon}<p>${html}</p></li>`);
  return `<section aria-labelledby="timeline"><h2 id="timeline">Timeline</h2><ol class="rungs timed">${rows.join("")}</ol></section>`;
}

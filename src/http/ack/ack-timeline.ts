/**
 * Renders the timeline of the acknowledgement page. Steps that several alerts share appear once.
 * Notes and the comments of silences are left out, because a link needs no login.
 */

import { ANONYMOUS_USER } from "#alert/acks/acknowledgement.ts";
import type { Action } from "#alert/history/action.ts";
import {
  assigneesIn,
  type RecordEntry,
  recordOf,
  undeliveredIn,
} from "#alert/history/firing-record.ts";
import { alertKey } from "#alert/history/firings.ts";
import type { ActionQuery } from "#alert/history/ports.ts";
import { isLater } from "#alert/incident.ts";
import { type Level, levelName, OK } from "#alert/level.ts";
import { PAGES_TOPIC } from "#alert/topic-table.ts";
import { nextSteps, obstacleStatements, pastStatements } from "#api/notification-text.ts";
import type { AlertNotifications } from "#api/notifications.ts";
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
  dueText,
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

/** Says what holds the notifications back, and who is notified next. */
export function comingSteps(answers: readonly AlertNotifications[], now: Time): string {
  const row = (sign: SignName, html: string): string => `<li>${signOf(sign)}<p>${html}</p></li>`;
  const rows = [
    // The cause of an inhibition names an alert that the link gives no access to.
    ...obstacleStatements(answers.map(withoutCauses)).map((one) => row(one.tone, text(one.text))),
    ...nextSteps(answers).map(({ name, text: what, time }) =>
      row("waiting", `<b>${text(name)}</b> ${text(what)} ${dueText(time, now)}.`),
    ),
  ];
  if (rows.length === 0) return "";
  return `<section aria-labelledby="next"><h2 id="next">What happens next</h2><ol class="rungs several">${rows.join("")}</ol></section>`;
}

function withoutCauses(answer: AlertNotifications): AlertNotifications {
  return { ...answer, recipients: answer.recipients.map(({ cause: _, ...one }) => one) };
}

/** Reads only this member's record, so that a member that hangs does not delay the page. */
export async function firingTimeline(
  alerts: readonly FiringAlert[],
  answers: readonly AlertNotifications[],
  names: Names,
  { actions }: Services<"history">,
): Promise<string> {
  const some = alerts.slice(0, HISTORY_ALERTS_MAX);
  const recorded = Map.groupBy(await actions.read({ ...queryOf(some), isLocal: true }), alertKey);
  const past = alerts.flatMap((alert): readonly Item[] => {
    const { ack, state, timeline, topic, worse } = alert;
    const changes = timeline.changes.filter(({ time }) => time.ms > beganAt(alert).ms);
    // Whoever pages someone by hand is the assignee, without having acknowledged anything.
    const acks = [worse, topic === PAGES_TOPIC && ack?.asked ? undefined : ack].flatMap(
      (one) => one ?? [],
    );
    const own = recorded.get(alertKey({ topic, id: state.id })) ?? [];
    const record = recordOf({ events: [], actions: own.filter((one) => isSinceStart(one, alert)) })
      // A current acknowledgement also tells whether its name is verified.
      .filter(
        ({ details, verb }) =>
          verb !== "acknowledged" || !acks.some(({ who }) => who === details.who),
      );
    return [
      ...(alerts.length === 1 ? changes.map(({ level, time }) => changeItem(level, time)) : []),
      ...acks.map((one) => ackItem(nameOf(one, names), one.at)),
      ...recordItems(record, names),
      ...(ack?.asked ? [askedItem(nameFor(ack.asked.handler, names), ack.asked.at)] : []),
    ];
  });
  const recipients = answers.flatMap((answer) => answer.recipients);
  const notified = recipients.flatMap(({ name, sent }) =>
    sent === undefined
      ? []
      : item({ ms: Date.parse(sent), ns: 0 }, "success", text(name), "was notified"),
  );
  const failures = pastStatements(answers).filter(({ tone }) => tone === "failure");
  const rows = failures.map(
    (one) => `<li><span></span>${signOf("failure")}<p>${text(one.text)}</p></li>`,
  );
  return section([startItem(alerts), ...earliest([...past, ...notified])], rows);
}

export async function resolvedTimeline(
  { alerts, over }: ResolvedView,
  names: Names,
  { actions, history }: Services<"history">,
): Promise<string> {
  const start = startItem(alerts);
  const query = queryOf(alerts.slice(0, HISTORY_ALERTS_MAX));
  const { events } = await history.read({
    ...query,
    levels: [],
    match: "",
    limit: HISTORY_EVENTS_MAX,
    untilMs: over.ms + 1,
  });
  const record = recordOf({
    events: events.toReversed(),
    actions: (await actions.read(query)).filter(({ time }) => time.ms <= over.ms),
  });
  return section([start, ...earliest(recordItems(record, names)), changeItem(OK, over)]);
}

function queryOf(alerts: readonly Located[]): ActionQuery {
  return {
    topics: [...new Set(alerts.map(({ topic }) => topic))],
    ids: alerts.map(({ state }) => state.id),
    sinceMs: Math.floor(startItem(alerts).time.ms),
  };
}

const isSinceStart = ({ time }: Action, alert: Located): boolean => !isLater(beganAt(alert), time);

/** Takes only names and times from the record, and never its texts. */
function recordItems(record: readonly RecordEntry[], names: Names): readonly Item[] {
  const undelivered = undeliveredIn(record);
  const steps = record.flatMap((entry) => {
    const { atMs, details, level, verb } = entry;
    const [time, name] = [{ ms: atMs, ns: 0 }, nameFor(details.handler ?? "", names)];
    if (verb === "reassigned") return askedItem(name, time);
    const isPage = verb === "paged" && level !== OK && !undelivered.has(entry);
    return isPage ? item(time, "success", name, "was notified") : [];
  });
  const acks = assigneesIn(record).map(({ atMs, who }) =>
    ackItem(who === ANONYMOUS_USER ? "Someone" : text(names(who)), { ms: atMs, ns: 0 }),
  );
  // A reassignment acknowledges an unacknowledged alert first.
  return [...acks, ...steps];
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

const ackItem = (who: string, time: Time): Item => item(time, "acked", who, "acknowledged");

const askedItem = (who: string, time: Time): Item =>
  item(time, "waiting", who, "was asked to take over");

function item(time: Time, sign: SignName, who: string, more: string): Item {
  return { time, icon: signOf(sign), html: `<b>${who}</b> ${more}` };
}

/** Sorts by time, and keeps the first of equal steps, such as a person's contact methods. */
function earliest(items: readonly Item[]): readonly Item[] {
  const sorted = items.toSorted((a, b) => a.time.ms - b.time.ms);
  return [...Map.groupBy(sorted, ({ html }) => html).values()].flatMap((same) => same.slice(0, 1));
}

function section(items: readonly Item[], more: readonly string[] = []): string {
  const rows = items.map(({ html, icon, time }) => `<li>${at(time)}${icon}<p>${html}</p></li>`);
  return `<section aria-labelledby="timeline"><h2 id="timeline">Timeline</h2><ol class="rungs timed">${[...rows, ...more].join("")}</ol></section>`;
}

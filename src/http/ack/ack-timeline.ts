/**
 * Renders the timeline of the acknowledgement page. Steps that several alerts share appear once.
 * Notes and the comments of silences are left out, because a link needs no login.
 */

import { ANONYMOUS_USER } from "#alert/acks/acknowledgement.ts";
import { assigneesIn, recordOf } from "#alert/history/firing-record.ts";
import { type Level, levelName, OK } from "#alert/level.ts";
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

export function firingTimeline(
  alerts: readonly FiringAlert[],
  answers: readonly AlertNotifications[],
  names: Names,
): string {
  const past = alerts.flatMap((alert): readonly Item[] => {
    const { ack, timeline, worse } = alert;
    const changes = timeline.changes.filter(({ time }) => time.ms > beganAt(alert).ms);
    return [
      ...(alerts.length === 1 ? changes.map(({ level, time }) => changeItem(level, time)) : []),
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
  const some = alerts.slice(0, HISTORY_ALERTS_MAX);
  const query = {
    topics: [...new Set(some.map(({ topic }) => topic))],
    ids: some.map(({ state }) => state.id),
    sinceMs: Math.floor(start.time.ms),
  };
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
  const past = [
    ...record
      .filter(({ level, verb }) => verb === "paged" && level !== OK)
      .map(({ atMs, details: { handler = "" } }) =>
        item({ ms: atMs, ns: 0 }, "success", nameFor(handler, names), "was notified"),
      ),
    ...assigneesIn(record).map(({ atMs, who }) =>
      ackItem(who === ANONYMOUS_USER ? "Someone" : text(names(who)), { ms: atMs, ns: 0 }),
    ),
  ];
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

const ackItem = (who: string, time: Time): Item => item(time, "acked", who, "acknowledged");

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

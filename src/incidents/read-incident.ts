/** Finds the alerts of one incident in the cluster's history. */

import { type EventState, eventOf, startOf } from "#alert/event.ts";
import { fieldsOf, type HistoryEvent } from "#alert/history/entry.ts";
import { type AlertFiring, alertKey, firingsOf } from "#alert/history/firings.ts";
import type { HistoryFeature, HistoryQuery } from "#alert/history/ports.ts";
import { type IncidentGroupOf, splitIntoIncidents } from "#alert/incident-groups.ts";
import { OK } from "#alert/level.ts";
import { HISTORY_READ_MAX } from "#alert/limits.ts";
import type { RouteReads } from "#alertmanager/incident-group.ts";
import { incidentGroupOf, isGroupedByRoute } from "#alertmanager/incident-group.ts";
import { invalid, notFound } from "#lib/request-error.ts";
import type { Runtime } from "#lib/runtime.ts";
import { timeParam } from "#lib/time-parameter.ts";
import { DAY_MS } from "#lib/time-units.ts";
import type { AlertFeature } from "./feature.ts";

type Uses = Runtime & AlertFeature & HistoryFeature & RouteReads;

interface AlertAt {
  readonly topic?: string | undefined;
  readonly id?: string | undefined;
  readonly at?: string | null | undefined;
}

/** Other alerts of the incident are looked for this long before and after the given alert began. */
const REACH_MS = DAY_MS;
/** A filter with more IDs is slower than reading their topics. */
const FILTER_IDS_MAX = 20;

/** Earlier level changes are in the history. */
const TIMELINE_EVENTS_MAX = 100;

const WHOLE_HISTORY: HistoryQuery = {
  topics: [],
  ids: [],
  levels: [],
  match: "",
  limit: HISTORY_READ_MAX,
  sinceMs: Number.NEGATIVE_INFINITY,
  untilMs: Number.POSITIVE_INFINITY,
};

const grouping =
  (services: Uses): IncidentGroupOf =>
  (topic, alert) =>
    incidentGroupOf(topic, alert, services);

/** Returns the alert's last firing that began by `at`. Throws `invalid` or `not-found`. */
export async function readFiring({ topic, id, at }: AlertAt, services: Uses): Promise<AlertFiring> {
  if (!topic || id === undefined) throw invalid("the topic and id of an alert are required");
  const given = /^-?\d+$/.test(at ?? "")
    ? Number(at)
    : timeParam(at ?? "", "at", services.clock.now());
  const find = (events: readonly HistoryEvent[]): AlertFiring | undefined =>
    firingsOf(events, grouping(services)).findLast(({ beganMs }) => beganMs <= (given ?? beganMs));
  const recorded = find(await readAll({ topics: [topic], ids: [id] }, services));
  const state = recorded ? undefined : await services.topicReads.event(topic, id);
  const found = recorded ?? (state && find([startEvent(topic, state)]));
  if (found !== undefined) return found;
  throw notFound(
    `the history has no incident of the alert ${JSON.stringify(id)} in topic ${JSON.stringify(topic)}`,
  );
}

/** Returns an alert's latest firings, oldest first. Throws `invalid`. */
export async function readRecentFirings(
  { topic, id }: AlertAt,
  services: Uses,
): Promise<readonly AlertFiring[]> {
  if (!topic || id === undefined) throw invalid("the topic and id of an alert are required");
  const query = { ...WHOLE_HISTORY, topics: [topic], ids: [id], limit: TIMELINE_EVENTS_MAX };
  const { events } = await services.history.read(query);
  const state = events.length === 0 ? await services.topicReads.event(topic, id) : undefined;
  return firingsOf(state ? [startEvent(topic, state)] : events, grouping(services));
}

/** An alert can fire for longer than the history is kept. */
function startEvent(topic: string, state: EventState): HistoryEvent {
  const event = eventOf(topic, state);
  const time = startOf(state);
  return {
    ...event,
    fields: fieldsOf(event.fields),
    time,
    dataTime: time,
    atMs: time.ms,
    previousLevel: OK,
    ends: [],
  };
}

/** Returns the firings of the incident that `own` belongs to, oldest first. */
export async function readIncident(
  own: AlertFiring,
  services: Uses,
): Promise<readonly [AlertFiring, ...AlertFiring[]]> {
  const groupOf = grouping(services);
  const isOwn = ({ topic, id, beganMs }: AlertFiring): boolean =>
    topic === own.topic && id === own.id && beganMs === own.beganMs;
  // However late an alert joins a route's group, it is sent together with those that still fire.
  const joinWithinMs = isGroupedByRoute(own.topic, own.worst, services)
    ? Number.POSITIVE_INFINITY
    : undefined;
  const incidentIn = (events: readonly HistoryEvent[]) =>
    splitIntoIncidents(
      [own, ...firingsOf(events, groupOf).filter((one) => !isOwn(one))],
      joinWithinMs,
    ).find((firings) => firings.includes(own)) ?? ([own] as const);
  const isRouted = services.routes.routedLabels(own.topic, own.worst) !== undefined;
  const untilMs = own.beganMs + REACH_MS;
  const near = await readAll(
    { topics: isRouted ? [] : [own.topic], sinceMs: own.beganMs - REACH_MS, untilMs },
    services,
  );
  const incident = incidentIn(near);
  const open = incident.filter((one) => one !== own && one.overMs === undefined);
  if (open.length === 0 || untilMs > services.clock.now().ms) return incident;
  const keys = new Set(open.map(alertKey));
  const topics = [...new Set(open.map(({ topic }) => topic))];
  const ids = open.length > FILTER_IDS_MAX ? [] : open.map(({ id }) => id);
  const later = await readAll({ topics, ids, sinceMs: untilMs }, services, (event) =>
    keys.has(alertKey(event)),
  );
  return incidentIn([...later, ...near]);
}

async function readAll(
  filter: Partial<HistoryQuery>,
  { history }: Uses,
  isWanted: (event: HistoryEvent) => boolean = () => true,
): Promise<readonly HistoryEvent[]> {
  let query: HistoryQuery = { ...WHOLE_HISTORY, ...filter };
  const events: HistoryEvent[] = [];
  for (;;) {
    const page = await history.read(query);
    events.push(...page.events.filter(isWanted));
    const after = page.events.at(-1);
    if (page.isWhole || after === undefined) return events;
    query = { ...query, after };
  }
}

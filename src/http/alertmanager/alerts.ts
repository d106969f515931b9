/** Lists the firing alerts of the cluster as Alertmanager's alerts and alert groups. */

import { dataTimeOf, type EventState, firingSince } from "#alert/event.ts";
import { levelName, OK } from "#alert/level.ts";
import { RESERVED_LABELS } from "#alert/silences/label-matchers.ts";
import { coverageOf } from "#alert/silences/silence.ts";
import { RULES_TOPIC } from "#alert/topic-table.ts";
import type { AlertmanagerAlert, AlertmanagerGroup, AlertQuery } from "#api/alertmanager.ts";
import { compareBytes, sorted } from "#lib/formats/json.ts";
import { formatTime, type Time } from "#lib/time.ts";
import { TimeSlice } from "#lib/yield.ts";
import { compileRegex, regexError } from "#tick/lambda/regex.ts";
import { findAlerts, type ListedAlert } from "../alert-list/find-alerts.ts";
import { badRequest } from "../errors.ts";
import { EVENTS_LISTED_MAX } from "../limits.ts";
import type { Sent } from "../response.ts";
import type { HttpServices } from "../services.ts";
import { parseFilter } from "./filter.ts";
import { fingerprintOf } from "./fingerprint.ts";
import { type Destination, routingOf } from "./routing.ts";

type Labels = Readonly<Record<string, string>>;

export interface RoutedAlert {
  readonly alert: Sent<AlertmanagerAlert>;
  readonly labels: Labels;
  /** Only those that the query's `receiver` selects. */
  readonly destinations: readonly Destination[];
}

/** Clients treat an alert as resolved after its `endsAt`. This is Alertmanager's `resolve_timeout`. */
const ENDS_AHEAD_MS = 5 * 60_000;

/** Returns the alerts that the query selects, by fingerprint. Throws 400 for an invalid query. */
export async function selectAlerts(
  query: AlertQuery,
  services: HttpServices,
): Promise<readonly RoutedAlert[]> {
  const { active = true, silenced = true } = query;
  const passesFilter = coverageOf({ matchers: parseFilter(query.filter) });
  const isWanted = receiverTest(query.receiver ?? "");
  const [firing, routing] = await Promise.all([
    findAlerts("", ({ level }) => level !== OK, services),
    routingOf(services),
  ]);
  const now = services.clock.now();
  const slice = new TimeSlice(services.clock);
  const selected: RoutedAlert[] = [];
  for (const found of firing.sort((a, b) => b.state.level - a.state.level)) {
    if (selected.length === EVENTS_LISTED_MAX) break;
    if (slice.isDue) await slice.yieldIfDue();
    const matchable = { tags: {}, ...found.state, topic: found.topic };
    if (!passesFilter(matchable)) continue;
    const silencedBy = services.silences.matching(matchable);
    if (!(silencedBy.length > 0 ? silenced : active)) continue;
    const all = routing.destinationsOf(found);
    const destinations = all.filter(isWanted);
    if (destinations.length === 0) continue;
    const labels = labelsOf(found);
    const alert = alertJson(found.state, { labels, silencedBy, destinations: all, now });
    selected.push({ alert, labels, destinations });
  }
  return selected.sort((a, b) => compareBytes(a.alert.fingerprint, b.alert.fingerprint));
}

/** Returns the groups in the order of their labels, and then of their receivers. */
export function groupsOf(alerts: readonly RoutedAlert[]): Sent<AlertmanagerGroup>[] {
  const groups = new Map<string, { labels: Labels; name: string; alerts: RoutedAlert[] }>();
  for (const routed of alerts) {
    for (const { receiver: name, groupBy } of routed.destinations) {
      const labels = groupBy === "all" ? routed.labels : pick(routed.labels, groupBy);
      const key = JSON.stringify([labels, name]);
      const group = groups.get(key) ?? { labels, name, alerts: [] };
      groups.set(key, group);
      group.alerts.push(routed);
    }
  }
  return [...groups]
    .sort(([a], [b]) => compareBytes(a, b))
    .map(([, group]) => ({
      labels: group.labels,
      receiver: { name: group.name },
      alerts: group.alerts.map(({ alert }) => alert),
    }));
}

function pick(labels: Labels, names: readonly string[]): Labels {
  return Object.fromEntries(Object.entries(labels).filter(([name]) => names.includes(name)));
}

function receiverTest(pattern: string): (destination: Destination) => boolean {
  if (pattern === "") return () => true;
  const anchored = `^(?:${pattern})$`;
  const error = regexError(pattern) ?? regexError(anchored);
  if (error !== undefined) throw badRequest(`invalid receiver parameter: ${error}`);
  const regex = compileRegex(anchored);
  return ({ receiver }) => regex.test(receiver);
}

/** Tags identify only an alert from Prometheus, so any other also gets the reserved labels. */
function labelsOf({ topic, state: { id, level, tags = {} } }: ListedAlert): Labels {
  const labels = Object.fromEntries(Object.entries(tags).filter(([, value]) => value !== ""));
  if (topic === RULES_TOPIC && Object.keys(labels).length > 0) return sorted(labels);
  return sorted({
    ...labels,
    [RESERVED_LABELS.topic]: topic,
    [RESERVED_LABELS.id]: id,
    [RESERVED_LABELS.level]: levelName(level),
  });
}

interface AlertContext {
  readonly labels: Labels;
  readonly silencedBy: readonly string[];
  readonly destinations: readonly Destination[];
  readonly now: Time;
}

function alertJson(
  state: EventState,
  { labels, silencedBy, destinations, now }: AlertContext,
): Sent<AlertmanagerAlert> {
  const { generatorURL, ...annotations } = annotationsOf(state);
  const raised = dataTimeOf(state);
  const starts = state.incident === undefined ? raised : firingSince(state);
  const updated = state.revisedAt === undefined ? raised : { ms: state.revisedAt, ns: 0 };
  return {
    labels,
    annotations,
    fingerprint: fingerprintOf(labels),
    receivers: destinations.map(({ receiver }) => ({ name: receiver })),
    startsAt: formatTime(starts.ms, starts.ns),
    updatedAt: formatTime(updated.ms, updated.ns),
    endsAt: formatTime(now.ms + ENDS_AHEAD_MS, 0),
    generatorURL,
    status: {
      state: silencedBy.length > 0 ? "suppressed" : "active",
      silencedBy,
      inhibitedBy: [],
      mutedBy: [],
    },
  };
}

/** An alert whose state has no annotations gets its message as the summary. */
function annotationsOf({ fields, message }: EventState): Labels {
  if (fields === undefined) return { summary: message };
  return Object.fromEntries(
    Object.entries(fields).filter(
      (entry): entry is [string, string] => typeof entry[1] === "string",
    ),
  );
}

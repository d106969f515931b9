/** Computes the times to acknowledge and to resolve, for a period, each rota and each person. */

import type { ResponseReview, ResponseTimes } from "#api/oncall-report.ts";
import { compareBytes } from "#lib/formats/json.ts";
import { incidentsOf, type ReportedIncident } from "./incidents.ts";
import { firstOf, type Interruption, type PersonNotification } from "./interruptions.ts";
import type { People } from "./night-hours.ts";

interface Sample {
  /** Absent if nobody acknowledged, or while the incident is firing. */
  readonly ackMs: number | undefined;
  readonly resolveMs: number | undefined;
}

export function reviewOf(wakes: readonly Interruption[], people: People): ResponseReview {
  const incidents = incidentsOf(wakes);
  const rows = (
    keyOf: (page: PersonNotification) => string | undefined,
    sampleFor: (incident: ReportedIncident, page: PersonNotification) => Sample,
  ) => {
    const pages = incidents.flatMap((incident) =>
      [...Map.groupBy(incident.notices, keyOf)].flatMap(([id, [page]]) =>
        id === undefined || page === undefined ? [] : { id, page, ...sampleFor(incident, page) },
      ),
    );
    return [...Map.groupBy(pages, ({ id }) => id)].sort(([a], [b]) => compareBytes(a, b));
  };
  const ofRotas = rows(({ rota }) => rota, sampleOfRota);
  const ofPeople = rows(({ who }) => who, sampleOfPerson);
  return {
    total: timesOf(incidents.map(sampleOf)),
    rotas: ofRotas.map(([id, samples]) => ({ id, ...timesOf(samples) })),
    people: ofPeople.map(([id, samples]) => {
      const name = people.get(id)?.name ?? samples[0]?.page.name ?? id;
      return { id, name, ...timesOf(samples) };
    }),
  };
}

/** Acknowledging counts from the first page, and resolving from the start of the incident. */
export function sampleOf(incident: Interruption): Sample {
  const { assignee, beganMs, overMs } = incident;
  return {
    ackMs:
      assignee && !assignee.isKept ? Math.max(0, assignee.atMs - firstOf(incident)) : undefined,
    resolveMs: overMs === undefined ? undefined : Math.max(0, overMs - beganMs),
  };
}

function sampleOfRota(incident: ReportedIncident, page: PersonNotification): Sample {
  return sampleSince(incident, page, () => true);
}

function sampleOfPerson(incident: ReportedIncident, page: PersonNotification): Sample {
  // Without a login, people may enter their name instead of their ID.
  const names = [page.who, page.name ?? page.who].map((name) => name.toLowerCase());
  return sampleSince(incident, page, (who) => names.includes(who.toLowerCase()));
}

/** Counts the first acknowledgement after `page` by one of the given people. */
function sampleSince(
  incident: ReportedIncident,
  page: PersonNotification,
  counts: (who: string) => boolean,
): Sample {
  const ackMs = incident.alerts
    .flatMap(({ assignee, successors = [] }) => (assignee ? [assignee, ...successors] : []))
    .filter(({ atMs, isKept, who }) => !isKept && atMs >= page.atMs && counts(who))
    .reduce((ms, { atMs }) => Math.min(ms, atMs - page.atMs), Number.POSITIVE_INFINITY);
  return { ...sampleOf(incident), ackMs: Number.isFinite(ackMs) ? ackMs : undefined };
}

function timesOf(samples: readonly Sample[]): ResponseTimes {
  return {
    incidents: samples.length,
    acknowledge: spreadOf(samples.flatMap(({ ackMs }) => ackMs ?? [])),
    resolve: spreadOf(samples.flatMap(({ resolveMs }) => resolveMs ?? [])),
  };
}

function spreadOf(lengthsMs: readonly number[]): ResponseTimes["resolve"] {
  const sorted = lengthsMs.toSorted((a, b) => a - b);
  // Interpolates between ranks, as a spreadsheet's MEDIAN and PERCENTILE do.
  const quantile = (share: number): number | null => {
    const rank = (sorted.length - 1) * share;
    const [low, high] = [sorted[Math.floor(rank)], sorted[Math.ceil(rank)]];
    if (low === undefined || high === undefined) return null;
    return Math.round(low + (high - low) * (rank % 1)) / 1000;
  };
  return { count: sorted.length, median: quantile(0.5), p90: quantile(0.9) };
}

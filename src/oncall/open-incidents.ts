/** Lists what a person inherits with a shift: the firing incidents that page its rota. */

import { startOf } from "#alert/events/event.ts";
import { splitIntoIncidents } from "#alert/history/incident-groups.ts";
import { INFO, levelName } from "#alert/level.ts";
import { alertView } from "#alert/message/alert-view.ts";
import { headlineOf } from "#alert/message/headline.ts";
import { incidentGroupOf } from "#alertmanager/incident-group.ts";
import type { OpenIncident } from "#api/incidents.ts";
import type { OncallDeps } from "./feature.ts";
import { listed, nameOf } from "./report/format.ts";

export async function openIncidents(
  rota: string,
  services: OncallDeps,
): Promise<readonly OpenIncident[]> {
  const { acks, delivery, oncall, topicReads } = services;
  // A rota also answers for those that use it outside their hours.
  const rotas = oncall.rotas().flatMap(({ id, rest }) => (id === rota || rest === rota ? id : []));
  const byTopic = Map.groupBy(
    oncall.uses().filter((use) => rotas.includes(use.rota)),
    ({ topic }) => topic,
  );
  const found = await Promise.all(
    [...byTopic].map(async ([topic, uses]) => {
      const states = (await topicReads.events(topic, INFO)) ?? [];
      const timelines = states.length === 0 ? undefined : await topicReads.timelines(topic);
      return states.flatMap((state) => {
        const {
          handlers = [],
          next = [],
          spared = [],
        } = timelines?.get(state.id) ?? delivery.timeline(topic, state.id) ?? {};
        const steps = [
          ...handlers.filter(({ outcome }) => outcome !== "unwanted"),
          ...next,
          ...spared,
        ];
        const pages = steps.some(({ handler }) =>
          uses.some((use) => handler.startsWith(`${use.handler}:`)),
        );
        if (!pages) return [];
        const times = {
          beganMs: startOf(state).ms,
          handledMs: acks.of({ topic, id: state.id }, state)?.at.ms,
        };
        return { ...state, ...times, topic, group: incidentGroupOf(topic, state, services) };
      });
    }),
  );
  const people = new Map(oncall.people().map((one) => [one.id, one]));
  const sorted = found.flat().sort((a, b) => b.level - a.level);
  const incidentOf = new Map(
    splitIntoIncidents(sorted).flatMap((all, i) => all.map((one) => [one, i] as const)),
  );
  return [...Map.groupBy(sorted, (one) => incidentOf.get(one)).values()].flatMap((alerts) => {
    const assignees = alerts.flatMap((alert) => acks.of(alert, alert)?.who ?? []);
    const names = listed([...new Set(assignees)].map((who) => nameOf(who, people)));
    return alerts.slice(0, 1).map(({ group, id, level, topic }) => ({
      topic,
      id,
      title: headlineOf(
        alerts.map((one) => alertView(one.topic, one)),
        group.labels,
      ),
      level: levelName(level),
      status: assignees.length < alerts.length ? "unacknowledged" : `acknowledged by ${names}`,
    }));
  });
}

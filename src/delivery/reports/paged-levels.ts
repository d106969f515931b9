/** Finds the highest level at which each route and each on-call handler can page. */

import { eventOf } from "#alert/event.ts";
import type { Labels } from "#alert/group-notification.ts";
import type { HandlerSpec } from "#alert/handler.ts";
import { CRITICAL, INFO, type Level, levelName, OK, WARNING } from "#alert/level.ts";
import { compileEventMatch } from "#alert/match.ts";
import type { AlertmanagerConfig } from "#alertmanager/config/config.ts";
import { type LabelMatcher, matchesAll } from "#alertmanager/matchers.ts";
import { allRoutes, type Route } from "#alertmanager/routes.ts";
import { stepsIn, targetsOf } from "#domain/escalation-steps.ts";
import type { Clock } from "#lib/clock.ts";
import type { PagedLevel } from "#oncall/reachability.ts";

const LEVELS: readonly Level[] = [CRITICAL, WARNING, INFO];

/** An alert of which only the severity is known. */
interface Sample {
  readonly level: Level;
  readonly labels: Labels;
}

const readsLevel = ({ name }: LabelMatcher): boolean =>
  name === "severity" || name === "kapacitor_level";

export function levelsOfRoutes(
  { rotas, route: root }: AlertmanagerConfig,
  levelOf: (severity: string) => Level,
): readonly PagedLevel[] {
  const found: PagedLevel[] = [];
  const descend = (route: Route, samples: readonly Sample[]): void => {
    let left = samples;
    for (const child of route.routes) {
      const matchers = child.matchers.filter(readsLevel);
      const matching = new Set(left.filter(({ labels }) => matchesAll(matchers, labels)));
      descend(child, [...matching]);
      // A route that also reads other labels leaves some alerts of each severity.
      if (!child.continues && child.matchers.every(readsLevel))
        left = left.filter((one) => !matching.has(one));
    }
    const level = LEVELS.find((wanted) => left.some((one) => one.level === wanted));
    const steps = (rotas.get(route.receiver) ?? []).flatMap(({ options }) => stepsIn(options));
    if (level !== undefined) found.push({ ...targetsOf(steps), level });
  };
  const named = [...allRoutes(root)]
    .flatMap(({ matchers }) => matchers.filter(({ name }) => name === "severity"))
    .flatMap(({ matcher }) => matcher.value.match(/[\w-]+/g) ?? []);
  const samples = [...new Set(["critical", "warning", "info", ...named])].map((severity) => {
    const level = levelOf(severity);
    return { level, labels: { severity, kapacitor_level: levelName(level) } };
  });
  descend(root, samples);
  return found;
}

/** A `match` that rejects every level depends on more than the level, and counts as critical. */
export function levelOfHandler({ match, options }: HandlerSpec, clock: Clock): PagedLevel {
  const test = compileEventMatch(match, clock);
  const state = { id: "", message: "", details: "", time: clock.now(), duration: 0 };
  const mayMatch = (level: Level): boolean =>
    test(eventOf("", { ...state, level }), OK).kind !== "differs";
  return { ...targetsOf(stepsIn(options)), level: LEVELS.find(mayMatch) ?? CRITICAL };
}

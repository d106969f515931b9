/** Reads from the cluster's history which alerts notified people on call. */

import type { HandlerSpec } from "#alert/handler.ts";
import type { HistoryPosition } from "#alert/history/entry.ts";
import { noteFinder } from "#alert/history/firings.ts";
import type { HistoryFeature } from "#alert/history/ports.ts";
import { HISTORY_READ_MAX } from "#alert/limits.ts";
import { contactOf } from "#alert/receiver-name.ts";
import { incidentGroupOf } from "#alertmanager/incident-group.ts";
import { stepsIn, targetsOf } from "#domain/escalation-steps.ts";
import { isOfRoute } from "#domain/service-names.ts";
import { DAY_MS } from "#lib/time-units.ts";
import type { OncallDeps } from "../feature.ts";
import { type Interruption, InterruptionReader, type PersonOf } from "./interruptions.ts";

export interface Interruptions {
  /** The alerts whose first notification is in the time range, newest first. */
  readonly wakes: readonly Interruption[];
  /** The start times of alerts in the same topics that notified only other handlers. */
  readonly others: readonly number[];
}

/** How long before its first notification an alert may have started. */
const LOOKBACK_MS = DAY_MS;

/** Considers only the pages of `rota`, if given. Also reads past `untilMs`, to find recoveries. */
export async function readInterruptions(
  services: OncallDeps & HistoryFeature,
  { fromMs, untilMs }: { readonly fromMs: number; readonly untilMs: number },
  rota: string | undefined,
): Promise<Interruptions> {
  const { clock, handlers, history, oncall, routes } = services;
  const specs = handlers
    .topics()
    .flatMap((topic) => handlers.list(topic))
    .concat(routes.config?.handlers.map(({ spec }) => spec) ?? [])
    .filter(
      (spec) => spec.kind === "oncall" && (rota === undefined || rotasOf(spec).includes(rota)),
    );
  const sinceMs = fromMs - LOOKBACK_MS;
  const actions = await services.actions.read({ topics: [], ids: [], sinceMs });
  const pages = actions.filter(
    ({ atMs, details, verb }) =>
      verb === "paged" && atMs >= fromMs && (rota === undefined || details.rota === rota),
  );
  if (specs.length === 0 && pages.length === 0) return { wakes: [], others: [] };
  const people = new Set(oncall.people().map(({ id }) => id));
  const reader = new InterruptionReader(
    personsOf(specs, people, rota),
    (topic, alert) => incidentGroupOf(topic, alert, services),
    actions,
  );
  // A route can page for the alerts of any topic.
  const topics = specs.some(({ id }) => isOfRoute(id))
    ? []
    : [...new Set([...specs, ...pages].map(({ topic }) => topic))];
  let after: HistoryPosition | undefined;
  do {
    const page = await history.read({
      topics,
      ids: [],
      levels: [],
      match: "",
      sinceMs,
      untilMs: clock.now().ms + 1,
      limit: HISTORY_READ_MAX,
      ...(after === undefined ? {} : { after }),
    });
    for (const event of page.events) reader.add(event);
    after = page.isWhole ? undefined : page.events.at(-1);
  } while (after !== undefined);
  const { wakes, others } = reader.read();
  const notesOf = noteFinder(services.marks.list());
  const isInRange = (ms = 0): boolean => ms >= fromMs && ms < untilMs;
  return {
    wakes: wakes
      .filter(({ notices }) => isInRange(notices[0]?.atMs))
      .map((wake) => ({
        ...wake,
        notes: [...(wake.notes ?? []), ...notesOf(wake).map(({ text }) => text)],
      })),
    others: others.filter((ms) => isInRange(ms)),
  };
}

const rotasOf = ({ options }: HandlerSpec): readonly string[] => targetsOf(stepsIn(options)).rotas;

/**
 * Maps pages to people: `night:anna` is Anna's first contact method, and `night:anna:2` her second.
 * A page from a release before 1.6.0 has only this ID, so today's handlers and people decide.
 */
function personsOf(
  specs: readonly HandlerSpec[],
  people: ReadonlySet<string>,
  wanted: string | undefined,
): PersonOf {
  const keyOf = (topic: string, id: string): string =>
    isOfRoute(id) ? id : JSON.stringify([topic, id]);
  const rotas = new Map(
    specs.map((spec) => [keyOf(spec.topic, spec.id), wanted ?? rotasOf(spec)[0]]),
  );
  return (topic, handler, { kind, rota: recorded, to: name }) => {
    const contact = contactOf(handler);
    if (contact === undefined) return undefined;
    if (kind !== undefined) {
      if (wanted !== undefined && recorded !== wanted) return undefined;
      return { ...contact, kind, ...(name && { name }), ...(recorded && { rota: recorded }) };
    }
    const rota = rotas.get(keyOf(topic, handler.replace(/:.*/, "")));
    return rota !== undefined && people.has(contact.who) ? { ...contact, rota } : undefined;
  };
}

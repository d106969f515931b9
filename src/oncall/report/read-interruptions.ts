/** Reads from the cluster's history which alerts notified people on call. */

import type { HandlerSpec } from "#alert/handler.ts";
import type { HistoryPosition } from "#alert/history/entry.ts";
import { noteFinder } from "#alert/history/firings.ts";
import type { HistoryFeature } from "#alert/history/ports.ts";
import { HISTORY_READ_MAX } from "#alert/limits.ts";
import { incidentGroupOf } from "#alertmanager/incident-group.ts";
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

/** Considers only the handlers of `rotas`. Also reads past `untilMs`, to find recoveries. */
export async function readInterruptions(
  services: OncallDeps & HistoryFeature,
  { fromMs, untilMs }: { readonly fromMs: number; readonly untilMs: number },
  rotas: ReadonlySet<string>,
): Promise<Interruptions> {
  const { clock, handlers, history, oncall, routes } = services;
  const specs = handlers
    .topics()
    .flatMap((topic) => handlers.list(topic))
    .concat(routes.config?.handlers.map(({ spec }) => spec) ?? [])
    .filter(({ kind, options }) => kind === "oncall" && rotas.has(String(options?.["rota"])));
  if (specs.length === 0) return { wakes: [], others: [] };
  const people = new Set(oncall.people().map(({ id }) => id));
  const reader = new InterruptionReader(personsOf(specs, people), (topic, alert) =>
    incidentGroupOf(topic, alert, services),
  );
  // A route can page for the alerts of any topic.
  const topics = specs.some(({ id }) => isOfRoute(id))
    ? []
    : [...new Set(specs.map(({ topic }) => topic))];
  let after: HistoryPosition | undefined;
  do {
    const page = await history.read({
      topics,
      ids: [],
      levels: [],
      match: "",
      sinceMs: fromMs - LOOKBACK_MS,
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
      .map((wake) => ({ ...wake, notes: notesOf(wake).map(({ text }) => text) })),
    others: others.filter((ms) => isInRange(ms)),
  };
}

/**
 * Maps handler IDs to people: `night:anna` is Anna's first contact method, and `night:anna:2` her
 * second.
 */
function personsOf(specs: readonly HandlerSpec[], people: ReadonlySet<string>): PersonOf {
  const keyOf = (topic: string, id: string): string =>
    isOfRoute(id) ? id : JSON.stringify([topic, id]);
  const known = new Set(specs.map(({ topic, id }) => keyOf(topic, id)));
  return (topic, handler) => {
    const [, id = "", who = "", way = "1"] = /^(.+?):([^:]+)(?::(\d+))?$/.exec(handler) ?? [];
    if (!people.has(who) || !known.has(keyOf(topic, id))) return undefined;
    return { who, way: Number(way) - 1 };
  };
}

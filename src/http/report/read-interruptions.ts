/** Reads out of the history of all members which alerts notified people on call. */

import type { HandlerSpec } from "#alert/handler.ts";
import type { HistoryPlace } from "#alert/history/entry.ts";
import { HISTORY_READ_MAX } from "#alert/limits.ts";
import { type PersonOf, type Wake, WakeReader } from "#oncall/report/interruptions.ts";
import type { HttpServices } from "../services.ts";

export interface WakesRead {
  /** Those whose first notification came in the time that was asked for, the latest first. */
  readonly wakes: readonly Wake[];
  /** The times, ms, at which alerts of the same topics began that only other handlers notified of. */
  readonly others: readonly number[];
}

/** An alert may have begun so long before somebody was notified. */
const EARLIER_MS = 24 * 60 * 60 * 1000;

/** `rotas`: whose handlers count; an alert's end may be later than `untilMs`. */
export async function readWakes(
  services: HttpServices,
  { fromMs, untilMs }: { readonly fromMs: number; readonly untilMs: number },
  rotas: ReadonlySet<string>,
): Promise<WakesRead> {
  const { clock, handlers, history, oncall } = services;
  const specs = handlers
    .topics()
    .flatMap((topic) => handlers.list(topic))
    .filter(({ kind, options }) => kind === "oncall" && rotas.has(String(options?.["rota"])));
  if (specs.length === 0) return { wakes: [], others: [] };
  const people = new Set(oncall.people().map(({ id }) => id));
  const reader = new WakeReader(personsOf(specs, people));
  let after: HistoryPlace | undefined;
  do {
    const page = await history.read({
      topics: [...new Set(specs.map(({ topic }) => topic))],
      ids: [],
      levels: [],
      match: "",
      sinceMs: fromMs - EARLIER_MS,
      untilMs: clock.now().ms + 1,
      limit: HISTORY_READ_MAX,
      ...(after === undefined ? {} : { after }),
    });
    for (const event of page.events) reader.add(event);
    after = page.isWhole ? undefined : page.events.at(-1);
  } while (after !== undefined);
  const { wakes, others } = reader.read();
  const isAsked = (ms = 0): boolean => ms >= fromMs && ms < untilMs;
  return {
    wakes: wakes.filter(({ notices }) => isAsked(notices[0]?.atMs)),
    others: others.filter((ms) => isAsked(ms)),
  };
}

/** People are notified by handlers that are called `night:anna`, `night:anna:2` for the second way. */
function personsOf(specs: readonly HandlerSpec[], people: ReadonlySet<string>): PersonOf {
  const known = new Set(specs.map(({ topic, id }) => JSON.stringify([topic, id])));
  return (topic, handler) => {
    const [, id, who = "", way = "1"] = /^(.+?):([^:]+)(?::(\d+))?$/.exec(handler) ?? [];
    if (!people.has(who) || !known.has(JSON.stringify([topic, id]))) return undefined;
    return { who, way: Number(way) - 1 };
  };
}

/** Turns a plan into what a user would write: scripts, handler files and line protocol. */

import type { HandlerSpec } from "#alert/handlers/handler.ts";
import { DC_OF, type HandlerPlan, levelAt, type Plan, receiverName, TICK_MS } from "./plan.ts";

export const DBRP = { db: "db", rp: "rp" } as const;

export const INHIBITOR_SCRIPT = `stream
  |from().measurement('down').groupBy('host')
  |alert().id('{{ index .Tags "host" }}').crit(lambda: "down" == 1)
    .inhibit('services', 'host').stateChangesOnly().topic('down')`;

/** How often a handler has been changed. */
export interface Revision {
  readonly moves: number;
  readonly edits: number;
}

/** An edit adds or removes a node, which renumbers the alert node and its inline topic. */
export function scriptOf({ id, task }: HandlerPlan, { moves, edits }: Revision): string {
  return `stream
  |from().measurement('${task}').groupBy('host', 'dc')
  ${edits % 2 === 1 ? `|where(lambda: "level" >= 0)` : ""}
  |alert().id('{{ index .Tags "host" }}').message('tick {{ index .Fields "tick" }}').details('')
    .warn(lambda: "level" == 2).crit(lambda: "level" == 3)
    ${task === "changes" ? ".stateChangesOnly()" : ""}
    .category('services').topic('${task}').receiver('${receiverName(id, moves)}')`;
}

/** An edit rewrites `match` without changing its meaning. */
export function specOf(handler: HandlerPlan, { moves, edits }: Revision): HandlerSpec {
  const { id, task, match, keep, group, afterMs, repeatMs } = handler;
  return {
    id,
    topic: task,
    kind: "receiver",
    match: edits % 2 === 1 ? `(${match || "TRUE"}) AND taskName() != 'other'` : match,
    options: { name: receiverName(id, moves) },
    ...(keep === undefined ? {} : { keep }),
    ...(group === undefined ? {} : { group }),
    ...(afterMs === undefined ? {} : { after: `${afterMs}ms` }),
    ...(repeatMs === undefined ? {} : { repeat: `${repeatMs}ms` }),
  };
}

export function isInhibitedAt({ disturbances }: Plan, host: string, tick: number): boolean {
  const ms = tick * TICK_MS;
  return disturbances.some(
    (one) =>
      one.kind === "inhibit" && one.host === host && one.atMs <= ms && ms < one.atMs + one.forMs,
  );
}

/** The points of one tick. `epochMs` is the wall-clock time of tick 0. */
export function linesOf(plan: Plan, tick: number, epochMs: number): string {
  const time = epochMs + tick * TICK_MS;
  const isWritten = (host: string): boolean =>
    !plan.isCauseSparse ||
    tick % 10 === 0 ||
    isInhibitedAt(plan, host, tick) !== isInhibitedAt(plan, host, tick - 1);
  const causes = Object.keys(DC_OF)
    .filter(isWritten)
    .map((host) => `down,host=${host} down=${Number(isInhibitedAt(plan, host, tick))}i ${time}`);
  const services = plan.series.map((series) => {
    const { task, host } = series;
    return `${task},dc=${DC_OF[host]},host=${host} level=${levelAt(series, tick)}i,tick=${tick}i ${time}`;
  });
  return [...causes, ...services].join("\n");
}

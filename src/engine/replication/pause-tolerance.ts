/** How long the process can be paused before a task's results differ from those of other members. */

import type { NodeDefinition } from "#tick/environment.ts";
import { Calls } from "../calls.ts";
import type { TaskDefinition } from "../ports.ts";

/** Returns infinity for a task that depends only on the timestamps of its points. */
export function pauseToleranceMs(
  { script, type }: TaskDefinition,
  nodes: readonly NodeDefinition[],
): number {
  if (nodes.some(hasTimer) || /\bnow\s*\(/.test(script)) return 0;
  if (type === "stream") return Number.POSITIVE_INFINITY;
  // A shorter pause skips no query. It only delays one, as a slow database does.
  const queries = nodes.filter(({ parents }) => parents[0]?.parents.length === 0);
  return Math.min(...queries.map(intervalMs)) / 2;
}

function hasTimer({ type }: NodeDefinition): boolean {
  return type.method === "stats" || type.method === "barrier";
}

/** Returns 0 for a cron schedule. */
function intervalMs({ calls }: NodeDefinition): number {
  return Number(new Calls(calls).duration("every") ?? 0) / 1e6;
}

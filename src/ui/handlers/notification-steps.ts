/** Works out whom a handler would notify about an alert that fires now and is never acknowledged. */

import type { Person } from "#api/oncall.ts";
import { kindName } from "#domain/service-names.ts";
import type { Definition } from "../components/commands.ts";
import { durationMs } from "../components/format.ts";
import { methodLabel } from "../oncall/method-labels.ts";
import { delayMs } from "../person/draft.ts";
import type { Step } from "../person/notification-timeline.tsx";

/** How the rota of an on-call handler escalates. */
export interface Escalation {
  readonly order: readonly Person[];
  readonly fallbackMs: number;
}

export function notificationSteps(
  { kind, after, options }: Definition,
  { order, fallbackMs }: Escalation,
): readonly Step[] {
  const firstMs = durationMs(after ?? "");
  const steps: Step[] = firstMs > 0 ? [{ at: 0, word: "Nobody is notified", icon: "muted" }] : [];
  if (kind !== "oncall") return [...steps, { at: firstMs, word: kindName(kind), icon: "waiting" }];
  const { next, otherwise } = options ?? {};
  const reachable = order.filter(({ ways }) => ways.length > 0);
  const people = next === undefined ? reachable.slice(0, 1) : reachable;
  const nextMs =
    next === undefined
      ? fallbackMs
      : typeof next === "number"
        ? next / 1e6
        : durationMs(String(next));
  for (const [i, { name, ways }] of people.entries()) {
    for (const [ms, methods] of Map.groupBy(ways, delayMs)) {
      const word = `${name} (${methods.map(methodLabel).join(", ")})`;
      steps.push({ at: firstMs + i * nextMs + ms, word, icon: "waiting" });
    }
  }
  const at = firstMs + people.length * nextMs;
  if (otherwise) steps.push({ at, word: `Fallback: ${otherwise}`, icon: "moved" });
  else if (people.length === 0) steps.push({ at, word: "Nobody is on call", icon: "failure" });
  return steps.sort((a, b) => a.at - b.at);
}

/** Expands the receivers that routes use into handlers of the topic `prometheus`. */

import type { HandlerSpec } from "#alert/handler.ts";
import type { Routed } from "#alert/handler-kinds.ts";
import { RULES_TOPIC } from "#alert/topic-table.ts";
import { type Route, routesPerReceiver, slotOf } from "../routes.ts";
import type { Receiver } from "./receivers.ts";
import type { RotaTarget } from "./rotas.ts";

export interface RoutedSpec {
  readonly spec: HandlerSpec;
  readonly routed: Routed;
  readonly line: number;
}

/**
 * A handler has one record for each alert. A receiver that one alert can reach by several routes
 * therefore gets several sets of handlers. The IDs do not depend on the position of a route, so that
 * records survive changes of the tree.
 */
export function handlersOf(
  root: Route,
  receivers: ReadonlyMap<string, Receiver>,
  rotas: ReadonlyMap<string, readonly RotaTarget[]>,
): readonly RoutedSpec[] {
  return [...routesPerReceiver(root)].flatMap(([receiver, count]) => {
    const specOf = (name: string, nth: number) => ({
      topic: RULES_TOPIC,
      // A colon separates the person in the IDs of on-call handlers.
      id: `${receiver.replace(/[%:]/g, encodeURIComponent)}/${name}${nth === 0 ? "" : `.${nth + 1}`}`,
      match: "",
    });
    const integrations = receivers.get(receiver)?.integrations ?? [];
    const grouped = integrations.flatMap(({ kind, line, name, options, sendResolved }) =>
      Array.from({ length: count }, (_, nth) => ({
        spec: { ...specOf(name, nth), kind, options },
        routed: { slot: slotOf(receiver, nth), groups: { sendsResolved: sendResolved } },
        line,
      })),
    );
    // People are paged once for an alert, whichever routes lead to them.
    const people = (rotas.get(receiver) ?? []).map(({ line, name, ...definition }) => ({
      spec: { ...specOf(name, 0), ...definition },
      routed: { slot: slotOf(receiver, 0) },
      line,
    }));
    return [...grouped, ...people];
  });
}

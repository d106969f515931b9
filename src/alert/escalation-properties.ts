/** `.after(15m)` and `.repeat(1h)` behind the handler properties of an alert node, whatever the handler's kind. */

import { formatTickDuration } from "#lib/duration.ts";
import type { PropertyCall, PropertySpec } from "#tick/environment.ts";
import type { HandlerSpec } from "./handler.ts";
import { OK } from "./level.ts";
import type { EventMatch } from "./match.ts";

const PROPERTIES: readonly PropertySpec[] = [
  {
    name: "after",
    params: ["duration"],
    assignable: true,
    doc: "The handler notifies only if nobody has the alert after this time.",
  },
  {
    name: "repeat",
    params: ["duration"],
    assignable: true,
    doc: "The handler notifies again after each such time, until somebody has the alert.",
  },
];

/** The property of a handler with those of its steps. */
export function withSteps(property: PropertySpec): PropertySpec {
  const { name, opens = { goType: `*pipeline.${name}Handler`, properties: [] } } = property;
  return { ...property, opens: { ...opens, properties: [...opens.properties, ...PROPERTIES] } };
}

/** Splits a call into its steps and the call as the handler's kind knows it. */
export function splitSteps(call: PropertyCall): {
  readonly rest: PropertyCall;
  readonly steps: Pick<HandlerSpec, "after" | "repeat">;
} {
  const isStep = ({ name }: PropertyCall) => PROPERTIES.some((property) => property.name === name);
  const said = call.calls.filter(isStep);
  if (said.length === 0) return { rest: call, steps: {} };
  const rest = { ...call, calls: call.calls.filter((inner) => !isStep(inner)) };
  const durations = said.map(({ name, args: [arg] }) => [
    name,
    arg?.kind === "duration" ? formatTickDuration(arg.value) : undefined,
  ]);
  return { rest, steps: Object.fromEntries(durations) };
}

/** Makes `match` accept every recovery: a person who was notified of an alert also gets its end. */
export function withRecoveries(match: EventMatch): EventMatch {
  return (event, previousLevel) =>
    event.level === OK ? { kind: "matches" } : match(event, previousLevel);
}

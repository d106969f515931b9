/**
 * A handler's `match` expression, compiled once and asked per event.
 *
 * The language is the lambda's (tick/lambda/match.ts); here it meets an event. An expression that fails,
 * for example because its result depends on a missing tag, does not match and says why.
 * Hours are those of the machine's time zone, as in scripts.
 */

import type { Clock } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import { localZone } from "#lib/zones/time-zone.ts";
import type { FieldType, FieldValue } from "#model/shape.ts";
import type { LambdaServices } from "#tick/functions/spec.ts";
import type { Evaluated } from "#tick/lambda/interpreter.ts";
import { compileMatch } from "#tick/lambda/match.ts";
import { fieldValue, lambdaTypeOf } from "#tick/lambda/scope.ts";
import type { AlertEvent } from "./event.ts";
import type { Level } from "./level.ts";

export type MatchVerdict =
  | { readonly kind: "matches" }
  /** `why`: where that is not what the expression says. */
  | { readonly kind: "differs"; readonly why?: string }
  /** Evaluation failed; the event is not handled. */
  | { readonly kind: "error"; readonly error: string };

export type EventMatch = (event: AlertEvent, previousLevel: Level) => MatchVerdict;

const MATCHES: MatchVerdict = { kind: "matches" };
const DIFFERS: MatchVerdict = { kind: "differs" };

/** Finds what is certainly wrong with an expression, though events may not get as far. Throws like `compileEventMatch`. */
export function matchProblem(expression: string, clock: Clock): string | undefined {
  return expression === "" ? undefined : compileMatch(expression, servicesOf(clock)).staticError();
}

/** The same with what is hardly meant, in a sentence for whoever defines the handler. */
export function matchAdvice(expression: string, clock: Clock): string | undefined {
  if (expression === "") return undefined;
  const match = compileMatch(expression, servicesOf(clock));
  const problem = match.staticError();
  if (problem !== undefined) return `match fails: ${problem}`;
  const doubt = match.warning();
  return doubt && `match: ${doubt}`;
}

/** Does it ask for fields, which members of the first releases do not see? Throws like `compileEventMatch`. */
export function matchesFields(expression: string): boolean {
  return expression !== "" && compileMatch(expression, NO_CLOCK).needsFields();
}

/** Does somebody have the alert of an event? */
export type IsTaken = (event: Pick<AlertEvent, "topic" | "id">) => boolean;

/** Lets every event pass. */
export const MATCHES_ALL: EventMatch = () => MATCHES;

/**
 * The empty expression matches everything. Throws `Error` with the parser's text. Without a clock there is no `now()`; without
 * `isTaken` nobody has any alert.
 */
export function compileEventMatch(
  expression: string,
  clock?: Clock,
  isTaken: IsTaken = () => false,
): EventMatch {
  if (expression === "") return MATCHES_ALL;
  const match = compileMatch(expression, servicesOf(clock));
  return (event, previousLevel) => {
    const { level, name, taskName, duration } = event;
    const find = (key: string): Evaluated | undefined => findIn(event, key);
    try {
      const changed = level !== previousLevel;
      const acknowledged = isTaken(event);
      const scope = { level, changed, name, taskName, duration, acknowledged, find };
      return match.evaluate(scope) ? MATCHES : DIFFERS;
    } catch (error) {
      return { kind: "error", error: errorMessage(error) };
    }
  };
}

/** Where `now()` is known, but never asked. */
const NO_CLOCK: LambdaServices = { now: () => ({ ms: 0, ns: 0 }) };

function servicesOf(clock: Clock | undefined): LambdaServices | undefined {
  return clock && { now: () => clock.now(), zoneOffsetMs: (ms) => localZone().offsetMs(ms) };
}

/** A tag or, where there is none of the name, a field. */
function findIn({ tags, fields, fieldTypes }: AlertEvent, name: string): Evaluated | undefined {
  const tag = Object.hasOwn(tags, name) ? tags[name] : undefined;
  if (tag !== undefined) return { type: "string", value: tag };
  const value = Object.hasOwn(fields, name) ? fields[name] : undefined;
  if (value === undefined || value === null) return undefined;
  const type = fieldTypes?.[name] ?? typeOf(value);
  return { type: lambdaTypeOf(type), value: fieldValue(type, value) };
}

/** The type of a value where the event does not name it, as from members of earlier releases. */
function typeOf(value: Exclude<FieldValue, null>): FieldType {
  if (typeof value === "string") return "string";
  if (typeof value === "boolean") return "boolean";
  return typeof value === "bigint" || Number.isInteger(value) ? "int" : "float";
}

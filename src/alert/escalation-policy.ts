/** `after` and `repeat` of a handler, read from what users write, or refused with the key and the right form. */

import { parseInfluxDuration } from "#lib/duration.ts";
import { ESCALATION_TIME_MAX_MS, REPEAT_MIN_MS } from "./limits.ts";

/** When a handler notifies of an alert that nobody has. */
export interface EscalationPolicy {
  /**
   * From the beginning of the incident to the first notification, ms; infinite: never. `beganMs`: when it began, by the wall clock
   * and alike on all members.
   */
  afterMs(beganMs: number): number;
  /** From one notification to the next, ms; `undefined`: there is one. */
  readonly repeatMs: number | undefined;
  /** Present for people of a rota: they are notified one after the other. */
  readonly onCall?: OnCallPosition;
}

export interface OnCallPosition {
  /** Equal for all who are notified by one definition. */
  readonly id: string;
  /** Absent: the handler for when nobody is left. */
  readonly person?: string;
  /** The person's first way, from which the next person's time counts. */
  readonly isFirstMethod: boolean;
}

export type ReadEscalation =
  | { readonly ok: true; readonly policy: EscalationPolicy | undefined }
  | { readonly ok: false; readonly error: string };

interface Given {
  readonly after?: unknown;
  readonly repeat?: unknown;
}

export function readEscalation({ after, repeat }: Given): ReadEscalation {
  if (after == null && repeat == null) return { ok: true, policy: undefined };
  const [first, next] = [read("after", after ?? "0s"), read("repeat", repeat ?? undefined)];
  if (typeof first === "string") return { ok: false, error: first };
  if (typeof next === "string") return { ok: false, error: next };
  return { ok: true, policy: { afterMs: () => first ?? 0, repeatMs: next } };
}

const EXAMPLES = { after: "15m", repeat: "1h" } as const;

/** Milliseconds, or why it is refused. */
function read(key: keyof typeof EXAMPLES, given: unknown): number | string | undefined {
  if (given === undefined) return undefined;
  const duration = typeof given === "string" ? parseInfluxDuration(given) : undefined;
  const right = `write ${key}: ${EXAMPLES[key]}`;
  if (duration === undefined) {
    return `${key}: ${JSON.stringify(given) ?? String(given)} is no duration; ${right}`;
  }
  const ms = Number(duration) / 1e6;
  const least = key === "repeat" ? REPEAT_MIN_MS : 0;
  if (ms >= least && ms <= ESCALATION_TIME_MAX_MS) return ms;
  return `${key}: ${JSON.stringify(given)} is not between ${least / 1000}s and 7d; ${right}`;
}

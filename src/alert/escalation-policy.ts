/** Parses and validates a handler's `after` and `repeat`. */

import { parseInfluxDuration } from "#lib/duration.ts";
import { ESCALATION_TIME_MAX_MS, REPEAT_MIN_MS } from "./limits.ts";

/** When a handler sends an unacknowledged alert. */
export interface EscalationPolicy {
  /**
   * Returns the delay from the start of the incident to the first notification, in ms, or
   * `Infinity` for never. `beganMs` is the wall-clock start, which is equal on all members.
   */
  afterMs(beganMs: number): number;
  /** The time between notifications, in ms. `undefined` means a single notification. */
  readonly repeatMs: number | undefined;
  /** Set for the people of a rota, who are notified one after another. */
  readonly onCall?: OnCallPosition;
}

export interface OnCallPosition {
  /** Shared by all people of the same on-call handler. */
  readonly id: string;
  /** Absent for the fallback handler. */
  readonly person?: string;
  /** True for the person's first contact method, which starts the next person's delay. */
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

/** Returns the duration in ms, an error message, or `undefined` if the key is not set. */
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

/** Parses and validates the `group` setting of a topic handler. */

import { parseGoDuration } from "#lib/duration.ts";
import { errorMessage } from "#lib/errors.ts";
import { isRecord } from "#lib/is-record.ts";
import { DigestTexts } from "./digest-texts.ts";
import { GROUP_EVENTS_MAX, GROUP_TAGS_MAX, GROUP_TIME_MAX_MS } from "./limits.ts";

export interface GroupPolicy {
  /** The tags to group by. If empty, the whole topic is one group. */
  readonly by: readonly string[];
  /** The delay from the first event to the notification, in ms. */
  readonly waitMs: number;
  /** The minimum time between two notifications of a group, in ms. */
  readonly intervalMs: number;
  /** Maximum events per notification. A larger group is split into several notifications. */
  readonly max: number;
  readonly texts: DigestTexts;
  /** When the last message left, in monotonic ms. Groups that share it also share their interval. */
  readonly lastSent?: { at: number };
}

export type ReadGroup =
  | { readonly ok: true; readonly policy: GroupPolicy }
  | { readonly ok: false; readonly error: string };

const KEYS = ["by", "wait", "interval", "max", "message", "details"] as const;
const DEFAULTS = { by: "topic", wait: "30s", interval: "5m", max: 50 } as const;

class PolicyError extends Error {}

export function readGroup(given: unknown): ReadGroup {
  try {
    return { ok: true, policy: policyOf(given) };
  } catch (error) {
    if (error instanceof PolicyError) return { ok: false, error: error.message };
    throw error;
  }
}

function policyOf(given: unknown): GroupPolicy {
  if (!isRecord(given)) {
    throw new PolicyError(`group: ${shown(given)} is no map; write group: {by: [host], wait: 30s}`);
  }
  const values: Readonly<Record<string, unknown>> = { ...given };
  const unknown = Object.keys(values).find((key) => !KEYS.some((known) => known === key));
  if (unknown !== undefined) {
    throw new PolicyError(`group.${unknown}: there is no such key; there are ${KEYS.join(", ")}`);
  }
  const chosen = (key: keyof typeof DEFAULTS): unknown => values[key] ?? DEFAULTS[key];
  return {
    by: readBy(chosen("by")),
    waitMs: readDuration("wait", chosen("wait")),
    intervalMs: readDuration("interval", chosen("interval")),
    max: readMax(chosen("max")),
    texts: readTexts(values["message"], values["details"]),
  };
}

function readBy(given: unknown): readonly string[] {
  if (given === "topic") return [];
  const right = "write a list of tags, by: [host], or by: topic";
  if (!Array.isArray(given))
    throw new PolicyError(`group.by: ${shown(given)} is no list; ${right}`);
  const tags: readonly unknown[] = given;
  if (tags.length === 0) throw new PolicyError(`group.by: the list is empty; ${right}`);
  if (tags.length > GROUP_TAGS_MAX) {
    throw new PolicyError(`group.by: ${tags.length} tags are too many; at most ${GROUP_TAGS_MAX}`);
  }
  return tags.map((tag, i) => {
    if (typeof tag === "string" && tag !== "" && tags.indexOf(tag) === i) return tag;
    const what = typeof tag === "string" && tag !== "" ? "is there twice" : "is no tag";
    throw new PolicyError(`group.by[${i}]: ${shown(tag)} ${what}; ${right}`);
  });
}

function readDuration(key: "wait" | "interval", given: unknown): number {
  const right = `write ${key}: ${DEFAULTS[key]}`;
  const duration = typeof given === "string" ? parseGoDuration(given) : undefined;
  if (duration === undefined) {
    const isNumber = typeof given === "number" || /^\d+$/.test(String(given));
    const unit = isNumber ? "has no unit" : "is no duration";
    throw new PolicyError(
      `group.${key}: ${shown(given)} ${unit}; ${isNumber ? `write ${key}: ${String(given)}s` : right}`,
    );
  }
  const ms = Number(duration) / 1e6;
  if (ms >= 0 && ms <= GROUP_TIME_MAX_MS) return ms;
  throw new PolicyError(`group.${key}: ${shown(given)} is not between 0s and 1h; ${right}`);
}

function readMax(given: unknown): number {
  if (Number.isInteger(given) && Number(given) >= 1 && Number(given) <= GROUP_EVENTS_MAX) {
    return Number(given);
  }
  throw new PolicyError(
    `group.max: ${shown(given)} is no whole number from 1 to ${GROUP_EVENTS_MAX}; write max: ${DEFAULTS.max}`,
  );
}

function readTexts(message: unknown, details: unknown): DigestTexts {
  for (const [key, text] of Object.entries({ message, details })) {
    if (text === undefined || text === null || typeof text === "string") continue;
    throw new PolicyError(`group.${key}: ${shown(text)} is no text; write a template in quotes`);
  }
  try {
    return new DigestTexts({
      ...(typeof message === "string" ? { message } : {}),
      ...(typeof details === "string" ? { details } : {}),
    });
  } catch (error) {
    throw new PolicyError(errorMessage(error));
  }
}

function shown(value: unknown): string {
  return JSON.stringify(value) ?? String(value);
}

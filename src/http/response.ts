/**
 * Answers in the three spellings clients expect: indented JSON, compact JSON, nothing.
 *
 * The content type and all common headers are added by `app.ts`.
 */

import type { TaskStats } from "#engine/ports.ts";
import { compareBytes, encodeJson, encodePlainJson, sorted } from "#lib/formats/json.ts";
import { WHOLE_LIST_LENGTH_MAX } from "./limits.ts";

type Body = string | Uint8Array<ArrayBuffer>;

/** `app.ts` sends them in pieces. */
const longBodies = new WeakMap<Response, Body>();

/** An answer of any length: every body that can be long is made here. */
export function answerText(body: Body, init?: ResponseInit): Response {
  const response = new Response(body, init);
  if (body.length > WHOLE_LIST_LENGTH_MAX) longBodies.set(response, body);
  return response;
}

/** The body of a long answer; `undefined` for others. */
export function longBodyOf(response: Response): Body | undefined {
  return longBodies.get(response);
}

/** Indented by four spaces, no line feed at the end. Key order is the given one. */
export function answerJson(value: unknown, status = 200): Response {
  return answerText(encodeJson(value, 4), { status });
}

/** The same for what `encodePlainJson` takes. */
export function answerPlain(value: unknown): Response {
  return answerText(encodePlainJson(value, 4));
}

/** One line, no line feed at the end. */
export function answerCompact(value: unknown): Response {
  return answerText(encodeJson(value));
}

export function answerNothing(): Response {
  return new Response(null, { status: 204 });
}

/** Of a write that was taken. One for all, since they are many: `app.ts` sends a new one in its place. */
export const WRITTEN = answerNothing();

/** Marks an answer that must never be packed because it has no end (log sessions); `app.ts` removes it. */
export const UNPACKED = "X-Unpacked";

export const API_ROOT = "/kapacitor/v1";
export const PREVIEW_ROOT = "/kapacitor/v1preview";

export interface Link {
  readonly rel: string;
  readonly href: string;
}

/** A link below the API root: path only. Names that may have other characters than IDs must go through `pathPart`. */
export function link(path: string, rel = "self"): Link {
  return { rel, href: `${API_ROOT}${path}` };
}

/**
 * A name as one part of a path: what would end the part, or be read as an escape, is escaped. Letters of all alphabets
 * stay, as clients know them.
 */
export function pathPart(name: string): string {
  return name.replace(/[\s\p{Cc}%/?#\\]/gu, encodeURIComponent);
}

/** A copy with the keys of all objects in ascending byte order, as maps of the original are printed. */
export function sortedDeep(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortedDeep);
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).map(([key, member]) => [key, sortedDeep(member)] as const);
  return Object.fromEntries(entries.sort(([a], [b]) => compareBytes(a, b)));
}

/** The statistics of a task or replay, names in ascending order. */
export function statsJson(stats: TaskStats): unknown {
  return {
    "task-stats": sorted(stats.taskStats),
    "node-stats": sortedDeep(stats.nodeStats),
  };
}

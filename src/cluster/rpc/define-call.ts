/**
 * Defines an RPC call: its wire number, its name and the validation of its payloads.
 *
 * Each call has a file in `cluster/calls/` and an entry in `daemon/cluster/rpc-calls.ts`. Payloads
 * are plain JSON data, so they need no encoder, but incoming payloads must be validated.
 */

import { isRecord } from "#lib/is-record.ts";
import { WireError } from "../ports.ts";

export interface Call<Request = unknown, Answer = unknown> {
  /** Wire number from 1 to 65535. It must never change or be reused. */
  readonly number: number;
  readonly name: string;
  /** True if the call is allowed between members of different clusters. */
  readonly joining: boolean;
  /** True to parse integers beyond 2^53 as bigint, at the cost of slower parsing. */
  readonly exact: boolean;
  /** Both parsers throw `WireError` for a malformed payload. */
  parseRequest(input: unknown): Request;
  parseAnswer(input: unknown): Answer;
}

export interface CallSpec<Request, Answer> {
  readonly number: number;
  readonly name: string;
  readonly joining?: true;
  readonly exact?: true;
  readonly parseRequest: (input: unknown) => Request;
  readonly parseAnswer: (input: unknown) => Answer;
}

export function defineCall<Request, Answer>(
  spec: CallSpec<Request, Answer>,
): Call<Request, Answer> {
  return { joining: false, exact: false, ...spec };
}

/**
 * The `wire…` functions validate one value of a payload. `what` names the value in the error
 * message.
 */
export function wireRecord(input: unknown, what: string): Readonly<Record<string, unknown>> {
  if (!isRecord(input)) {
    throw new WireError(`${what}: an object expected`);
  }
  return input as Readonly<Record<string, unknown>>;
}

/** Accepts an array of at most `max` items. */
export function wireList(input: unknown, what: string, max: number): readonly unknown[] {
  if (!Array.isArray(input)) throw new WireError(`${what}: a list expected`);
  if (input.length > max) throw new WireError(`${what}: ${input.length} items, at most ${max}`);
  return input;
}

export function wireText(input: unknown, what: string): string {
  if (typeof input !== "string") throw new WireError(`${what}: a text expected`);
  return input;
}

/** Accepts a non-negative safe integer. */
export function wireCount(input: unknown, what: string): number {
  if (typeof input !== "number" || !Number.isSafeInteger(input) || input < 0) {
    throw new WireError(`${what}: a whole number expected`);
  }
  return input;
}

/** Accepts any finite number. */
export function wireNumber(input: unknown, what: string): number {
  return typeof input === "number" && Number.isFinite(input) ? input : wireCount(input, what);
}

export function wireFlag(input: unknown, what: string): boolean {
  if (typeof input !== "boolean") throw new WireError(`${what}: true or false expected`);
  return input;
}

/** Parser for an empty request or response. */
export function wireNothing(): null {
  return null;
}

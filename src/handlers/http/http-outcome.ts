/**
 * Converts HTTP answers to outcomes of the delivery; no other file does so.
 *
 * Any 2xx without an error in its body is a success. 429 asks for a lower rate. 408, 425 and 5xx
 * are retried, after the delay that the receiver asks for. Every other status is a rejection.
 */

import { type Outcome, SENT } from "#alert/outcome.ts";
import { ERROR_BODY_MAX, ERROR_START_MAX } from "../limits.ts";
import { cutText } from "../text/truncate.ts";
import { type Said, textAt, valueAt } from "./response.ts";

export interface HttpAnswer {
  readonly said: Said;
  /** The header `Retry-After`, or null. */
  readonly retryAfter: string | null;
  /** Where a redirect that was not followed points to. */
  readonly location?: string | null;
  /** Takes secrets out of what is shown of it. */
  hide?(text: string): string;
}

/** A receiver's objection to a request, in its own words. */
export interface Refusal {
  readonly kind: "slower" | "retry" | "rejected";
  readonly reason: string;
  /** Where the receiver says it otherwise than by `Retry-After`. */
  readonly afterMs?: number;
}

export interface AnswerRules {
  /** The receiver's name in error texts: `Slack`. */
  readonly service: string;
  /** Statuses besides 429 by which this receiver asks for a slower pace. */
  readonly slower?: readonly number[];
  /** Kind-specific texts by status. */
  readonly texts?: Readonly<Record<number, string>>;
  /** The part of a refusing answer that error texts show; default all that fits. */
  readonly shows?: "all" | "start" | "nothing";
  /**
   * The receiver is a known API, so a 2xx fails if its body is an HTML page (a login page of a
   * proxy) or JSON that reports an error. The body of an arbitrary webhook means nothing.
   */
  readonly checksBody?: boolean;
  /** Reads a refusal out of an answer, whatever its status; `undefined` leaves the answer to its status. */
  refusal?(said: Said): Refusal | undefined;
}

export function isSuccess(status: number): boolean {
  return status >= 200 && status < 300;
}

/** `nowMs` is wall time, for `Retry-After` dates. */
export function httpOutcome(answer: HttpAnswer, rules: AnswerRules, nowMs: number): Outcome {
  const { status, body } = answer.said;
  const refusal = rules.refusal?.(answer.said);
  const waits = (): { readonly afterMs?: number } => {
    const afterMs = refusal?.afterMs ?? retryAfterMs(answer.retryAfter, nowMs);
    return afterMs === undefined ? {} : { afterMs };
  };
  if (refusal !== undefined) {
    const reason = shown(refusal.reason, answer);
    const error = `${rules.service} answered with status ${status}: ${reason}`;
    const { kind } = refusal;
    return kind === "rejected" ? { kind, error } : { kind, error, ...waits() };
  }
  if (isSuccess(status)) {
    if (rules.checksBody !== true) return SENT;
    if (isPage(body)) {
      const error = `${rules.service} answered with a web page (a login?) instead of its own answer`;
      return { kind: "rejected", error };
    }
    if (!reportsError(answer.said.value)) return SENT;
  }
  const error = rules.texts?.[status] ?? errorText(answer, rules);
  const kind = meaningOf(status, rules);
  return kind === "rejected" ? { kind, error } : { kind, error, ...waits() };
}

function meaningOf(status: number, { slower = [] }: AnswerRules): "slower" | "retry" | "rejected" {
  if (status === 429 || slower.includes(status)) return "slower";
  return status === 408 || status === 425 || status >= 500 ? "retry" : "rejected";
}

/** The usual ways in which a JSON API reports an error. Empty members report none. */
function reportsError(value: unknown): boolean {
  if (/^(error|failure|failed)$/i.test(textAt(value, "status"))) return true;
  return ["error", "errors"].some((key) => reasonsIn(valueAt(value, key)) !== "");
}

function isPage(body: string): boolean {
  return /^\s*<(!doctype html|html)\b/i.test(body);
}

function errorText(answer: HttpAnswer, rules: AnswerRules): string {
  const { service, shows = "all" } = rules;
  const { location } = answer;
  const { status, body, value } = answer.said;
  if (typeof location === "string") {
    const to = shown(location.replace(/[?#].*$/s, ""), answer);
    return `${service} answered with status ${status}, a redirect to ${to} that would lose the message`;
  }
  const plain = `${service} answered with status ${status}`;
  if (shows === "nothing") return plain;
  const max = shows === "start" ? ERROR_START_MAX : ERROR_BODY_MAX;
  const said = messageIn(value);
  const content = shown(said ?? body, answer, max);
  if (said !== undefined) return `${plain}: ${content}`;
  if (shows === "start") return content === "" ? plain : `${plain}: ${content}`;
  return `failed to understand ${service} response. code: ${status} content: ${content}`;
}

/** Words of a receiver on one line. Secrets go first, as a cut or a line's end within one would hide it from the search. */
function shown(text: string, { hide }: HttpAnswer, max = ERROR_BODY_MAX): string {
  const line = (hide?.(text) ?? text).replaceAll(/[\s\p{Cc}]+/gu, " ").trim();
  return cutText(line, max);
}

/** Members in which receivers give their reason: the message, and the single errors where it has them. */
function messageIn(value: unknown): string | undefined {
  const texts = ["message", "error", "description"].map((key) => textAt(value, key));
  const [message] = texts.filter((text) => text !== "");
  const errors = reasonsIn(valueAt(value, "errors"));
  const all = [message, errors === message ? "" : errors].filter((text) => text);
  return all.length === 0 ? undefined : all.join(": ");
}

/** A text, a list, or an object of reasons by field. */
function reasonsIn(errors: unknown): string {
  if (typeof errors === "string") return errors;
  if (Array.isArray(errors)) return errors.map(reasonsIn).join(", ");
  if (typeof errors !== "object" || errors === null) return "";
  return Object.entries(errors)
    .map(([key, reason]) => `${key}: ${reasonsIn(reason)}`)
    .join(", ");
}

/** Seconds, of which some receivers name a part, or an HTTP date; `undefined` when absent or malformed. */
function retryAfterMs(header: string | null, nowMs: number): number | undefined {
  if (header === null) return undefined;
  if (/^\s*\d{1,9}(\.\d+)?\s*$/.test(header)) return Math.ceil(Number(header) * 1000);
  const date = /[a-z]{3}/i.test(header) ? Date.parse(header) : Number.NaN;
  return Number.isNaN(date) ? undefined : Math.max(0, date - nowMs);
}

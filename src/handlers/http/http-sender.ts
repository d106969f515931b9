/**
 * Sends one HTTP request for a handler and turns whatever happens into an `Outcome`.
 *
 * Connections are pooled by the runtime, proxies come from the environment. Redirects are followed with method and body, or
 * not at all: a receiver that is asked without the message has not got it. Only the beginning of an answer is read. Trouble
 * on the way (refused, reset, TLS, time limit) is worth repeating; an address that is none, or that is blocked, is not.
 * Error texts pass `withoutSecrets`.
 */

import type { HandlerServices } from "#alert/handler.ts";
import { type Outcome, SENT } from "#alert/outcome.ts";
import { errorMessage } from "#lib/errors.ts";
import { sendableHeaders } from "#lib/http/http-headers.ts";
import { ANSWER_BYTES_MAX, REDIRECTS_MAX, URLS_KEPT_MAX } from "../limits.ts";
import { secretsOfUrl, withoutSecrets } from "../options/secrets.ts";
import type { TlsSettings } from "../options/tls-settings.ts";
import {
  type AddressGuard,
  allowedAddress,
  BlockedAddress,
  isRestricted,
} from "./allowed-address.ts";
import { add } from "./follow-ups.ts";
import { type AnswerRules, httpOutcome, isSuccess } from "./http-outcome.ts";
import { RequestGate } from "./request-gate.ts";
import { type Said, saidBy } from "./response.ts";

export interface HttpRequest extends AnswerRules {
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: string;
  readonly tls?: TlsSettings;
  /** Texts that must not show in errors, besides what the URL holds. A function is called when there is an error. */
  readonly secrets?: readonly string[] | (() => readonly string[]);
  /** The request in another form, when the receiver refuses this one for good. Ends by itself. */
  again?(said: Said): HttpRequest | undefined;
  /**
   * Gets the answer of a receiver that took the message. A request that it returns is sent later; the event counts as sent in any
   * case.
   */
  after?(said: Said): HttpRequest | undefined;
}

/** One for the process, as the places it guards are. */
const gate = new RequestGate();

/** JSON's content type, which most receivers want. */
export const JSON_HEADERS = { "Content-Type": "application/json" } as const;

interface Aim {
  readonly protocol: string;
  readonly origin: string;
}

const NOWHERE: Aim = { protocol: "", origin: "" };
const aims = new Map<string, Aim>();

/** Of a URL's text; handlers post to the same few again and again. */
function aimOf(url: string): Aim {
  let aim = aims.get(url);
  if (aim === undefined) {
    const { protocol, origin } = URL.parse(url) ?? NOWHERE;
    aim = { protocol, origin };
    if (aims.size >= URLS_KEPT_MAX) aims.clear();
    aims.set(url, aim);
  }
  return aim;
}

export async function sendHttp(
  services: HandlerServices,
  request: HttpRequest,
  signal: AbortSignal,
): Promise<Outcome> {
  const { service, url } = request;
  const { protocol, origin } = aimOf(url);
  if (protocol !== "http:" && protocol !== "https:") {
    const error = `${service}: invalid url ${JSON.stringify(url)}`;
    return { kind: "rejected", error: hidden(request, error) };
  }
  let hasPlace = false;
  let result: Outcome;
  let next: HttpRequest | undefined;
  try {
    const turn = gate.enter(origin, signal);
    if (turn !== undefined) await turn;
    hasPlace = true;
    const answer = await fetchGuarded(services, request, signal);
    const { status } = answer;
    // A 204 has no body, and looking for one costs a stream.
    const body = status === 204 ? "" : await readStart(answer);
    const isPlain = request.refusal === undefined && request.checksBody !== true;
    // Headers are made when somebody asks for them.
    if (isPlain && request.after === undefined && isSuccess(status)) return SENT;
    const said = saidBy(status, body, url);
    const outcome = httpOutcome(
      {
        said,
        retryAfter: answer.headers.get("Retry-After"),
        location: status >= 300 && status < 400 ? answer.headers.get("Location") : null,
        hide: (text) => hidden(request, text),
      },
      request,
      services.clock.now().ms,
    );
    result =
      outcome.kind === "sent" ? outcome : { ...outcome, error: hidden(request, outcome.error) };
    if (outcome.kind === "rejected") next = request.again?.(said);
    if (outcome.kind === "sent") {
      const more = request.after?.(said);
      if (more !== undefined) add(services, (limited) => sendHttp(services, more, limited));
    }
  } catch (error) {
    if (error instanceof BlockedAddress) {
      return { kind: "rejected", error: `${service}: ${error.message}` };
    }
    return {
      kind: "retry",
      error: hidden(request, `${service}: ${connectionError(error, signal)}`),
    };
  } finally {
    if (hasPlace) gate.leave(origin);
  }
  return next === undefined ? result : sendHttp(services, next, signal);
}

function hidden({ secrets = [], url }: HttpRequest, text: string): string {
  const own = typeof secrets === "function" ? secrets() : secrets;
  return withoutSecrets(text, [...own, ...secretsOfUrl(url)]);
}

/**
 * Sends the request; redirects that keep it whole are followed, blocked addresses are not reached. Rejects with the
 * runtime's error.
 */
export async function fetchGuarded(
  services: AddressGuard,
  request: Pick<HttpRequest, "url" | "headers" | "body" | "tls"> & { readonly method?: "GET" },
  signal: AbortSignal,
): Promise<Response> {
  const { method = "POST", tls } = request;
  const body = method === "GET" ? null : request.body;
  let { url, headers = {} } = request;
  for (let hops = 0; hops <= REDIRECTS_MAX; hops++) {
    const target = isRestricted(services) ? await pinned(services, new URL(url)) : { url };
    const sent = target.headers === undefined ? headers : { ...headers, ...target.headers };
    const init: BunFetchRequestInit = {
      method,
      body,
      headers: sendableHeaders(sent),
      redirect: "manual",
      signal,
    };
    if (tls !== undefined) init.tls = tls;
    const answer = await fetch(target.url, init);
    const next = redirection(answer, url);
    if (next === undefined) return answer;
    await answer.body?.cancel();
    if (next.origin !== URL.parse(url)?.origin) headers = withoutCredentials(headers);
    url = next.href;
  }
  throw new Error(`more than ${REDIRECTS_MAX} redirects`);
}

/**
 * The URL with the judged address in place of the name. TLS needs the name, and its certificate proves that nobody else
 * answers to it.
 */
async function pinned(
  services: AddressGuard,
  url: URL,
): Promise<{ readonly url: string; readonly headers?: Readonly<Record<string, string>> }> {
  const address = await allowedAddress(services, url.hostname);
  if (url.protocol !== "http:") return { url: url.href };
  const direct = new URL(url);
  direct.hostname = address.includes(":") ? `[${address}]` : address;
  return { url: direct.href, headers: { Host: url.host } };
}

/**
 * Redirects that pass the request on as it is. After 302 and 303 clients ask again without the body: whoever answers then,
 * mostly a login page, has not got the message.
 */
const REDIRECTIONS = [301, 307, 308];

function redirection(answer: Response, from: string): URL | undefined {
  if (!REDIRECTIONS.includes(answer.status)) return undefined;
  const location = answer.headers.get("Location");
  const next = location === null ? null : URL.parse(location, from);
  return next?.protocol === "http:" || next?.protocol === "https:" ? next : undefined;
}

function withoutCredentials(
  headers: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  const kept = Object.entries(headers).filter(([name]) => !/^(authorization|cookie)$/i.test(name));
  return Object.fromEntries(kept);
}

async function readStart(answer: Response): Promise<string> {
  if (isShort(answer.headers)) return answer.text();
  if (answer.body === null) return "";
  const reader = answer.body.getReader();
  const chunks: Uint8Array[] = [];
  let size = 0;
  while (size < ANSWER_BYTES_MAX) {
    const { done, value } = await reader.read();
    if (done) return text(chunks);
    chunks.push(value);
    size += value.length;
  }
  await reader.cancel();
  return text(chunks);
}

/** Says that it is short, and is not packed: the usual answer, read in one go. */
function isShort(headers: Headers): boolean {
  const length = headers.get("Content-Length");
  if (length === null || headers.has("Content-Encoding")) return false;
  return Number(length) <= ANSWER_BYTES_MAX;
}

function text(chunks: readonly Uint8Array[]): string {
  return new TextDecoder().decode(Buffer.concat(chunks).subarray(0, ANSWER_BYTES_MAX));
}

const KNOWN: Readonly<Record<string, string>> = {
  ConnectionRefused: "connection refused",
  ECONNREFUSED: "connection refused",
  ConnectionClosed: "connection closed",
  ECONNRESET: "connection reset",
  FailedToOpenSocket: "cannot connect",
  ENOTFOUND: "unknown host",
  DNS_ENOTFOUND: "unknown host",
  ETIMEDOUT: "connection timed out",
  DEPTH_ZERO_SELF_SIGNED_CERT: "TLS: self-signed certificate",
  SELF_SIGNED_CERT_IN_CHAIN: "TLS: self-signed certificate in chain",
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: "TLS: certificate of an unknown authority",
  CERT_HAS_EXPIRED: "TLS: certificate has expired",
  ERR_TLS_CERT_ALTNAME_INVALID: "TLS: certificate is for another name",
};

/** The error of a connection, in plain words where its code is known. */
export function connectionError(error: unknown, signal: AbortSignal): string {
  if (signal.aborted) return errorMessage(signal.reason);
  const code = codeOf(error);
  const known = KNOWN[code];
  if (known !== undefined) return known;
  const message = errorMessage(error);
  return code === "" ? message : `${message} (${code})`;
}

function codeOf(error: unknown): string {
  if (typeof error !== "object" || error === null || !("code" in error)) return "";
  return typeof error.code === "string" ? error.code : "";
}

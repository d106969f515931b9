/**
 * Sends one HTTP request for a handler and converts the result to an `Outcome`.
 *
 * By default, redirects must keep the method and body. Only the start of the response is
 * read. Network errors, TLS errors and timeouts are retried, but invalid and blocked addresses are
 * not. Secrets are redacted from all errors.
 */

import type { Delivery, HandlerServices } from "#alert/handler.ts";
import { type Outcome, SENT } from "#alert/outcome.ts";
import { type HttpRoute, httpRequest, type RedirectPolicy, truncatedText } from "#clients/http.ts";
import { errorMessage } from "#lib/errors.ts";
import { mergeHeaders, sendableHeaders } from "#lib/http/http-headers.ts";
import { RESPONSE_BYTES_MAX, URLS_KEPT_MAX } from "../limits.ts";
import { redactSecrets, secretsOfUrl } from "../options/secrets.ts";
import type { TlsSettings } from "../options/tls-settings.ts";
import {
  type AddressGuard,
  allowedAddress,
  BlockedAddress,
  isRestricted,
} from "./allowed-address.ts";
import { type FollowUps, mapFollowUps, sendFollowUp } from "./follow-ups.ts";
import { httpOutcome, isSuccess, type ResponseRules } from "./http-outcome.ts";
import { withoutOptionalFields } from "./optional-fields.ts";
import { RequestGate } from "./request-gate.ts";
import { type ReceiverResponse, receiverResponse } from "./response.ts";

export interface HttpRequest extends ResponseRules {
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: string | Uint8Array<ArrayBuffer>;
  /** The default is POST. */
  readonly method?: "GET" | "PUT" | "PATCH";
  readonly tls?: TlsSettings;
  /** Chooses the proxy for a URL, or `false` for none. By default, the environment decides. */
  proxy?(url: URL): ProxySettings | false;
  /** The default is `keep-body`. */
  readonly redirect?: RedirectPolicy;
  /** For a response that is needed whole. */
  readonly responseBytesMax?: number;
  /** A rejection with this status counts as sent. */
  readonly toleratedStatus?: number;
  /**
   * Secrets to redact from errors, in addition to those in the URL. A function is called only if
   * there is an error.
   */
  readonly secrets?: readonly string[] | (() => readonly string[]);
  /**
   * Returns a simpler request to try after a permanent rejection. The chain of fallbacks must be
   * finite.
   */
  fallback?(received: ReceiverResponse): HttpRequest | undefined;
  /** Set on a fallback: the optional part that it lacks. */
  readonly omits?: string;
  /** Set on a request that the notification can do without: its name when a rejection is reported. */
  readonly optionalStep?: string;
  /** Called after a success. The results of the follow-up requests do not affect the outcome. */
  onSuccess?(received: ReceiverResponse): FollowUps<HttpRequest>;
}

export interface ProxySettings {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
}

/** Shared by the whole process, like the runtime's connection limit. */
const gate = new RequestGate();

export const JSON_HEADERS = { "Content-Type": "application/json" } as const;
export const FORM_HEADERS = { "Content-Type": "application/x-www-form-urlencoded" } as const;

interface UrlParts {
  readonly protocol: string;
  readonly origin: string;
}

const INVALID_URL: UrlParts = { protocol: "", origin: "" };
const urlCache = new Map<string, UrlParts>();

/** Cached, because handlers post to the same few URLs. */
function parseUrlCached(url: string): UrlParts {
  let parts = urlCache.get(url);
  if (parts === undefined) {
    const { protocol, origin } = URL.parse(url) ?? INVALID_URL;
    parts = { protocol, origin };
    if (urlCache.size >= URLS_KEPT_MAX) urlCache.clear();
    urlCache.set(url, parts);
  }
  return parts;
}

/** Sends requests in order, until one fails that the notification needs. */
export async function sendInOrder<Request extends Pick<HttpRequest, "optionalStep">>(
  requests: readonly Request[],
  send: (request: Request) => Promise<Outcome>,
  { onOmitted }: Delivery,
): Promise<Outcome> {
  for (const request of requests) {
    const outcome = await send(request);
    if (outcome.kind === "sent") continue;
    if (outcome.kind !== "rejected" || request.optionalStep === undefined) return outcome;
    onOmitted?.(`${request.optionalStep} left out, because ${outcome.error}`);
  }
  return SENT;
}

export async function sendHttp(
  services: HandlerServices,
  request: HttpRequest,
  signal: AbortSignal,
  onOmitted?: Delivery["onOmitted"],
): Promise<Outcome> {
  const { service, url } = request;
  const { protocol, origin } = parseUrlCached(url);
  if (protocol !== "http:" && protocol !== "https:") {
    const error = `${service}: invalid url ${JSON.stringify(url)}`;
    return { kind: "rejected", error: redact(request, error) };
  }
  let hasSlot = false;
  let result: Outcome;
  let next: HttpRequest | undefined;
  try {
    const wait = gate.acquire(origin, signal, request.concurrency);
    if (wait !== undefined) await wait;
    hasSlot = true;
    const response = await fetchGuarded(services, request, signal);
    const { status } = response;
    // Skip the body of a 204, because accessing it allocates a stream.
    const body =
      status === 204
        ? ""
        : await truncatedText(response, request.responseBytesMax ?? RESPONSE_BYTES_MAX);
    const isPlain = request.parseError === undefined && request.checksBody !== true;
    // The fast path avoids accessing the response headers, which the runtime builds lazily.
    if (isPlain && request.onSuccess === undefined && isSuccess(status)) return SENT;
    const received = receiverResponse(status, body, url);
    const outcome = httpOutcome(
      {
        response: received,
        retryAfter: response.headers.get("Retry-After"),
        location: status >= 300 && status < 400 ? response.headers.get("Location") : null,
        redact: (text) => redact(request, text),
      },
      request,
      services.clock.now().ms,
    );
    result =
      outcome.kind === "sent" ? outcome : { ...outcome, error: redact(request, outcome.error) };
    if (outcome.kind === "rejected" && status === request.toleratedStatus) return SENT;
    if (outcome.kind === "rejected") next = fallbackOf(request, received);
    if (outcome.kind === "sent" && request.onSuccess !== undefined) {
      mapFollowUps(request.onSuccess(received), (one) =>
        sendFollowUp(services, (limited) => sendHttp(services, one, limited)),
      );
    }
  } catch (error) {
    if (error instanceof BlockedAddress) {
      return { kind: "rejected", error: `${service}: ${error.message}` };
    }
    return {
      kind: "retry",
      error: redact(request, `${service}: ${connectionError(error, signal)}`),
    };
  } finally {
    if (hasSlot) gate.release(origin);
  }
  if (next === undefined || result.kind === "sent") return result;
  const outcome = await sendHttp(services, next, signal, onOmitted);
  if (outcome.kind === "sent" && next.omits !== undefined)
    onOmitted?.(`${next.omits} left out, because ${result.error}`);
  return outcome;
}

function fallbackOf(request: HttpRequest, response: ReceiverResponse): HttpRequest | undefined {
  const own = request.fallback?.(response);
  if (own !== undefined) return own;
  const { body } = request;
  if (typeof body !== "string") return undefined;
  const simpler = withoutOptionalFields({ ...request, body }, response);
  return simpler && { ...request, ...simpler };
}

function redact({ secrets = [], url }: HttpRequest, text: string): string {
  const own = typeof secrets === "function" ? secrets() : secrets;
  return redactSecrets(text, [...own, ...secretsOfUrl(url)]);
}

/**
 * Sends a request, following body-preserving redirects and enforcing blocked addresses. Rejects
 * with the runtime's error.
 */
export async function fetchGuarded(
  services: AddressGuard,
  request: Pick<HttpRequest, "url" | "headers" | "body" | "method" | "tls" | "proxy" | "redirect">,
  signal: AbortSignal,
): Promise<Response> {
  const { method = "POST", url, headers = {}, tls, proxy } = request;
  return await httpRequest(url, {
    method,
    body: method === "GET" ? null : request.body,
    headers: sendableHeaders(
      services.ownHeaders ? mergeHeaders(headers, services.ownHeaders) : headers,
    ),
    redirect: request.redirect ?? "keep-body",
    signal,
    tls,
    route:
      proxy || isRestricted(services)
        ? (to) => routeTo(services, to, proxy?.(new URL(to)))
        : undefined,
  });
}

async function routeTo(
  services: AddressGuard,
  url: string,
  proxy: ProxySettings | false | undefined,
): Promise<HttpRoute> {
  const target = isRestricted(services) ? await pinned(services, new URL(url)) : { url };
  return { ...target, proxy: proxy && (await allowedProxy(services, proxy)) };
}

/**
 * Replaces the host name with the checked IP address. HTTPS URLs keep the name, because the
 * certificate check already prevents rebinding.
 */
async function pinned(services: AddressGuard, url: URL): Promise<HttpRoute> {
  const address = await allowedAddress(services, url.hostname);
  if (url.protocol !== "http:") return { url: url.href };
  const direct = new URL(url);
  direct.hostname = address.includes(":") ? `[${address}]` : address;
  return { url: direct.href, headers: { Host: url.host } };
}

/** A handler chooses its proxy, so blocked addresses apply to the proxy too. */
async function allowedProxy(
  services: AddressGuard,
  { url, headers }: ProxySettings,
): Promise<Bun.FetchProxyOption> {
  const target = isRestricted(services) ? await pinned(services, new URL(url)) : { url };
  return { url: target.url, headers: sendableHeaders(headers), respectNoProxy: false };
}

const ERROR_TEXTS: Readonly<Record<string, string>> = {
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
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: "TLS: certificate signed by an unknown authority",
  CERT_HAS_EXPIRED: "TLS: certificate has expired",
  ERR_TLS_CERT_ALTNAME_INVALID: "TLS: certificate is not valid for this host",
};

/** A readable message for a connection error. */
export function connectionError(error: unknown, signal: AbortSignal): string {
  if (signal.aborted) return errorMessage(signal.reason);
  const code = codeOf(error);
  const known = ERROR_TEXTS[code];
  if (known !== undefined) return known;
  const message = errorMessage(error);
  return code === "" ? message : `${message} (${code})`;
}

function codeOf(error: unknown): string {
  if (typeof error !== "object" || error === null || !("code" in error)) return "";
  return typeof error.code === "string" ? error.code : "";
}

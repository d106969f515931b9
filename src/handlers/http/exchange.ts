/** Sends a notification's request, follows its redirects, and reads the final response. */

import type { HandlerServices } from "#alert/handler.ts";
import { type Outcome, SENT } from "#alert/outcome.ts";
import { truncatedText, withTimeout } from "#clients/http.ts";
import { RESPONSE_BYTES_MAX, RESULT_PAGE_BYTES_MAX, RESULT_PAGE_MS_MAX } from "../limits.ts";
import { shownUrl } from "../options/secrets.ts";
import { BlockedAddress } from "./allowed-address.ts";
import { fetchGuarded } from "./guarded-fetch.ts";
import { isSuccess, outcomeKindOf } from "./http-outcome.ts";
import type { HttpRequest } from "./http-request.ts";
import { isMoved, isPage, isSignInPage, isSignInUrl } from "./redirects.ts";
import { jsonOf } from "./response.ts";

export interface Reply {
  readonly response: Response;
  readonly body: string;
}

interface Redirect {
  readonly status: number;
  /** The receiver's configured URL. */
  readonly from: URL;
  readonly target: URL;
}

const SIGN_IN = ", which is a sign-in page";

/** Returns an outcome if the redirects decide it. Rejects with the runtime's error. */
export async function exchange(
  services: HandlerServices,
  request: HttpRequest,
  signal: AbortSignal,
): Promise<Reply | Outcome> {
  const hops: Redirect[] = [];
  const response = await fetchGuarded(services, request, signal, (status, target) =>
    hops.push({ status, from: new URL(request.url), target }),
  );
  const { status } = response;
  // Skip the body of a 204, because accessing it allocates a stream.
  const body =
    status === 204
      ? ""
      : await truncatedText(response, request.responseBytesMax ?? RESPONSE_BYTES_MAX);
  const last = hops.at(-1);
  if (request.followsResult !== undefined && (status === 302 || status === 303)) {
    const from = new URL(request.url);
    const target = URL.parse(response.headers.get("Location") ?? "none:", last?.target ?? from);
    if (target?.protocol === "http:" || target?.protocol === "https:")
      return fetchResult(services, request, signal, { status, from, target });
  }
  // The target has got the whole request, so it is the receiver unless it responds with a sign-in.
  const isSignIn =
    last !== undefined &&
    isPage(response, body) &&
    (isSignInPage(body) || isSignInUrl(last.from, last.target));
  return isSignIn
    ? { kind: "rejected", error: errorOf(request, last, SIGN_IN) }
    : { response, body };
}

/**
 * Fetches the target of a 302 or 303. A 303 says that the request was processed, so only a sign-in
 * disproves it. A 302 may also mean that the receiver is elsewhere or unavailable.
 */
async function fetchResult(
  services: HandlerServices,
  request: HttpRequest,
  signal: AbortSignal,
  redirect: Redirect,
): Promise<Reply | Outcome> {
  const { from, status, target } = redirect;
  const failure = (kind: Exclude<Outcome["kind"], "sent">, why: string): Outcome => ({
    kind,
    error: errorOf(request, redirect, why),
  });
  if (isSignInUrl(from, target)) return failure("rejected", SIGN_IN);
  if (status === 302 && isMoved(from, target))
    return failure("rejected", " that would lose the message");
  const hops: URL[] = [];
  const headers = (target.origin === from.origin && request.headers) || {};
  const get = {
    ...request,
    url: target.href,
    method: "GET",
    headers,
    redirect: "same-method",
  } as const;
  const reply = await withTimeout(services.clock, RESULT_PAGE_MS_MAX, signal, async (limited) => {
    const response = await fetchGuarded(services, get, limited, (_, next) => hops.push(next));
    return { response, body: await truncatedText(response, RESULT_PAGE_BYTES_MAX) };
  }).catch((error: unknown) => {
    if (error instanceof BlockedAddress && status === 302) throw error;
    return undefined;
  });
  if (hops.some((next) => isSignInUrl(from, next)) || isSignInPage(reply?.body ?? "")) {
    // The result, such as a new ticket, may be all that needs the sign-in, so it is not sent again.
    const mayBeProcessed = status === 303 && hops.length > 0;
    return failure(mayBeProcessed ? "failed" : "rejected", ", which leads to a sign-in page");
  }
  if (reply !== undefined && isSuccess(reply.response.status)) {
    const isDoubtful =
      status === 302 && request.followsResult === "strict" && jsonOf(reply.body) === undefined;
    return isDoubtful ? failure("rejected", " that would lose the message") : reply;
  }
  if (status === 303 && request.checksBody !== true) return SENT;
  if (reply === undefined) return failure("retry", ", which cannot be reached");
  const last = reply.response.status;
  return failure(outcomeKindOf(last, request), `, which answered with status ${last}`);
}

function errorOf({ service }: HttpRequest, { status, target }: Redirect, why: string): string {
  return `${service} answered with status ${status}, a redirect to ${shownUrl(target.href)}${why}`;
}

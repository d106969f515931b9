/** Sends a notification's request, follows its redirects, and reads the final response. */

import type { HandlerServices } from "#alert/handler.ts";
import { dropsBody, truncatedText } from "#clients/http.ts";
import { RESPONSE_BYTES_MAX } from "../limits.ts";
import { shownUrl } from "../options/secrets.ts";
import { fetchGuarded } from "./guarded-fetch.ts";
import type { HttpRequest } from "./http-request.ts";
import { isSignInPage, leadsToHttps, leadsToSignIn, type Redirect } from "./redirects.ts";
import { isHtml } from "./response.ts";

export interface Reply {
  readonly response: Response;
  readonly body: string;
  /** Where the request itself was last redirected, without the secrets of that address. */
  readonly redirectedTo?: string;
  /** Set if the redirect has kept the request from the receiver. */
  readonly error?: string;
}

const SIGN_IN = ", which is a sign-in or maintenance page";

/**
 * Only redirects of the request itself are judged. Those of the GET after a 302 or 303 are not,
 * because a new ticket may need a sign-in too. Rejects with the runtime's error.
 */
export async function exchange(
  services: HandlerServices,
  request: HttpRequest,
  signal: AbortSignal,
): Promise<Reply> {
  const hops: Redirect[] = [];
  const response = await fetchGuarded(services, request, signal, (status, from, target) => {
    const hop = { status, from, target };
    const isOfResult = hops.some((one) => dropsBody(one.status));
    hops.push(hop);
    return isOfResult || faultOfAddress(hop) === undefined;
  });
  // Skip the body of a 204, because accessing it allocates a stream.
  const body =
    response.status === 204
      ? ""
      : await truncatedText(response, request.responseBytesMax ?? RESPONSE_BYTES_MAX);
  const hop = hops.find(({ status }) => dropsBody(status)) ?? hops.at(-1);
  if (hop === undefined) return { response, body };
  const reply = { response, body, redirectedTo: shownUrl(hop.target.href) };
  if (request.redirect !== "see-other" || hop !== hops.at(-1)) return reply;
  const fault = faultOfAddress(hop) ?? faultOfPage(hop, reply);
  if (fault === undefined) return reply;
  const redirect = `status ${hop.status}, a redirect to ${reply.redirectedTo}`;
  return { ...reply, error: `${request.service} answered with ${redirect}${fault}` };
}

/** After other statuses, the target gets the whole request, so it may be the receiver. */
function faultOfAddress(hop: Redirect): string | undefined {
  if (!dropsBody(hop.status)) return undefined;
  if (leadsToSignIn(hop)) return SIGN_IN;
  return hop.status === 302 && leadsToHttps(hop) ? " that would lose the message" : undefined;
}

function faultOfPage(hop: Redirect, { body, response }: Reply): string | undefined {
  const isPage = isHtml(body) || /^text\/html\b/i.test(response.headers.get("Content-Type") ?? "");
  return response.ok && isPage && (leadsToSignIn(hop) || isSignInPage(body)) ? SIGN_IN : undefined;
}

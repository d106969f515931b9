/**
 * Tells whether a redirected request has reached its receiver.
 *
 * A proxy redirects to a sign-in page with the same statuses that a service uses to show the result
 * of a request that it has processed. Only the target tells them apart.
 */

import { isHtml } from "./response.ts";

const SIGN_IN_SEGMENT =
  /^((service)?log[-_]?[io]n|sign[-_]?[io]n|sso|saml2?|oauth2?|oidc|auth|authorize|authenticate|idp|cas|adfs)([.;].*)?$/i;
const SIGN_IN_HOST = /^(login|signin|sso|auth|idp|accounts)\./i;
const SIGN_IN_PARAMETER = /^(redirect_uri|SAMLRequest)$/i;
const RETURN_PARAMETER = /^(next|rd|continue|goto|then|came_from|callback.*|redirect.*|return.*)$/i;
const PASSWORD_FIELD = /<input\b[^<>]{0,500}\btype\s*=\s*["']?password\b/i;
const TITLE = /<title\b[^<>]{0,100}>([^<]{0,200})/i;
const SIGN_IN_TITLE =
  /^(please )?((sign|log)[ -]?[io]n|single sign[ -]on|authentication)( (to|with) .*| required| page)?$/i;

/** True if `target` is the address of a sign-in. Words that `from` has too mean nothing. */
export function isSignInUrl(from: URL, target: URL): boolean {
  if (target.hostname !== from.hostname && SIGN_IN_HOST.test(target.hostname)) return true;
  const known = new Set(from.pathname.split("/"));
  if (target.pathname.split("/").some((one) => !known.has(one) && SIGN_IN_SEGMENT.test(one)))
    return true;
  const returns = (value: string): boolean =>
    value !== "" && URL.parse(value, from.href)?.pathname === from.pathname;
  return [...target.searchParams].some(
    ([name, value]) =>
      !from.searchParams.has(name) &&
      (SIGN_IN_PARAMETER.test(name) || (RETURN_PARAMETER.test(name) && returns(value))),
  );
}

/** A link to the sign-in does not count, because ordinary pages have one. */
export function isSignInPage(body: string): boolean {
  const parts = TITLE.exec(body)?.[1]?.split(/\s-\s|[|:·–—]/) ?? [];
  return PASSWORD_FIELD.test(body) || parts.some((part) => SIGN_IN_TITLE.test(part.trim()));
}

export function isPage(response: Response, body: string): boolean {
  return isHtml(body) || /^text\/html\b/i.test(response.headers.get("Content-Type") ?? "");
}

/** True if `target` is another spelling of the webhook's address, such as that with `https`. */
export function isMoved(from: URL, target: URL): boolean {
  const pathOf = ({ pathname }: URL): string => pathname.replace(/\/$/, "");
  if (pathOf(from) !== pathOf(target)) return false;
  if (from.origin === target.origin) return from.pathname !== target.pathname;
  return from.hostname === target.hostname || pathOf(from) !== "";
}

/**
 * `/ack/<token>`: the answer page of an alert, for whoever has the address that stood in a notification. Nobody signs in.
 *
 * Mail scanners and previews of chats fetch addresses, so only a POST changes something. An answer shows no other alerts than
 * those for which its token was made. `/ack/<token>/key` takes the keys of calls, and `/ack/calendar/<token>.ics` is the calendar
 * of a rota.
 */

import type { AckClaim } from "#alert/acks/ack-url.ts";
import { ACK_PATH, CALENDAR_PATH, KEY_PATH } from "#lib/http/ack-path.ts";
import { notFound } from "../errors.ts";
import { ACK_FORM_BYTES_MAX, ACK_NAME_LENGTH_MAX } from "../limits.ts";
import { readBody } from "../middleware/body.ts";
import type { HttpServices } from "../services.ts";
import { pageOf } from "./ack-page.ts";
import { situationOf, type Visitor } from "./ack-view.ts";
import { type Changed, change } from "./changes.ts";
import { changeGroup, groupOf } from "./group.ts";
import { groupPageOf } from "./group-page.ts";
import { SCRIPT, STYLE } from "./html.ts";
import { answerCalendar } from "./ical-route.ts";
import { WrongTokens } from "./token-rate-limit.ts";
import { answerCall } from "./voice-route.ts";

const hashOf = (text: string): string =>
  `'sha256-${new Bun.CryptoHasher("sha256").update(text).digest("base64")}'`;

const HEADERS = {
  "Content-Type": "text/html; charset=utf-8",
  "Cache-Control": "no-store",
  "Content-Security-Policy":
    `default-src 'none'; script-src ${hashOf(SCRIPT)}; style-src ${hashOf(STYLE)}; img-src data:; connect-src 'self'; ` +
    "form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
  "Referrer-Policy": "no-referrer",
  "X-Content-Type-Options": "nosniff",
  "X-Robots-Tag": "noindex, nofollow",
} as const;

/** Answers one request below `/ack/`; `source`: the address that it came from. */
export type AckAnswerer = (request: Request, path: string, source: string) => Promise<Response>;

export function ackAnswerer(services: HttpServices): AckAnswerer {
  const wrong = new WrongTokens(services.clock);
  return async (request, path, source) => {
    const { method } = request;
    if (method !== "GET" && method !== "HEAD" && method !== "POST") throw notFound();
    if (path.startsWith(CALENDAR_PATH) && method !== "POST") {
      const calendar = answerCalendar(method, path, services);
      if (calendar !== undefined) return calendar;
    }
    const isKey = method === "POST" && path.endsWith(KEY_PATH);
    const token = path.slice(ACK_PATH.length, isKey ? -KEY_PATH.length : undefined);
    const claim = services.ackLinks.open(token);
    if (claim !== undefined && !isRevoked(claim, services)) {
      return isKey
        ? answerCall(request, { token, claim }, services)
        : answerClaim(request, claim, services);
    }
    if (wrong.take(source)) return page(request, 404, pageOf({ kind: "nothing" }, undefined));
    return page(
      request,
      429,
      "Too many links that open nothing were tried. Try again in a minute.\n",
    );
  };
}

/** A personal link stops working when its person is deleted. */
function isRevoked({ person }: AckClaim, { oncall }: HttpServices): boolean {
  return person !== undefined && !oncall.people().some(({ id }) => id === person);
}

async function answerClaim(
  request: Request,
  claim: AckClaim,
  services: HttpServices,
): Promise<Response> {
  const form = request.method === "POST" ? await readForm(request) : undefined;
  const visitor = visitorOf(request, form, services);
  if (claim.tags !== undefined) {
    let alerts = await groupOf(claim, visitor, services);
    let changed: Changed | undefined;
    if (form !== undefined) {
      changed = await changeGroup(claim, form.get("do") ?? "", alerts, visitor, services);
      alerts = await groupOf(claim, visitor, services);
    }
    const beside = { claim, browser: visitor.browser, hasPages: services.pages !== undefined };
    const html = groupPageOf(alerts, { ...beside, ...(changed && { changed }) }, services);
    const answer = page(request, 200, html);
    remember(answer.headers, visitor);
    return answer;
  }
  let situation = await situationOf(claim, visitor, services);
  let changed: Changed | undefined;
  if (form !== undefined && situation.kind === "open") {
    const handler = form.get("hand") ?? "";
    const action = handler === "" ? (form.get("do") ?? "") : "hand";
    const pressed = { action, seen: form.get("seen") ?? "", handler };
    changed = await change(claim, pressed, situation, visitor, services);
    situation = await situationOf(claim, visitor, services);
  }
  const status = situation.kind === "nothing" ? 404 : 200;
  const beside = {
    claim,
    now: services.clock.now(),
    hasPages: services.pages !== undefined,
    browser: visitor.browser,
    ...(changed === undefined ? {} : { changed }),
  };
  const answer = page(request, status, pageOf(situation, beside));
  remember(answer.headers, visitor);
  return answer;
}

function page({ method }: Request, status: number, html: string): Response {
  return new Response(method === "HEAD" ? null : html, { status, headers: HEADERS });
}

async function readForm(request: Request): Promise<URLSearchParams> {
  const bytes = await readBody(request, ACK_FORM_BYTES_MAX);
  return new URLSearchParams(Buffer.from(bytes).toString("utf8"));
}

const BROWSER = "kapacitor-browser";
const NAME = "kapacitor-name";

/** Browsers without cookies say it in the form. */
function visitorOf(
  { headers }: Request,
  form: URLSearchParams | undefined,
  { random }: HttpServices,
): Visitor {
  const cookies = new Bun.CookieMap(headers.get("cookie") ?? "");
  const known = [cookies.get(BROWSER), form?.get("browser")].find((id) =>
    /^[0-9a-f]{16}$/.test(id ?? ""),
  );
  const name = form?.get("name") ?? cookies.get(NAME) ?? "";
  return {
    browser: known ?? Buffer.from(random.bytes(8)).toString("hex"),
    name: name.replace(/\s+/g, " ").trim().slice(0, ACK_NAME_LENGTH_MAX),
  };
}

const YEAR_S = 365 * 24 * 60 * 60;

/** For pages of this kind alone: a cookie without a path goes to where it came from. */
function remember(headers: Headers, { browser, name }: Visitor): void {
  const how = `Max-Age=${YEAR_S}; HttpOnly; SameSite=Lax`;
  headers.append("Set-Cookie", `${BROWSER}=${browser}; ${how}`);
  if (name !== "") headers.append("Set-Cookie", `${NAME}=${encodeURIComponent(name)}; ${how}`);
}

/**
 * `/ack/<token>/key`: Twilio says which key somebody pressed who was called for an alert. Any key takes it.
 *
 * The token proves that a member made the call, and for which alert; the signature, that Twilio asks. The acknowledgement remembers
 * the calls that took the alert, so a request that comes again changes nothing, also when others have had the alert since.
 */

import type { AckDraft } from "#alert/acks/ack-service.ts";
import type { AckClaim } from "#alert/acks/ack-url.ts";
import type { Acknowledgement } from "#alert/acks/acknowledgement.ts";
import { isSigned, SIGNATURE_HEADER } from "#clients/twilio/signature.ts";
import { sayOnce } from "#clients/twilio/twiml.ts";
import { ACK_PATH, KEY_PATH } from "#lib/http/ack-path.ts";
import { CALL_FORM_BYTES_MAX } from "../limits.ts";
import { readBody } from "../middleware/body.ts";
import type { HttpServices } from "../services.ts";
import { situationOf } from "./ack-view.ts";
import { groupOf } from "./group.ts";

const HEADERS = { "Content-Type": "text/xml; charset=utf-8", "Cache-Control": "no-store" } as const;

export async function answerCall(
  request: Request,
  { token, claim }: { readonly token: string; readonly claim: AckClaim },
  services: HttpServices,
): Promise<Response> {
  const bytes = await readBody(request, CALL_FORM_BYTES_MAX);
  const form = new URLSearchParams(Buffer.from(bytes).toString("utf8"));
  const { publicUrl } = services.settings;
  const signed = {
    url: `${publicUrl.replace(/\/+$/, "")}${ACK_PATH}${token}${KEY_PATH}`,
    form,
    signature: request.headers.get(SIGNATURE_HEADER) ?? "",
  };
  const { "auth-token": authToken } = services.config.current().twilio;
  if (publicUrl === "" || !isSigned(signed, authToken)) {
    services.log.warn("a pressed key was refused: Twilio's signature does not fit", {
      service: "http",
      advice: "compare [http] public-url and [twilio] auth-token with Twilio's console",
    });
    return new Response("The signature does not fit.\n", { status: 403 });
  }
  const said = await press(claim, form, services);
  return new Response(sayOnce(said), { headers: HEADERS });
}

/** Takes the alert if a key was pressed. Returns the text that the called person hears. */
async function press(
  claim: AckClaim,
  form: URLSearchParams,
  services: HttpServices,
): Promise<string> {
  const call = callId(form.get("CallSid") ?? "");
  if (claim.tags !== undefined) return pressForAll(claim, { call, form }, services);
  const situation = await situationOf(claim, { browser: call, name: "" }, services);
  if (situation.kind === "over") return "This alert is over. Nothing is left to do.";
  if (situation.kind !== "open") return "This call is of an earlier alert. Nothing was taken.";
  const { ack, isYours } = situation;
  if (ack !== undefined) return isYours ? YOURS : `${nameOf(ack)} has this alert already.`;
  if (services.acks.last(claim)?.calls?.includes(call) === true)
    return "This call has taken the alert before.";
  if ((form.get("Digits") ?? "") === "") return "No key was pressed.";
  const edit = await services.acks.take(claim, draftOf(claim, call));
  return edit.kind === "done" ? YOURS : NOT_TAKEN;
}

/** For a call about several alerts: a key takes those that nobody has. */
async function pressForAll(
  claim: AckClaim,
  { call, form }: { readonly call: string; readonly form: URLSearchParams },
  services: HttpServices,
): Promise<string> {
  const { acks } = services;
  const alerts = await groupOf(claim, { browser: call, name: "" }, services);
  if (alerts.length === 0) return "These alerts are over. Nothing is left to do.";
  const free = alerts
    .filter(({ ack }) => ack === undefined)
    .map(({ state }) => ({ topic: claim.topic, id: state.id }))
    .filter((name) => acks.last(name)?.calls?.includes(call) !== true);
  if (free.length === 0) return "Somebody has these alerts already.";
  if ((form.get("Digits") ?? "") === "") return "No key was pressed.";
  const edits = await Promise.all(free.map((name) => acks.take(name, draftOf(claim, call))));
  return edits.every(({ kind }) => kind === "done") ? "You have these alerts. Goodbye." : NOT_TAKEN;
}

function draftOf({ handler, person }: AckClaim, call: string): AckDraft {
  return {
    who: person ?? handler,
    isVerified: person !== undefined,
    via: handler,
    comment: "",
    call,
    ...(person === undefined ? { browser: call } : {}),
  };
}

const NOT_TAKEN = "Not all was taken. Answer in the web pages.";

const YOURS = "You have this alert. Goodbye.";

const nameOf = ({ who }: Acknowledgement): string => who.slice(0, 60);

/** Stands where browsers have their mark, which is shorter. */
function callId(sid: string): string {
  return `call ${new Bun.CryptoHasher("sha256").update(sid).digest("hex").slice(0, 16)}`;
}

/**
 * `/ack/<token>/key`: Twilio's callback for a key press during a voice call. Any key acknowledges
 * the alert.
 *
 * The token identifies the alert, and the signature proves that the request is from Twilio. The
 * acknowledgement records the call, so a replayed request has no effect, even if the assignee has
 * changed since.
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
import { loadAckView } from "./ack-view.ts";
import { loadGroupAlerts } from "./group.ts";

const HEADERS = { "Content-Type": "text/xml; charset=utf-8", "Cache-Control": "no-store" } as const;

export async function handleVoiceKey(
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
    services.log.warn("rejected a key press: invalid Twilio signature", {
      service: "http",
      advice: "compare [http] public-url and [twilio] auth-token with Twilio's console",
    });
    return new Response("Invalid signature.\n", { status: 403 });
  }
  const speech = await acknowledgeByKey(claim, form, services);
  return new Response(sayOnce(speech), { headers: HEADERS });
}

/** Acknowledges the alert if a key was pressed. Returns the text to speak. */
async function acknowledgeByKey(
  claim: AckClaim,
  form: URLSearchParams,
  services: HttpServices,
): Promise<string> {
  const call = callId(form.get("CallSid") ?? "");
  if (claim.tags !== undefined) return acknowledgeGroupByKey(claim, { call, form }, services);
  const view = await loadAckView(claim, { browser: call, name: "" }, services);
  if (view.kind === "over") return "This alert has been resolved. No action is needed.";
  if (view.kind !== "open") return "This call is about an earlier alert. Nothing was acknowledged.";
  const { ack, isYours } = view;
  if (ack !== undefined)
    return isYours ? ACKNOWLEDGED : `${nameOf(ack)} has already acknowledged this alert.`;
  if (services.acks.last(claim)?.calls?.includes(call) === true)
    return "This call has already acknowledged the alert.";
  if ((form.get("Digits") ?? "") === "") return "No key was pressed.";
  const edit = await services.acks.take(claim, draftOf(claim, call));
  return edit.kind === "done" ? ACKNOWLEDGED : ACK_FAILED;
}

/** For a grouped call, a key press acknowledges all unacknowledged alerts. */
async function acknowledgeGroupByKey(
  claim: AckClaim,
  { call, form }: { readonly call: string; readonly form: URLSearchParams },
  services: HttpServices,
): Promise<string> {
  const { acks } = services;
  const alerts = await loadGroupAlerts(claim, { browser: call, name: "" }, services);
  if (alerts.length === 0) return "These alerts have been resolved. No action is needed.";
  const unacknowledged = alerts
    .filter(({ ack }) => ack === undefined)
    .map(({ state }) => ({ topic: claim.topic, id: state.id }))
    .filter((name) => acks.last(name)?.calls?.includes(call) !== true);
  if (unacknowledged.length === 0) return "These alerts are already acknowledged.";
  if ((form.get("Digits") ?? "") === "") return "No key was pressed.";
  const edits = await Promise.all(
    unacknowledged.map((name) => acks.take(name, draftOf(claim, call))),
  );
  return edits.every(({ kind }) => kind === "done") ? "Alerts acknowledged. Goodbye." : ACK_FAILED;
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

const ACK_FAILED = "The acknowledgement failed. Please use the web interface.";

const ACKNOWLEDGED = "Alert acknowledged. Goodbye.";

const nameOf = ({ who }: Acknowledgement): string => who.slice(0, 60);

/** Used in place of a browser ID. It is longer, so the two cannot collide. */
function callId(sid: string): string {
  return `call ${new Bun.CryptoHasher("sha256").update(sid).digest("hex").slice(0, 16)}`;
}

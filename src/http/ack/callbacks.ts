/**
 * Acknowledges alerts for a receiver that calls back, such as after a key press or a reply.
 *
 * The acknowledgement records the callback, so a replayed request has no effect, even if the assignee
 * has changed since.
 */

import type { AckDraft, AckEdit, AlertName } from "#alert/acks/ack-service.ts";
import type { AckClaim } from "#alert/acks/ack-url.ts";
import { type Acknowledgement, ANONYMOUS_USER } from "#alert/acks/acknowledgement.ts";
import {
  isAssignee,
  isOpenToAnswer,
  loadAckView,
  loadOwnAlerts,
} from "#incidents/links/ack-view.ts";
import { isTestEvent } from "#oncall/notifications/shift-notification-event.ts";
import { CALL_FORM_BYTES_MAX } from "../limits.ts";
import { readBody } from "../middleware/body.ts";
import type { Services } from "../services.ts";
import { confirmTest } from "./people-pages.ts";

type Uses = Services<"alerts" | "routes" | "history" | "oncall" | "silences">;

/** A request under `/ack/`, with its path as this server sees it. */
export interface CallbackRequest {
  readonly request: Request;
  readonly path: string;
}

/** One call, text message or receipt. */
export interface Callback {
  /** The receiver's ID for it. */
  readonly id: string;
  /** False if the person has not confirmed, for example because no key was pressed. */
  readonly isConfirmed: boolean;
}

export async function readCallbackForm(request: Request): Promise<URLSearchParams> {
  const bytes = await readBody(request, CALL_FORM_BYTES_MAX);
  return new URLSearchParams(Buffer.from(bytes).toString("utf8"));
}

/** Acknowledges the alerts of a notification. Returns a sentence for the person. */
export async function acknowledgeClaim(
  claim: AckClaim,
  { id, isConfirmed }: Callback,
  services: Uses,
): Promise<string> {
  if (isTestEvent(claim.id)) {
    if (isConfirmed) confirmTest(claim, services);
    return isConfirmed ? "The test was successful. Goodbye." : NO_KEY;
  }
  if (claim.tags !== undefined) return acknowledgeGroup(claim, { id, isConfirmed }, services);
  const call = callId(id);
  const [alert] = await loadOwnAlerts(claim, services);
  if (alert === undefined) {
    const { kind } = await loadAckView(claim, services);
    if (kind === "open") return "This alert has been resolved, but other alerts are still firing.";
    if (kind === "over") return "This alert has been resolved. No action is needed.";
    return "This call is about an earlier alert. Nothing was acknowledged.";
  }
  const { ack } = alert;
  const isYours = isAssignee(ack, claim, { browser: call });
  if (ack !== undefined && !isOpenToAnswer(ack, claim)) {
    return isYours ? ACKNOWLEDGED : `${nameOf(ack)} has already acknowledged this alert.`;
  }
  if (services.acks.last(claim)?.calls?.includes(call) === true)
    return "This call has already acknowledged the alert.";
  if (!isConfirmed) return NO_KEY;
  const edit = await services.acks.take(claim, draftOf(claim, call));
  return edit.kind === "done" ? ACKNOWLEDGED : ACK_FAILED;
}

async function acknowledgeGroup(
  claim: AckClaim,
  { id, isConfirmed }: Callback,
  services: Uses,
): Promise<string> {
  const { firing, waiting } = await unansweredOf(claim, id, services);
  if (firing === 0) return "These alerts have been resolved. No action is needed.";
  if (waiting.length === 0) return "These alerts are already acknowledged.";
  if (!isConfirmed) return NO_KEY;
  const edits = await acknowledgeAll(claim, waiting, id, services);
  return edits.every(({ kind }) => kind === "done") ? "Alerts acknowledged. Goodbye." : ACK_FAILED;
}

/** Returns the number of a group's firing alerts, and those that the callback would acknowledge. */
export async function unansweredOf(
  claim: AckClaim,
  callback: string,
  services: Uses,
): Promise<{ readonly firing: number; readonly waiting: readonly AlertName[] }> {
  const call = callId(callback);
  const alerts = await loadOwnAlerts(claim, services);
  const waiting = alerts
    .filter(({ ack }) => isOpenToAnswer(ack, claim))
    .map(({ state, topic }) => ({ topic, id: state.id }))
    .filter((name) => services.acks.last(name)?.calls?.includes(call) !== true);
  return { firing: alerts.length, waiting };
}

export function acknowledgeAll(
  claim: AckClaim,
  alerts: readonly AlertName[],
  callback: string,
  { acks }: Uses,
): Promise<readonly AckEdit[]> {
  return Promise.all(alerts.map((name) => acks.take(name, draftOf(claim, callId(callback)))));
}

function draftOf({ handler, person }: AckClaim, call: string): AckDraft {
  return {
    who: person ?? (handler || ANONYMOUS_USER),
    isVerified: person !== undefined,
    ...(handler !== "" && { via: handler }),
    comment: "",
    call,
    ...(person === undefined ? { browser: call } : {}),
  };
}

export const ACK_FAILED = "The acknowledgement failed. Please use the web interface.";
const ACKNOWLEDGED = "Alert acknowledged. Goodbye.";
const NO_KEY = "No key was pressed.";

const nameOf = ({ who }: Acknowledgement): string => who.slice(0, 60);

/** Used in place of a browser ID. It is longer, so the two cannot collide. */
function callId(id: string): string {
  return `call ${new Bun.CryptoHasher("sha256").update(id).digest("hex").slice(0, 16)}`;
}

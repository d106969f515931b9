/**
 * Acknowledges alerts for a receiver that calls back, such as after a key press or a reply.
 *
 * The acknowledgement records the callback, so a replayed request has no effect, even if the assignee
 * has changed since.
 *
 * This implements the rule "Act on what was shown" of `docs/paging.md` for calls.
 */

import type { AckDraft, AckEdit, AlertName } from "#alert/acks/ack-service.ts";
import type { AckClaim } from "#alert/acks/ack-url.ts";
import { type Acknowledgement, ANONYMOUS_USER } from "#alert/acks/acknowledgement.ts";
import type { Heard } from "#domain/http/ack-path.ts";
import {
  beganAt,
  type FiringAlert,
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
  /** If it is set, an alert that has begun or got worse since then is not acknowledged. */
  readonly heard?: Heard | undefined;
}

export async function readCallbackForm(request: Request): Promise<URLSearchParams> {
  const bytes = await readBody(request, CALL_FORM_BYTES_MAX);
  return new URLSearchParams(Buffer.from(bytes).toString("utf8"));
}

/** Acknowledges the alerts of a notification. Returns a sentence for the person. */
export async function acknowledgeClaim(
  claim: AckClaim,
  callback: Callback,
  services: Uses,
): Promise<string> {
  const { heard, id, isConfirmed } = callback;
  if (isTestEvent(claim.id)) {
    if (isConfirmed) confirmTest(claim, services);
    return isConfirmed ? "The test was successful. Goodbye." : NO_KEY;
  }
  if (claim.tags !== undefined) return acknowledgeGroup(claim, callback, services);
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
  if (!wasHeard(alert, heard)) return GOT_WORSE;
  const edit = await services.acks.take(claim, draftOf(claim, call));
  return edit.kind === "done" ? ACKNOWLEDGED : ACK_FAILED;
}

async function acknowledgeGroup(
  claim: AckClaim,
  { heard, id, isConfirmed }: Callback,
  services: Uses,
): Promise<string> {
  const { firing, unheard, waiting } = await unansweredOf(claim, id, services, heard);
  if (firing === 0) return "These alerts have been resolved. No action is needed.";
  if (waiting.length === 0)
    return unheard > 0 ? GOT_WORSE : "These alerts are already acknowledged.";
  if (!isConfirmed) return NO_KEY;
  const edits = await acknowledgeAll(claim, waiting, id, services);
  return edits.every(({ kind }) => kind === "done") ? "Alerts acknowledged. Goodbye." : ACK_FAILED;
}

/**
 * Returns the alerts of a group that the callback would acknowledge. It also counts the firing alerts,
 * and the unacknowledged ones that the person has not heard of.
 */
export async function unansweredOf(
  claim: AckClaim,
  callback: string,
  services: Uses,
  heard?: Heard,
): Promise<Record<"firing" | "unheard", number> & { readonly waiting: readonly AlertName[] }> {
  const call = callId(callback);
  const alerts = await loadOwnAlerts(claim, services);
  const open = alerts.filter(({ ack }) => isOpenToAnswer(ack, claim));
  const told = open.filter((alert) => wasHeard(alert, heard));
  const waiting = told
    .map(({ state, topic }) => ({ topic, id: state.id }))
    .filter((name) => services.acks.last(name)?.calls?.includes(call) !== true);
  return { firing: alerts.length, unheard: open.length - told.length, waiting };
}

/** True if the call has acknowledged an alert of its notification, through any member. */
export async function hasAcknowledged(
  claim: AckClaim,
  callback: string,
  services: Uses,
): Promise<boolean> {
  const call = callId(callback);
  const alerts = await loadOwnAlerts(claim, services);
  return [claim, ...alerts.map(({ state, topic }) => ({ topic, id: state.id }))].some(
    (name) => services.acks.last(name)?.calls?.includes(call) === true,
  );
}

/** A token's time is rounded up to the minute, and it has no level. */
function wasHeard(alert: FiringAlert, heard: Heard | undefined): boolean {
  if (heard === undefined) return true;
  return alert.state.level <= heard.level && beganAt(alert).ms <= heard.untilMs;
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
const GOT_WORSE = "The incident has got worse during this call, and is not acknowledged.";
const NO_KEY = "No key was pressed.";

const nameOf = ({ who }: Acknowledgement): string => who.slice(0, 60);

/** Used in place of a browser ID. It is longer, so the two cannot collide. */
function callId(id: string): string {
  return `call ${new Bun.CryptoHasher("sha256").update(id).digest("hex").slice(0, 16)}`;
}

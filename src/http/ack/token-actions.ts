/**
 * `actOnToken` acknowledges, snoozes or silences the alert or group of an acknowledgement token. It needs no
 * HTTP request and no public URL, so that a button in a chat can use it.
 *
 * This implements the rule "Act on what was shown" of `docs/paging.md` for chat buttons.
 */

import type { AckDraft } from "#alert/acks/ack-service.ts";
import type { AckClaim } from "#alert/acks/ack-url.ts";
import { KEY_SEPARATOR } from "#auth/ack-links.ts";
import { nextMorningMs } from "#domain/morning.ts";
import { type FiringAlert, isOpenToAnswer, loadAckView } from "#incidents/links/ack-view.ts";
import { withSkipped } from "#incidents/links/changes.ts";
import { openToken } from "#incidents/links/open-token.ts";
import { shownAlerts } from "#incidents/links/shown-alerts.ts";
import { silenceAlerts, silenceOptions } from "#incidents/links/silencing.ts";
import type { Time } from "#lib/time.ts";
import { isTestEvent } from "#oncall/notifications/shift-notification-event.ts";
import type { Services } from "../services.ts";
import { auditedServices } from "./audited.ts";
import { confirmTest } from "./people-pages.ts";

export type TokenActionServices = Services<"alerts" | "history" | "oncall" | "routes" | "silences">;

export type TokenAction = "acknowledge" | "snooze" | "silence";

/** Who acts. The caller has established that, so it replaces the token's recipient. */
export interface Actor {
  /** A person's ID if `isVerified`, and otherwise the name to show. */
  readonly who: string;
  readonly isVerified: boolean;
  /** The address in the audit log, such as `slack`. */
  readonly source: string;
  /** A snooze lasts until 08:00 in this time zone. The default is UTC. */
  readonly zone?: string;
}

export type TokenResult =
  /** The token is forged or has expired, or its recipient has been deleted. */
  | { readonly kind: "invalid" }
  /** The token's alerts have been resolved, even if they have fired again since. */
  | { readonly kind: "resolved" }
  | { readonly kind: "test" }
  /**
   * `count` alerts were changed, which is 0 if all were acknowledged already. `by` lists the
   * assignees of all the token's alerts, as person IDs or names. `skipped` alerts are muted, and
   * their level was never sent.
   */
  | {
      readonly kind: "acknowledged";
      readonly count: number;
      readonly by: readonly string[];
      readonly skipped?: number;
    }
  | { readonly kind: "snoozed"; readonly until: Time; readonly skipped?: number }
  /** `count` is 0 if all alerts were silenced already. */
  | {
      readonly kind: "silenced";
      readonly count: number;
      readonly until: Time;
      readonly coversGroup?: boolean;
    }
  | { readonly kind: "refused"; readonly error: string };

/** Repeating a call changes nothing. Rejects with `StorageError`. */
export async function actOnToken(
  data: string,
  action: TokenAction,
  actor: Actor,
  services: TokenActionServices,
): Promise<TokenResult> {
  const [token = "", key] = data.split(KEY_SEPARATOR);
  const claim = await openToken(token, services);
  if (claim === undefined) return { kind: "invalid" };
  if (isTestEvent(claim.id)) {
    confirmTest(claim, services);
    return { kind: "test" };
  }
  const view = await loadAckView(claim, services);
  if (view.kind !== "open") return { kind: view.kind === "nothing" ? "invalid" : "resolved" };
  const alerts = await shownAlerts(claim, key, view, services);
  if (alerts.length === 0 && claim.tags !== undefined)
    return { kind: "refused", error: "the firing alerts are newer than this message" };
  if (alerts.length === 0) return { kind: "resolved" };
  const origin = { request: { headers: new Headers() }, sender: () => actor.source };
  const audited = auditedServices(services, origin, actor.who);
  if (action === "silence") return silence(claim, alerts, actor, audited);
  const { skipped } = await withSkipped({ ...view, all: alerts }, claim, services);
  const covered = alerts.filter((one) => !skipped.has(one));
  if (covered.length === 0)
    return {
      kind: "refused",
      error: "the firing alerts are muted and were never sent at their current severity",
    };
  const until =
    action === "snooze"
      ? { ms: nextMorningMs(actor.zone ?? "UTC", services.clock.now().ms), ns: 0 }
      : undefined;
  const result = await acknowledge(claim, covered, { ...actor, ...(until && { until }) }, audited);
  if (result.kind !== "acknowledged") return result;
  const rest = skipped.size > 0 && { skipped: skipped.size };
  return until && result.count > 0 ? { kind: "snoozed", until, ...rest } : { ...result, ...rest };
}

async function acknowledge(
  claim: AckClaim,
  alerts: readonly FiringAlert[],
  { who, isVerified, until }: Actor & Pick<AckDraft, "until">,
  { acks }: TokenActionServices,
): Promise<TokenResult> {
  const draft: AckDraft = {
    who,
    isVerified,
    comment: "",
    ...(until && { until }),
    ...(claim.handler && { via: claim.handler }),
  };
  const open = new Set(
    alerts.filter(
      ({ ack }) =>
        isOpenToAnswer(ack, { ...claim, person: who }) ||
        (until && ack?.who === who && ack.until?.ms !== until.ms),
    ),
  );
  const edits = await Promise.all(
    [...open].map(({ topic, state }) => acks.take({ topic, id: state.id }, draft)),
  );
  for (const edit of edits)
    if (edit.kind === "refused" && edit.reason !== "not open")
      return { kind: "refused", error: edit.error };
  const by = new Set(alerts.map((alert) => (open.has(alert) ? who : (alert.ack?.who ?? who))));
  const count = edits.filter(({ kind }) => kind === "done").length;
  return { kind: "acknowledged", count, by: [...by] };
}

async function silence(
  claim: AckClaim,
  alerts: readonly FiringAlert[],
  { who }: Actor,
  services: TokenActionServices,
): Promise<TokenResult> {
  const result = await silenceAlerts(claim, alerts, who, services);
  if (result.kind === "done") return { ...result, kind: "silenced" };
  if (result.kind === "refused") return { kind: "refused", error: result.error };
  const ends = alerts.map(silenceOptions(services)).flatMap(({ until }) => until ?? []);
  if (ends.length < alerts.length)
    return { kind: "refused", error: "this incident was silenced before; use the web UI" };
  return { kind: "silenced", count: 0, until: ends.reduce((a, b) => (b.ms < a.ms ? b : a)) };
}

/**
 * Sends additions to events that were sent before, such as another colour for an earlier message.
 *
 * Additions are sent separately: an event whose addition hangs would count as not sent, and be sent again. When the
 * receiver is in trouble or asks for a pause, the addition is tried again a few times.
 */

import type { HandlerServices } from "#alert/handler.ts";
import type { Outcome } from "#alert/outcome.ts";
import { errorMessage } from "#lib/errors.ts";
import {
  ADDITION_MS_MAX,
  ADDITION_PAUSE_MAX_MS,
  ADDITION_PAUSE_MS,
  ADDITION_TRIES_MAX,
  ADDITIONS_MAX,
} from "../limits.ts";

type Send = (signal: AbortSignal) => Promise<Outcome>;

/** Of all handlers, under way or waiting. */
let count = 0;

/** Returns at once; what cannot be added is logged. */
export function add(services: Pick<HandlerServices, "clock" | "log">, send: Send): void {
  if (count >= ADDITIONS_MAX) {
    services.log.warn("an addition to a sent event is left out", { err: "too many wait" });
    return;
  }
  count++;
  void attempt(services, send, 1);
}

async function attempt(
  services: Pick<HandlerServices, "clock" | "log">,
  send: Send,
  tries: number,
): Promise<void> {
  const { clock, log } = services;
  const outcome = await withinLimit(services, send);
  const isOver =
    outcome.kind === "sent" || outcome.kind === "rejected" || outcome.kind === "failed";
  if (!isOver && tries < ADDITION_TRIES_MAX) {
    const pauseMs = outcome.afterMs ?? ADDITION_PAUSE_MS * 2 ** (tries - 1);
    clock.after(Math.min(pauseMs, ADDITION_PAUSE_MAX_MS), () => {
      void attempt(services, send, tries + 1);
    });
    return;
  }
  count--;
  if (outcome.kind !== "sent") log.warn("an addition to a sent event", { err: outcome.error });
}

async function withinLimit(
  { clock }: Pick<HandlerServices, "clock">,
  send: Send,
): Promise<Outcome> {
  const abort = new AbortController();
  const cancel = clock.after(ADDITION_MS_MAX, () =>
    abort.abort(new Error(`no answer within ${ADDITION_MS_MAX / 1000}s`)),
  );
  try {
    return await send(abort.signal);
  } catch (error) {
    return { kind: "rejected", error: errorMessage(error) };
  } finally {
    cancel();
  }
}

/** Applies a handler's own timeout to an attempt. */

import type { HandlerServices } from "#alert/handler.ts";
import type { Outcome } from "#alert/outcome.ts";

/** Runs with a signal that also fires after `limitMs`. */
export async function withTimeout(
  services: HandlerServices,
  limitMs: number,
  signal: AbortSignal,
  run: (signal: AbortSignal) => Promise<Outcome>,
): Promise<Outcome> {
  const abort = new AbortController();
  const cancel = services.clock.after(limitMs, () =>
    abort.abort(new Error(`no answer within ${limitMs / 1000}s`)),
  );
  try {
    return await run(AbortSignal.any([signal, abort.signal]));
  } finally {
    cancel();
  }
}

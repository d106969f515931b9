/**
 * The outcome of one attempt to send to a receiver.
 *
 * `sent`: the receiver accepted it; `note` has details for the trace, and `newest` is the newest event of the ID in the message.
 * `slower`: the receiver works but wants fewer requests, so its whole line pauses and nothing has failed; `afterMs` is the pause
 * it asks for. `retry`: it may work later (connection error, 5xx, timeout). `rejected`: it will never work with this event and
 * configuration. Error texts hold the receiver's own words and never secrets.
 */

import type { Told } from "./ports.ts";

export type Outcome =
  | { readonly kind: "sent"; readonly note?: string; readonly newest?: Told }
  | { readonly kind: "slower"; readonly error: string; readonly afterMs?: number }
  | { readonly kind: "retry"; readonly error: string; readonly afterMs?: number }
  | { readonly kind: "rejected"; readonly error: string };

export const SENT: Outcome = { kind: "sent" };

/**
 * Deliberate faults of alert ownership, only ever passed by the simulator's tests, which must find each of them.
 * Production passes none.
 */

export type PlantedAlertBug =
  /** Sends are not held back after a stall, a start or a reconnect. */
  | "no-pull-gate"
  /** Events are sent although a newer one of their ID was sent already. */
  | "no-order"
  /** Completions that other owners report are not believed. */
  | "ignores-done"
  /** A long send is not announced to the waiting owners, also when they ask. */
  | "no-hold"
  /** A batch that was not delivered is not sent again. */
  | "forgets-batches"
  /** An event that the first owner is expected to raise as well is not sent when it does not. */
  | "trusts-first-word"
  /** Waiting owners wait for ever. */
  | "no-takeover"
  /** An older completion replaces a newer one. */
  | "older-completion-wins"
  /** Producers that are no owners keep their copies. */
  | "keeps-copies"
  /** Silence counts as gone at once. */
  | "silence-is-gone"
  /** Every owner takes itself for the first. */
  | "everybody-first"
  /** The next first owner does not know what was sent, when the first one goes. */
  | "forgets-heirs"
  /** Owners are the best by score, wherever they are. */
  | "ignores-places"
  /** A pause of the process is not noticed. */
  | "no-stall";

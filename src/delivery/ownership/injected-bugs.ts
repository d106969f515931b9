/**
 * Bugs that tests inject to prove that the simulator detects them. Production code injects none.
 */

export type InjectedAlertBug =
  /** Sends are not blocked after a stall, a start or a reconnect. */
  | "no-pull-gate"
  /** Events are sent although a newer one of their ID was sent already. */
  | "no-order"
  /** Completions from other owners are ignored. */
  | "ignores-done"
  /** A slow send is never announced to the waiting owners, not even in a log sync. */
  | "no-hold"
  /** A batch that was not delivered is not sent again. */
  | "forgets-batches"
  /** A producer never forwards an event that it expects the first owner to raise. */
  | "trusts-first-word"
  /** Waiting owners never take over. */
  | "no-takeover"
  /** An older completion replaces a newer one. */
  | "older-completion-wins"
  /** Producers that are not owners never drop their copies. */
  | "keeps-copies"
  /** An unresponsive member counts as gone immediately. */
  | "silence-is-gone"
  /** Every owner acts as the first owner. */
  | "everybody-first"
  /** Completions are not sent to the member that would become the first owner. */
  | "forgets-heirs"
  /** The ranking ignores failure domains. */
  | "ignores-places"
  /** A pause of the process is not noticed. */
  | "no-stall";
